"use client";
/** What can be done with a repair in its state. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { CheckField } from "@/ui/field";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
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

  const undo = useMutation(useTRPC().repairs.undo.mutationOptions(useShowPlan()));
  const isWriting = state === "applying" || state === "rolling-back";
  const isOpen = state === "planning" || state === "planned" || state === "awaiting-approval";

  return (
    <>
      {((isOpen && mayPlan) || (isWriting && mayApply)) && (
        <DialogButton dialog={(close) => <CancelDialog repair={repair} onClose={close} />}>
          {isWriting ? "Stop…" : "Discard…"}
        </DialogButton>
      )}
      {state === "planned" && mayApply && (
        <DialogButton
          look="primary"
          disabledReason={isBlocked(repair) && "The plan has conflicts."}
          dialog={(close) => <ApplyDialog repair={repair} onClose={close} />}
        >
          Apply…
        </DialogButton>
      )}
      {(state === "applied" || state === "abandoned") && mayPlan && (
        <Button disabled={undo.isPending} onClick={() => undo.mutate({ id })}>
          Plan to undo it
        </Button>
      )}
      <ErrorText error={undo.error} />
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
  const { id, revision } = repair;
  const form = useForm({ includeLater: false, sendNewEffects: false, reason: "" });
  return (
    <FormDialog
      title={`Apply repair ${id}`}
      description={consequenceOf(repair)}
      action="Apply"
      form={form}
      onSend={(values) => apply.mutateAsync({ id, revision, ...values })}
      onClose={onClose}
    >
      <CheckField
        label="Do not ask again about later requests"
        hint="Requests since the plan are always included. Without this, nothing is written if their outcome changes too."
        {...form.field("includeLater")}
      />
      {repair.counts.newEffects > 0 && (
        <CheckField
          label={`Send ${plural(repair.counts.newEffects, "new effect")}`}
          {...form.field("sendNewEffects")}
        />
      )}
      <ReasonField form={form} />
    </FormDialog>
  );
}

function CancelDialog({ repair: { id, state }, onClose }: DialogProps) {
  const cancel = useMutation(useTRPC().repairs.cancel.mutationOptions(useDone(onClose)));
  const form = useForm({ force: false, reason: "" });
  const isWriting = state === "applying" || state === "rolling-back";
  return (
    <FormDialog
      title={isWriting ? `Stop repair ${id}` : `Discard plan ${id}`}
      description={
        isWriting
          ? "What it has written is rolled back, and then requests are served again."
          : "It has changed nothing."
      }
      action={isWriting ? "Stop" : "Discard"}
      look="danger"
      leave="Close"
      form={form}
      onSend={(values) => cancel.mutateAsync({ id, ...values })}
      onClose={onClose}
    >
      {isWriting && (
        <CheckField
          label="Serve requests at once, without rolling back"
          hint="Clients may then see a part of the repair."
          {...form.field("force")}
        />
      )}
      <ReasonField form={form} />
    </FormDialog>
  );
}
