"use client";
/**
 * Rolls back one version. The effects are shown before the button, and the user must type the version's name, because
 * rollbacks are done in a hurry. The dialog's content is captured when it opens, and ignores live updates.
 */
import { useMutation } from "@tanstack/react-query";
import { Undo2 } from "lucide-react";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { ApplicationsStatus, ApplicationVersion } from "@/live/types";
import { inert } from "@/text/inert";
import { CheckField, TextField } from "@/ui/field";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { usePermission } from "../shell/use-permission";
import { acceptFlag, confirmationOf, type Difference, differenceOf } from "./comparison";

interface Offer {
  from: ApplicationVersion;
  to: ApplicationVersion;
  sentence: string;
  consents: NonNullable<ApplicationsStatus["rollback"]>["consents"];
}

function offerOf({ versions, current, rollback }: ApplicationsStatus): Offer | null {
  const from = versions.find(({ hash }) => hash === current);
  const to = versions.find(({ hash }) => hash === rollback?.to);
  return rollback === null || from === undefined || to === undefined ? null : { ...rollback, from, to };
}

export function Rollback({ status }: { status: ApplicationsStatus }) {
  const mayRollBack = usePermission("application.rollback");

  const offer = offerOf(status);
  const { rollback } = status;
  if (rollback === null || offer === null)
    return <span className="text-ink-faint text-xs">No version to go back to</span>;
  if (!mayRollBack) return null;
  if (!rollback.possible) return <span className="max-w-80 text-ink-soft text-xs">{inert(rollback.sentence)}</span>;
  const isUrgent = status.breakers.some(({ state }) => state === "open");
  return (
    <DialogButton
      look={isUrgent ? "danger" : "secondary"}
      dialog={(close) => <RollbackDialog offer={offer} onClose={close} />}
    >
      <Undo2 aria-hidden className="size-4" />
      Roll back to version {rollback.version}
    </DialogButton>
  );
}

function RollbackDialog({ offer, onClose }: { offer: Offer; onClose: () => void }) {
  const { from, to, sentence, consents } = offer;
  const needed = [...new Set(consents.map(({ accept }) => accept))];

  const trpc = useTRPC();
  const form = useForm({ typed: "", reason: "", accept: [] as string[] });
  const { typed, accept } = form.values;
  const rollback = useMutation(
    trpc.applications.rollback.mutationOptions(useRefresh(trpc.applications.pathKey(), onClose)),
  );
  const confirmation = confirmationOf(to);
  return (
    <FormDialog
      title={`Roll back to version ${to.version}`}
      description={inert(sentence)}
      action={rollback.isPending ? "Rolling back…" : `Roll back to version ${to.version}`}
      look="danger"
      disabledReason={
        needed.some((name) => !accept.includes(name))
          ? "Accept each change first."
          : typed.trim() !== confirmation && `Type ${confirmation} first.`
      }
      form={form}
      onSend={({ reason }) => rollback.mutateAsync({ to: to.hash, reason, accept })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt app rollback ${acceptFlag(consents)}--reason "…"`} />}
    >
      <Consequences from={from} to={to} difference={differenceOf(from, to)} />
      {needed.map((name) => {
        const changes = consents.filter(({ accept }) => accept === name);
        return (
          <CheckField
            key={name}
            label={`I accept this change to ${inert(changes[0]?.where ?? name)}`}
            hint={inert(changes.map(({ message }) => message).join("; "))}
            value={name}
            {...form.register("accept")}
          />
        );
      })}
      <ReasonField form={form} />
      <TextField
        label={`Type ${confirmation} to confirm`}
        autoComplete="off"
        spellCheck={false}
        {...form.field("typed")}
      />
    </FormDialog>
  );
}

const namesOf = (names: readonly string[]): string => names.map(inert).join(", ");

function Consequences({ from, to, difference }: Pick<Offer, "from" | "to"> & { difference: Difference }) {
  const { lost, gained, judgedOtherwise, schemas } = difference;
  const lines = [
    `Requests admitted from now on run on ${confirmationOf(to)}; those in flight finish on ${confirmationOf(from)}.`,
    lost.length > 0 && `Clients can no longer call ${namesOf(lost)}.`,
    gained.length > 0 && `Clients can call ${namesOf(gained)} again.`,
    judgedOtherwise.length > 0 && `Acceptance tests change for: ${namesOf(judgedOtherwise)}.`,
    ...schemas.map(({ type, from: before, to: after }) => `Schema of ${inert(type)}: version ${before} → ${after}.`),
    "No version of any object is changed or lost.",
  ].filter((line) => line !== false);
  return (
    <ul aria-label="What it does" className="flex list-disc flex-col gap-1 pl-4 text-ink-soft">
      {lines.map((line) => (
        <li key={line}>{line}</li>
      ))}
    </ul>
  );
}
