"use client";
/** What can be done with a repair in its state. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { CheckField } from "@/ui/field";
import { ReasonDialog } from "../shell/reason-dialog";
import { usePermission } from "../shell/use-permission";
import { useShowPlan } from "./plan-button";
import type { Repair } from "./types";

export const isBlocked = ({ counts, dropConflicts }: Repair): boolean => counts.conflicts > 0 && !dropConflicts;

interface DialogProps {
  repair: Repair;
  onClose: () => void;
}

export function RepairActions({ repair }: { repair: Repair }) {
  const { id, state } = repair;
  const [mayPlan, mayApply] = [usePermission("repair.plan"), usePermission("repair.apply")];
  const [dialog, setDialog] = useState<"apply" | "cancel" | null>(null);
  const undo = useMutation(useTRPC().repairs.undo.mutationOptions(useShowPlan()));
  const isWriting = state === "applying" || state === "rolling-back";
  const isOpen = state === "planning" || state === "planned" || state === "awaiting-approval";
  const props = { repair, onClose: () => setDialog(null) };
  return (
    <>
      {((isOpen && mayPlan) || (isWriting && mayApply)) && (
        <Button onClick={() => setDialog("cancel")}>{isWriting ? "Stop…" : "Discard…"}</Button>
      )}
      {state === "planned" && mayApply && (
        <Button look="primary" disabled={isBlocked(repair)} onClick={() => setDialog("apply")}>
          Apply…
        </Button>
      )}
      {(state === "applied" || state === "abandoned") && mayPlan && (
        <Button disabled={undo.isPending} onClick={() => undo.mutate({ id })}>
          Plan to undo it
        </Button>
      )}
      <ErrorText error={undo.error} />
      {dialog === "apply" && <ApplyDialog {...props} />}
      {dialog === "cancel" && <CancelDialog {...props} />}
    </>
  );
}

function useDone(onClose: () => void): { onSuccess: () => Promise<void> } {
  const [queryClient, { repairs }] = [useQueryClient(), useTRPC()];
  return { onSuccess: () => queryClient.invalidateQueries(repairs.pathFilter()).then(onClose) };
}

const consequenceOf = ({ counts }: Repair): string =>
  `This writes new versions of ${plural(counts.objects, "object")}. Requests wait until it is done, and clients never see a part of it.`;

function ApplyDialog({ repair, onClose }: DialogProps) {
  const apply = useMutation(useTRPC().repairs.applyPlan.mutationOptions(useDone(onClose)));
  // What was on the page when the dialog opened.
  const [{ id, revision }] = useState(repair);
  const [includeLater, setIncludeLater] = useState(false);
  const [sendNewEffects, setSendNewEffects] = useState(false);
  return (
    <ReasonDialog
      title={`Apply repair ${id}`}
      description={consequenceOf(repair)}
      action="Apply"
      sending={apply}
      onSend={(reason) => apply.mutate({ id, revision, reason, includeLater, sendNewEffects })}
      onClose={onClose}
    >
      <CheckField
        label="Do not ask again about later requests"
        hint="Requests since the plan are always included. Without this, nothing is written if their outcome changes too."
        checked={includeLater}
        onChange={({ target }) => setIncludeLater(target.checked)}
      />
      {repair.counts.newEffects > 0 && (
        <CheckField
          label={`Send ${plural(repair.counts.newEffects, "new effect")}`}
          checked={sendNewEffects}
          onChange={({ target }) => setSendNewEffects(target.checked)}
        />
      )}
    </ReasonDialog>
  );
}

function CancelDialog({ repair: { id, state }, onClose }: DialogProps) {
  const cancel = useMutation(useTRPC().repairs.cancel.mutationOptions(useDone(onClose)));
  const [force, setForce] = useState(false);
  const isWriting = state === "applying" || state === "rolling-back";
  return (
    <ReasonDialog
      title={isWriting ? `Stop repair ${id}` : `Discard plan ${id}`}
      description={
        isWriting
          ? "What it has written is rolled back, and then requests are served again."
          : "It has changed nothing."
      }
      action={isWriting ? "Stop" : "Discard"}
      look="danger"
      leave="Close"
      sending={cancel}
      onSend={(reason) => cancel.mutate({ id, reason, force })}
      onClose={onClose}
    >
      {isWriting && (
        <CheckField
          label="Serve requests at once, without rolling back"
          hint="Clients may then see a part of the repair."
          checked={force}
          onChange={({ target }) => setForce(target.checked)}
        />
      )}
    </ReasonDialog>
  );
}
