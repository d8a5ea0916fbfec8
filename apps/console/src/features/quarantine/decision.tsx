"use client";
/** The foot of a review: its state, its reason and the buttons. A button's dialog shows the effects. */
import { isDecided, isDrill, REASON_LENGTH, type ReviewChoice } from "@redoubt/shared";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { QuarantineItem } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { CheckField, TextField } from "@/ui/field";
import { useDialog } from "@/ui/forms/dialog-host";
import { reasonRules } from "@/ui/forms/fields";
import { AccentLink } from "@/ui/link";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { choiceTitle, DecisionDialog } from "./decision-dialog";
import { matchesFilters } from "./list/filters";
import type { ReviewReason } from "./review-reason";
import { RunResult } from "./run-result";
import { Key, keys } from "./shortcuts";
import type { Inbox } from "./use-inbox";
import { hasRun, listed, returnText, stateTones } from "./words";

type QuarantineSummary = QuarantineItem["samePayload"][number];

/** Only the decisions that would do what their names say. */
function choicesFor(item: QuarantineItem, selected: readonly QuarantineSummary[]): ReviewChoice[] {
  if (isDecided(item.state)) return hasRun(item) ? [] : ["reopen"];
  if (item.state === "waiting-second" || isDrill(item)) return ["reject", "block"];
  // A held request runs when it is released.
  const mayUnblock = item.isSanctioned && selected.every(({ onQuarantine }) => onQuarantine === "reject");
  const mayRun = selected.some(({ runId }) => runId === null);
  const choices = [mayRun && "run", mayUnblock && "unblock", "reject", "block"] as const;
  return choices.filter((choice) => choice !== false);
}

const stageOf = ({ state }: QuarantineSummary): string => (state === "claimed" ? "new" : state);

/** The requests with this payload that the same decision and the list's filters fit. Those that arrive while the page is open are added only on request. */
function useAlike(
  item: QuarantineItem,
  { filters }: Inbox,
): { alike: QuarantineSummary[]; later: number; addLater: () => void } {
  const present = () => new Set(item.samePayload.map(({ requestId }) => requestId));
  const [seen, setSeen] = useState(present);
  const isPicked = (other: QuarantineSummary) => matchesFilters(filters, item) && matchesFilters(filters, other);
  const all = item.samePayload.filter((other) => stageOf(other) === stageOf(item) && !hasRun(other) && isPicked(other));
  const alike = all.filter(({ requestId }) => seen.has(requestId));
  return { alike, later: all.length - alike.length, addLater: () => setSeen(present) };
}

export function Decision({ item, reason, inbox }: { item: QuarantineItem; reason: ReviewReason; inbox: Inbox }) {
  const mayDecide = usePermission("quarantine.confirm");
  // Only a list by payload has shown the other requests as one with this.
  const [isForAll, setForAll] = useState(inbox.filters.by === "payload");
  const openDialog = useDialog();
  const { alike, later, addLater } = useAlike(item, inbox);
  const selected = isForAll && alike.length > 1 ? alike : [item];
  const requestIds = selected.map(({ requestId }) => requestId);
  const about = `${inert(item.title)}, from ${listed([...new Set(selected.map(({ client }) => client))])}`;
  const choices = mayDecide ? choicesFor(item, selected) : [];
  // While rows are selected, the keys decide those.
  const hasKeys = inbox.selected.size === 0;
  const open = (choice: ReviewChoice) => {
    const deciding = { choice, requestIds, about, reason: reason.form.values.reason, onDone: inbox.beginDecision() };
    // The reason moves into the dialog, and ends with it.
    reason.clear();
    openDialog((close) => <DecisionDialog {...deciding} onClose={close} />);
  };
  return (
    <aside
      aria-label="Decision"
      className="flex shrink-0 flex-col gap-2 rounded-b-md border-line border-t bg-sunken px-4 py-3 max-lg:sticky max-lg:bottom-0 lg:rounded-none lg:px-5"
    >
      <div className="flex items-start justify-between gap-3">
        <Standing item={item} />
        {mayDecide && item.claimedBy === null && item.state === "new" && <Claim requestId={item.requestId} />}
      </div>
      {!mayDecide && <p className="text-ink-soft">Your role may review requests, but not decide.</p>}
      {choices.length > 0 && (alike.length > 1 || later > 0) && (
        <div className="flex flex-wrap items-center gap-x-4 gap-y-1">
          {alike.length > 1 && (
            <CheckField
              label={`Apply to all ${alike.length} ${isDecided(item.state) ? "decided" : "undecided"} requests with this payload`}
              checked={isForAll}
              onChange={(event) => setForAll(event.target.checked)}
            />
          )}
          {later > 0 && (
            <Button size="sm" onClick={addLater}>
              Add {later} new with this payload
            </Button>
          )}
        </div>
      )}
      {mayDecide && (
        <div className="flex flex-wrap items-start gap-2">
          <ReasonBox reason={reason} />
          <div className="grid grid-cols-2 gap-2 empty:hidden max-sm:w-full max-sm:*:last:odd:col-span-2 sm:flex sm:flex-wrap">
            {choices.map((choice) => (
              <Button
                key={choice}
                look={choice === "block" ? "danger" : "secondary"}
                className="max-sm:h-10"
                aria-keyshortcuts={hasKeys ? keys[choice] : undefined}
                onClick={() => open(choice)}
              >
                {choiceTitle(choice, requestIds.length)}… {hasKeys && <Key name={keys[choice]} />}
              </Button>
            ))}
          </div>
        </div>
      )}
    </aside>
  );
}

