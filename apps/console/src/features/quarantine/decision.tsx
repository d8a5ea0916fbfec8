"use client";
/** What each decision does, who decides, and the buttons. The effects are shown before a button is pressed. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { QuarantineItem } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CheckField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { type Reason, ReasonField } from "../shell/reason-field";
import { useOwnName, usePermission } from "../shell/use-permission";
import { type Deciding, DecisionDialog } from "./decision-dialog";
import { Effects, type Question, Sentences, useDecide, usePreview } from "./preview";
import { reviewReasonId } from "./review-reason";
import { confirmWords, hasRun, isDecided, listed, stateTitles, stateTones } from "./words";

type Open = (decision: Question["decision"], rerun?: boolean) => void;

export function Decision({ item, reason }: { item: QuarantineItem; reason: Reason }) {
  const mayDecide = usePermission("quarantine.confirm");
  const ownName = useOwnName();
  const [isForAll, setForAll] = useState(true);
  const [deciding, setDeciding] = useState<Deciding | null>(null);
  const decided = isDecided(item.state);
  const alike = item.samePayload.filter((other) =>
    decided ? other.state === item.state && !hasRun(other) : !isDecided(other.state),
  );
  const selected = isForAll && alike.length > 1 ? alike : [item];
  const requestIds = selected.map(({ requestId }) => requestId);
  const mayRerun = selected.some(({ onQuarantine }) => onQuarantine === "reject");
  const mayRelease = item.who.releaseRequestedBy === null || item.who.releaseRequestedBy !== ownName;
  const about = `${inert(item.title)}, from ${listed([...new Set(selected.map(({ client }) => client))])}`;
  const findings = selected.map(({ finding }) => finding);
  const open: Open = (decision, rerun = false) =>
    setDeciding({ decision, requestIds, rerun, about, mayRerun, findings });
  const canAct = mayDecide && !hasRun(item);
  return (
    <>
      <aside aria-label="Decision" className="flex flex-col gap-4 rounded-md border border-line-strong bg-surface p-4">
        <div className="flex items-center justify-between gap-3">
          <h2 className="font-semibold">Decision</h2>
          <Status tone={stateTones[item.state]}>{stateTitles[item.state]}</Status>
        </div>
        <Who item={item} />
        {!mayDecide && <p className="text-ink-soft">Your role may review requests, but not decide.</p>}
        {mayDecide && (
          <div id={reviewReasonId}>
            <ReasonField reason={reason} />
          </div>
        )}
        {canAct && alike.length > 1 && (
          <CheckField
            label={`Apply to all ${alike.length} ${decided ? item.state : "undecided"} requests with this payload`}
            checked={isForAll}
            onChange={(event) => setForAll(event.target.checked)}
          />
        )}
        {canAct && decided && (
          <Button className="self-start" onClick={() => open("reopen")}>
            Reopen…
          </Button>
        )}
        {canAct && !decided && (
          <Choice
            item={item}
            requestIds={requestIds}
            reason={reason}
            mayRelease={mayRelease}
            mayRerun={mayRerun}
            open={open}
          />
        )}
        {!decided && <Commands requestId={item.requestId} isForAll={selected.length > 1} />}
      </aside>
      {canAct && <ActionBar confirm={confirmWords(findings)} decided={decided} mayRelease={mayRelease} open={open} />}
      {deciding !== null && <DecisionDialog deciding={deciding} reason={reason} onClose={() => setDeciding(null)} />}
    </>
  );
}

/** On a narrow screen the panel comes after the evidence, so its buttons also stay at the bottom edge. */
function ActionBar({
  confirm,
  decided,
  mayRelease,
  open,
}: {
  confirm: string;
  decided: boolean;
  mayRelease: boolean;
  open: Open;
}) {
  const wide = "h-11! flex-1";
  return (
    <section
      aria-label="Decide"
      className="fixed inset-x-0 bottom-0 z-30 flex gap-3 border-line-strong border-t bg-surface p-3 lg:hidden"
    >
      {decided && (
        <Button className={wide} onClick={() => open("reopen")}>
          Reopen…
        </Button>
      )}
      {!decided && mayRelease && (
        <Button className={wide} onClick={() => open("release")}>
          Release…
        </Button>
      )}
      {!decided && (
        <Button look="danger" className={wide} onClick={() => open("confirm")}>
          {confirm}…
        </Button>
      )}
    </section>
  );
}

