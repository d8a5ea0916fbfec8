/** What administrators see of a plan. Pure. */
import { CREDENTIAL, isAccountObject } from "@redoubt/application/internal";
import { isAbsent } from "@redoubt/shared";
import { affectedEffects } from "./planning/effect-ledger.ts";
import { objectRepairs } from "./planning/parts.ts";
import type { Plan } from "./planning/planner.ts";
import type { RepairRecord } from "./repair-store.ts";
import type { AffectedCaller, AffectedRequest, RepairCounts, RepairDetails, RepairSummary } from "./types.ts";

type Listed = Pick<Plan, "examined" | "overlay" | "requests" | "effects">;

export const NOTHING: Listed = { examined: 0, overlay: [], requests: [], effects: [] };

const countOf = (requests: readonly AffectedRequest[], ...outcomes: readonly AffectedRequest["outcome"][]): number =>
  requests.filter(({ outcome }) => outcomes.includes(outcome)).length;

/** An account that the repair deletes has nothing left that could be valid. */
function revertedAccountsIn(overlay: Listed["overlay"]): number {
  const userOf = (object: string): string => object.slice(object.indexOf("/") + 1);
  const users = new Set(overlay.flatMap(([object]) => (isAccountObject(object) ? [userOf(object)] : [])));
  for (const [object, { repaired }] of overlay)
    if (object.startsWith(`${CREDENTIAL}/`) && isAbsent(repaired)) users.delete(userOf(object));
  return users.size;
}

export function countsOf({ examined, overlay, requests, effects }: Listed): RepairCounts {
  const fates = affectedEffects(effects).map(({ fate }) => fate);
  const removed = countOf(requests, "removed");
  return {
    examined,
    removed,
    reexecuted: requests.length - removed,
    changedOutcomes: countOf(requests, "changed-outcome"),
    changedReplies: countOf(requests, "changed-outcome", "changed-reply"),
    conflicts: countOf(requests, "conflict"),
    objects: objectRepairs(overlay).length,
    deliveredEffects: fates.filter((fate) => fate === "delivered" || fate === "attempted").length,
    droppedEffects: fates.filter((fate) => fate === "dropped").length,
    newEffects: fates.filter((fate) => fate === "new").length,
    rescheduledEffects: fates.filter((fate) => fate === "rescheduled").length,
    revertedAccounts: revertedAccountsIn(overlay),
  };
}

const REVIEWED = [
  "changedOutcomes",
  "conflicts",
  "deliveredEffects",
  "droppedEffects",
  "newEffects",
  "rescheduledEffects",
  "revertedAccounts",
] as const;

/** True if later requests have added consequences for callers, and not merely other values. */
export const needsReview = (shown: RepairCounts, now: RepairCounts): boolean =>
  REVIEWED.some((name) => (now[name] ?? 0) > (shown[name] ?? 0));

export function summaryOf(record: RepairRecord): RepairSummary {
  const {
    from: _from,
    writtenAt: _writtenAt,
    options: _options,
    rollback: _rollback,
    isErased: _isErased,
    ...summary
  } = record;
  return summary;
}

function callersOf(requests: readonly AffectedRequest[]): AffectedCaller[] {
  const callers = new Map<string, AffectedCaller>();
  for (const { principal, outcome } of requests) {
    if (outcome === "same-reply") continue;
    const caller = callers.get(principal) ?? { principal, removed: 0, changedOutcomes: 0, changedReplies: 0 };
    callers.set(principal, caller);
    if (outcome === "removed" || outcome === "conflict") caller.removed++;
    else caller.changedReplies++;
    if (outcome === "changed-outcome") caller.changedOutcomes++;
  }
  return [...callers.values()];
}

const IMPORTANCE: readonly AffectedRequest["outcome"][] = [
  "conflict",
  "changed-outcome",
  "removed",
  "changed-reply",
  "same-reply",
];

export function detailsOf(record: RepairRecord, { overlay, requests, effects }: Listed, limit: number): RepairDetails {
  const shown = new Set(
    IMPORTANCE.flatMap((outcome) => requests.filter((each) => each.outcome === outcome)).slice(0, limit),
  );
  return {
    ...summaryOf(record),
    requests: requests.filter((request) => shown.has(request)),
    objects: objectRepairs(overlay)
      .slice(0, limit)
      .map(({ object, before, after }) => ({
        object,
        change: isAbsent(before) ? "created" : isAbsent(after) ? "deleted" : "changed",
      })),
    callers: callersOf(requests).slice(0, limit),
    effects: affectedEffects(effects).slice(0, limit),
  };
}