function ReasonBox({ reason }: { reason: ReviewReason }) {
  const { error, ...input } = reason.form.field("reason", reasonRules);
  return (
    <TextField
      {...input}
      label="Reason"
      maxLength={REASON_LENGTH.max}
      className="min-w-48 flex-1 [&>label]:sr-only"
      placeholder="Reason, for the audit log"
      autoComplete="off"
      error={
        error && reason.text === undefined ? "Give a reason of at least 3 characters, and press Enter." : undefined
      }
      onKeyDown={({ key, currentTarget }) => {
        if (key === "Enter") reason.submit();
        if (key === "Escape") currentTarget.blur();
      }}
    />
  );
}

function Claim({ requestId }: { requestId: string }) {
  const [queryClient, { quarantine }] = [useQueryClient(), useTRPC()];
  const onSettled = () => queryClient.invalidateQueries(quarantine.pathFilter());
  const claim = useMutation(quarantine.claim.mutationOptions({ onSettled }));
  return (
    <>
      <Button
        size="sm"
        look="ghost"
        className="-my-1"
        aria-keyshortcuts={keys.claim}
        disabled={claim.isPending}
        onClick={() => claim.mutate({ requestId })}
      >
        Claim <Key name={keys.claim} />
      </Button>
      <ErrorText error={claim.error} />
    </>
  );
}

function Standing({ item }: { item: QuarantineItem }) {
  const { who, run, state } = item;
  return (
    <div className="flex min-w-0 flex-wrap items-center gap-x-3 gap-y-1 text-ink-soft [overflow-wrap:anywhere]">
      <Status tone={stateTones[state]}>{item.stateTitle}</Status>
      {who.returned !== null && <p className="text-ink">{returnText(who.returned)}</p>}
      {who.claimedBy !== null && !isDecided(state) && <p>Claimed by {inert(who.claimedBy)}.</p>}
      {who.deadline !== null && (
        <p>
          Held until <Time iso={who.deadline} />: its client waits. Then it is rejected for good.
        </p>
      )}
      {who.decidedBy !== null && (
        <p className="text-ink">
          Decided by {inert(who.decidedBy)}
          {who.decidedAt !== null && (
            <>
              {" "}
              at <Time iso={who.decidedAt} />
            </>
          )}
          {who.decisionReason !== null && `: “${inert(who.decisionReason)}”`}
        </p>
      )}
      {run !== null && (
        <p className="flex flex-wrap items-center gap-x-3">
          Run by {run.by === null ? "a reviewer" : inert(run.by)}: <RunResult run={run} />
          <AccentLink href={`/requests/${run.runsAs}`}>Trace of that run</AccentLink>
        </p>
      )}
    </div>
  );
}
