"use client";
/** One repair, from its plan to its undoing. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { type Fact, Facts } from "@/ui/facts";
import { AccentLink, ParentLink } from "@/ui/link";
import { PageHeader } from "@/ui/page";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import { Unavailable } from "@/ui/unavailable";
import { ApprovalOf } from "../approvals/approval-card";
import { PlanDetails } from "./plan-details";
import { isBlocked, RepairActions } from "./repair-actions";
import type { Repair } from "./types";

const POLL_MS = 500;

const states: Record<Repair["state"], { title: string; tone: Tone; sentence: string }> = {
  planning: {
    title: "Planning",
    tone: "accent",
    sentence: "Later requests that read what changes are executed again.",
  },
  planned: {
    title: "Planned",
    tone: "accent",
    sentence: "Nothing has changed yet. Review the plan, and then apply it.",
  },
  "awaiting-approval": {
    title: "Awaiting approval",
    tone: "warn",
    sentence: "A second user with the approver role must agree.",
  },
  applying: { title: "Applying", tone: "warn", sentence: "Requests wait while it is written." },
  applied: { title: "Applied", tone: "good", sentence: "It was written as new versions, so it can be undone." },
  "rolling-back": { title: "Rolling back", tone: "warn", sentence: "What it has written is being restored." },
  cancelled: { title: "Cancelled", tone: "idle", sentence: "It has no effect on the state." },
  failed: { title: "Failed", tone: "bad", sentence: "It has no effect on the state." },
  abandoned: { title: "Partly written", tone: "bad", sentence: "Undo it to restore the earlier state." },
  undone: { title: "Undone", tone: "idle", sentence: "A later repair has undone it." },
};

export function RepairState({ state }: Pick<Repair, "state">) {
  return <Status tone={states[state].tone}>{states[state].title}</Status>;
}

const isWorking = (state: Repair["state"] | undefined): boolean =>
  state === "planning" || state === "applying" || state === "rolling-back";

export function RepairPanel({ id }: { id: number }) {
  const { data: repair, error } = useQuery({
    ...useTRPC().repairs.show.queryOptions({ id }),
    refetchInterval: ({ state }) => (isWorking(state.data?.state) ? POLL_MS : beatMs),
  });
  return (
    <>
      <PageHeader
        above={<ParentLink href="/history">History</ParentLink>}
        title={`Repair ${id}`}
        actions={repair && <RepairActions repair={repair} />}
      />
      {repair === undefined ? (
        <Unavailable error={error} what="the repair" />
      ) : (
        <div className="flex flex-col gap-6">
          <Banner tone={states[repair.state].tone} title={states[repair.state].title}>
            {repair.notice === null ? states[repair.state].sentence : inert(repair.notice)}
          </Banner>
          {repair.state === "awaiting-approval" && <ApprovalOf subject={id} />}
          {repair.state === "planned" && isBlocked(repair) && (
            <Banner
              tone="bad"
              title={`${plural(repair.counts.conflicts, "request fails", "requests fail")} on the repaired state`}
            >
              This plan cannot be applied. To remove those requests too, plan again{" "}
              {repair.undoes === null
                ? "with “Drop conflicts in new plans”"
                : `with redoubt repair undo ${repair.undoes} --drop-conflicts`}
              .
            </Banner>
          )}
          {!!repair.counts.revertedAccounts && (
            <Banner
              tone="warn"
              title={`This repair reverts the credentials of ${plural(repair.counts.revertedAccounts, "user")}`}
            >
              It makes their earlier passwords, tokens or codes valid again. They are among the objects below.
            </Banner>
          )}
          <Facts wide facts={factsOf(repair)} />
          <PlanDetails repair={repair} />
        </div>
      )}
    </>
  );
}

const linkTo = (id: number) => <AccentLink href={`/history?repair=${id}`}>Repair {id}</AccentLink>;

const actOf = ({ by, at, reason }: NonNullable<Repair["requested"]>) => (
  <>
    <Time iso={at} /> by {inert(by)}
    {reason !== "" && `: ${inert(reason)}`}
  </>
);

function factsOf(repair: Repair): Fact[] {
  const { counts, undoes, undoneBy, requested, approved, parts, pausedMs } = repair;
  const facts: (Fact | null)[] = [
    undoes === null
      ? [
          repair.redo ? "Runs again" : "Removes",
          <span key="selection" className="[overflow-wrap:anywhere]">
            {inert(repair.selection)}
          </span>,
        ]
      : ["Undoes", linkTo(undoes)],
    ["Planned", actOf({ by: repair.plannedBy, at: repair.plannedAt, reason: "" })],
    [
      "Requests",
      `${formatCount(counts.removed)} removed, ${formatCount(counts.reexecuted)} executed again, of ${formatCount(counts.examined)}`,
    ],
    ["Outcomes", `${formatCount(counts.changedOutcomes)} changed, ${plural(counts.conflicts, "conflict")}`],
    requested && ["Requested", actOf(requested)],
    approved && ["Approved", actOf(approved)],
    parts && ["Written", `${parts.written} of ${plural(parts.total, "part")}`],
    pausedMs === null ? null : ["Requests waited", `${formatCount(Math.round(pausedMs))} ms`],
    undoneBy === null ? null : ["Undone by", linkTo(undoneBy)],
  ];
  return facts.filter((fact) => fact !== null);
}