function Commands({ requestId, isForAll }: { requestId: string; isForAll: boolean }) {
  const rest = `${requestId.slice(0, 12)}${isForAll ? " --same-payload" : ""} --reason "…"`;
  return (
    <div className="flex flex-col gap-1.5 border-line border-t pt-3">
      <p className="text-ink-faint text-xs">From the command line</p>
      <CommandLine command={`npx redoubt quarantine release ${rest}`} />
      <CommandLine command={`npx redoubt quarantine confirm ${rest}`} />
    </div>
  );
}

function Who({ item }: { item: QuarantineItem }) {
  const { who } = item;
  return (
    <div className="flex flex-col gap-1 text-ink-soft empty:hidden">
      {item.severity === "high" && (
        <p>Two-person rule: a second person with the approver role must agree to a release.</p>
      )}
      {who.claimedBy !== null && <p>Claimed by {inert(who.claimedBy)}.</p>}
      {who.releaseRequestedBy !== null && (
        <p>Release requested by {inert(who.releaseRequestedBy)}; another person must approve.</p>
      )}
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
      {who.notes.map((note) => (
        <p className="break-words" key={`${note.at} ${note.by}`}>
          {inert(note.by)}: {inert(note.text)}
        </p>
      ))}
    </div>
  );
}

interface ChoiceProps {
  item: QuarantineItem;
  requestIds: string[];
  reason: Reason;
  mayRelease: boolean;
  mayRerun: boolean;
  open: Open;
}

function Choice({ item, requestIds, reason, mayRelease, mayRerun, open }: ChoiceProps) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [rerun, setRerun] = useState(false);
  const onSettled = () => queryClient.invalidateQueries({ queryKey: trpc.quarantine.pathKey() });
  const claim = useMutation(trpc.quarantine.claim.mutationOptions({ onSettled }));
  const decide = useDecide();
  const confirming = { decision: "confirm", requestIds, rerun: false } as const;
  const confirmation = usePreview(confirming, "live");
  const release = usePreview({ decision: "release", requestIds, rerun }, "live");
  const busy = decide.isPending || claim.isPending;
  const failure = decide.error ?? claim.error;
  const confirm = () => {
    // The dialog warns that an honest sender would be blocked.
    if (item.finding === "bug" || item.finding === "poisoned-data") return open("confirm");
    if (!reason.isGiven() || confirmation.data === undefined) return;
    decide.mutate(
      { ...confirming, reason: reason.text, previewId: confirmation.data.previewId },
      { onSuccess: reason.clear },
    );
  };
  return (
    <>
      {item.claimedBy === null && item.state === "new" && (
        <Button
          size="sm"
          className="self-start"
          disabled={busy}
          onClick={() => claim.mutate({ requestId: item.requestId })}
        >
          Claim
        </Button>
      )}
      {failure !== null && <Banner tone="bad" title={problemOf(failure).sentence} urgent />}
      {mayRelease && (
        <Option title="If you release">
          <Effects preview={release} />
          {mayRerun && (
            <CheckField label="Run again" checked={rerun} onChange={(event) => setRerun(event.target.checked)} />
          )}
          <Button look="primary" disabled={busy} onClick={() => open("release", rerun)}>
            Release…
          </Button>
        </Option>
      )}
      <Option title={item.finding === "rule" ? "If you reject it" : "If you confirm the attack"}>
        <Effects preview={confirmation} />
        <Button look="danger" disabled={busy || !confirmation.isSuccess} onClick={confirm}>
          {confirmWords([item.finding])}
        </Button>
      </Option>
      <Option title="If you do nothing">
        <Sentences sentences={item.consequences.nothing} />
      </Option>
    </>
  );
}

function Option({ title, children }: { title: string; children: ReactNode }) {
  return (
    <section className="flex flex-col items-start gap-2 border-line border-t pt-3">
      <h3 className="font-medium">{title}</h3>
      {children}
    </section>
  );
}
