/** Effect of the commands `mark` and `horizon` (docs/internals/protocol.md §11). */
import type { Mark, Resumption, RetentionStatus, ServerName, Slot, SnapshotName } from "@redoubt/shared";
import type { HorizonCommand, MarkCommand } from "../commands.ts";
import { erasureCount } from "./metadata-erasure.ts";
import type { Applied, MetadataState } from "./metadata-state.ts";

/** Marks accumulate while the horizon is held back. Beyond this number they are thinned out. */
const MARKS_MAX = 64;

export function describeRetention({ retention, newestAdmission }: MetadataState): RetentionStatus {
  const marks = retention?.marks.map(({ slot, at, admittedThrough }) => ({ slot, at, admittedThrough })) ?? [];
  return { horizon: retention?.horizon ?? null, marks, newestAdmission };
}

export const isSameSnapshot = (one: SnapshotName, other: SnapshotName | undefined): boolean =>
  one.digest === other?.digest && one.bytes === other.bytes && one.manifestBytes === other.manifestBytes;

export const currentMembers = ({ clusters }: MetadataState): ServerName[] => [
  ...new Set([...new Set(clusters.map(({ opened }) => opened))].flatMap(({ members }) => members)),
];

/** For a follower that skips the decisions up to this slot. */
export function resumptionAt(state: MetadataState, slot: Slot): Resumption {
  const replicas = currentMembers(state);
  const lease = state.leases.get("traffic-regulator");
  return lease && lease.epoch <= slot ? { replicas, lease } : { replicas };
}

export const newestMarkOf = ({ retention }: MetadataState): Slot =>
  (retention?.marks.at(-1) ?? retention?.horizon)?.slot ?? 0;

export function applyMark(state: MetadataState, { after, at }: MarkCommand, slot: Slot, applied: Applied): void {
  if (after !== newestMarkOf(state) || after === slot) return;
  state.retention ??= { outcomes: 0, marks: [] };
  const { marks, outcomes } = state.retention;
  const [replaced] = marks.length < MARKS_MAX ? [] : marks.splice(mostCrowded(marks), 1);
  marks.push({ slot, at, admittedThrough: state.newestAdmission, outcomes });
  applied.decisions.push(replaced ? { kind: "marked", replaces: replaced.slot } : { kind: "marked" });
}

/** The index of the mark whose neighbours are closest together. */
function mostCrowded(marks: readonly Mark[]): number {
  const gaps = marks.slice(2).map(({ slot }, index) => slot - (marks[index] as Mark).slot);
  return 1 + gaps.indexOf(Math.min(...gaps));
}

/** Call after each command. A mark covers its whole slot, including the commands that follow it there. */
export function countOutcomes({ retention, newestAdmission }: MetadataState, slot: Slot, added: number): void {
  if (!retention) return;
  retention.outcomes += added;
  const { marks, outcomes } = retention;
  const newest = marks.at(-1);
  if (newest?.slot === slot) marks[marks.length - 1] = { ...newest, admittedThrough: newestAdmission, outcomes };
}

/** True if every request up to the mark was admitted a whole idempotency window before the newest one. */
export const isBeyondWindow = ({ newestAdmission }: MetadataState, mark: Mark, windowMs: number): boolean =>
  newestAdmission - mark.admittedThrough > windowMs;

/**
 * Members do not check a ticket's age. Once they forget a request ID, only the end of its epoch stops an execution server
 * from using the old ticket again. A follower that skips to the horizon also learns every current epoch from the stream.
 */
export const hasEndedEpochsThrough = ({ clusters }: MetadataState, slot: Slot): boolean =>
  clusters.every(({ settled }) => settled.epoch > slot);

/** The masters forget outcomes first, so they never refuse a batch for an ID that the members no longer know. */
export function applyHorizon(state: MetadataState, command: HorizonCommand, applied: Applied): void {
  const { snapshot, windowMs, archives, erasures = 0 } = command;
  const { retention } = state;
  const mark = retention?.marks.find(({ slot }) => slot === snapshot.slot);
  if (!retention || !mark) return;
  // A snapshot from before an erasure would bring its values back.
  if (erasures !== erasureCount(state)) return;
  if (!isBeyondWindow(state, mark, windowMs) || !hasEndedEpochsThrough(state, mark.slot)) return;
  state.outcomes.keepNewest(retention.outcomes - mark.outcomes);
  retention.marks = retention.marks.filter(({ slot }) => slot > mark.slot);
  const erasedBefore = state.erasures?.slots.filter((slot) => slot <= mark.slot).length;
  retention.horizon = {
    ...snapshot,
    at: mark.at,
    admittedThrough: mark.admittedThrough,
    ...(archives && { archives }),
    ...(erasedBefore && { erasedBefore }),
  };
  applied.decisions.push({ kind: "horizon", horizon: retention.horizon });
}
