"use client";
/**
 * Rolls back one version. The effects are shown before the button, and the user must type the version's name, because
 * rollbacks are done in a hurry. The dialog's content is captured when it opens, and ignores live updates.
 */
import { useMutation } from "@tanstack/react-query";
import { Undo2 } from "lucide-react";
import { useState } from "react";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { ApplicationsStatus, ApplicationVersion } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { CheckField, TextField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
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
  const [opened, setOpened] = useState<Offer | null>(null);
  const offer = offerOf(status);
  const { rollback } = status;
  if (rollback === null || offer === null)
    return <span className="text-ink-faint text-xs">No version to go back to</span>;
  if (!mayRollBack) return null;
  if (!rollback.possible) return <span className="max-w-80 text-ink-soft text-xs">{inert(rollback.sentence)}</span>;
  const isUrgent = status.breakers.some(({ state }) => state === "open");
  return (
    <>
      <Button look={isUrgent ? "danger" : "secondary"} onClick={() => setOpened(offer)}>
        <Undo2 aria-hidden className="size-4" />
        Roll back to version {rollback.version}
      </Button>
      {opened !== null && <RollbackDialog offer={opened} onClose={() => setOpened(null)} />}
    </>
  );
}

function RollbackDialog({ offer, onClose }: { offer: Offer; onClose: () => void }) {
  const { from, to, sentence, consents } = offer;
  const needed = [...new Set(consents.map(({ accept }) => accept))];
  const [accepted, setAccepted] = useState<string[]>([]);
  const trpc = useTRPC();
  const [typed, setTyped] = useState("");
  const reason = useReason();
  const [asked, setAsked] = useState(false);
  const rollback = useMutation(
    trpc.applications.rollback.mutationOptions(useRefresh(trpc.applications.pathKey(), onClose)),
  );
  const confirmation = confirmationOf(to);
  const isTyped = typed.trim() === confirmation;
  const isReady = isTyped && needed.every((each) => accepted.includes(each));
  const send = () => {
    setAsked(true);
    if (reason.isGiven() && isReady) rollback.mutate({ to: to.hash, accept: accepted, reason: reason.text });
  };
  return (
    <FormDialog
      title={`Roll back to version ${to.version}`}
      description={inert(sentence)}
      action={rollback.isPending ? "Rolling back…" : `Roll back to version ${to.version}`}
      look="danger"
      isReady={isReady}
      sending={rollback}
      onSend={send}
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
            checked={accepted.includes(name)}
            onChange={({ target }) =>
              setAccepted(target.checked ? [...accepted, name] : accepted.filter((each) => each !== name))
            }
          />
        );
      })}
      <ReasonField reason={reason} />
      <TextField
        label={`Type ${confirmation} to confirm`}
        value={typed}
        autoComplete="off"
        spellCheck={false}
        onChange={(event) => setTyped(event.target.value)}
        error={asked && !isTyped ? `Expected ${confirmation}.` : undefined}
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
