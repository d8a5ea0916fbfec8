/** Decides when the masters set a mark and how far they move the horizon (docs/internals/protocol.md §11). */
import type { Mark, RetentionStatus, Slot } from "@redoubt/shared";

/** History is dropped when it exceeds either limit. With neither, retention is off. */
export interface RetentionLimits {
  readonly maxAgeMs: number | null;
  /** Of one replica's history. */
  readonly maxBytes: number | null;
}

/** A replica's history, as of the marks that it knows. */
export interface HistorySize {
  readonly horizon: Slot;
  readonly bytes: number;
  /** The newest mark or the horizon, and the bytes since. */
  readonly mark: Slot;
  readonly bytesSinceMark: number;
  /** The mark of the last snapshot that it began to write. */
  readonly begun: Slot;
}

export interface RetentionFacts {
  readonly status: RetentionStatus;
  /** Milliseconds since 1970. */
  readonly wall: number;
  /** The primary regulator's clock, if it reports one. Without it, history ages only with verified requests. */
  readonly regulatorWall?: number | undefined;
  readonly windowMs: number;
  /** History from this time on is evidence. */
  readonly keepFrom: number | null;
  readonly sizes: readonly HistorySize[];
}

export interface RetentionPlan {
  readonly markAfter?: Slot;
  readonly horizon?: Slot;
  /** Why history that exceeds a limit is kept. */
  readonly heldBy?: "evidence" | "idempotency-window";
}

/** The horizon moves in steps of this fraction of a limit, so history exceeds the limit by about as much. */
const STEPS = 8;
/**
 * A value waits one step for a mark and one for the next horizon. A batch that was pending at the mark keeps its segment
 * for one more, as does the regulator's older checkpoint.
 */
const ERASURE_STEPS = 4;
/** For the snapshots, checkpoints and cleaning that follow a horizon. */
const ERASURE_WORK_MS = 20_000;

/** The time after which a deleted or replaced value is in no live file, unless something holds the horizon back. */
export const erasureBoundOf = ({ maxAgeMs }: RetentionLimits): number | null =>
  maxAgeMs === null ? null : Math.ceil(maxAgeMs * (1 + ERASURE_STEPS / STEPS)) + ERASURE_WORK_MS;

export function planRetention(limits: RetentionLimits, facts: RetentionFacts): RetentionPlan {
  const { horizon, marks } = facts.status;
  const newest = marks.at(-1) ?? horizon;
  return {
    ...(isMarkDue(limits, facts, newest) && { markAfter: newest?.slot ?? 0 }),
    ...planHorizon(limits, facts),
  };
}

/** A majority decides, so that a lying replica can neither hasten nor stop anything. */
const isMostly = (sizes: readonly HistorySize[], holds: (size: HistorySize) => boolean): boolean =>
  sizes.filter(holds).length * 2 > sizes.length;

function isMarkDue(
  { maxAgeMs, maxBytes }: RetentionLimits,
  { status, wall, regulatorWall, windowMs, sizes }: RetentionFacts,
  newest: Mark | null,
): boolean {
  if (maxAgeMs === null && maxBytes === null) return false;
  // Reads and failed requests leave values in the regulator's journal, so an age limit needs marks without writes too.
  const agesWhenIdle = maxAgeMs !== null && regulatorWall !== undefined;
  if (!agesWhenIdle && status.newestAdmission <= (newest?.admittedThrough ?? 0)) return false;
  if (!newest) return true;
  if (maxAgeMs !== null && wall - newest.at >= Math.max(maxAgeMs, windowMs) / STEPS) return true;
  const hasGrown = ({ mark, bytesSinceMark }: HistorySize): boolean =>
    maxBytes !== null && mark === newest.slot && bytesSinceMark >= maxBytes / STEPS;
  return isMostly(sizes, hasGrown);
}

function planHorizon(
  { maxAgeMs, maxBytes }: RetentionLimits,
  { status, wall, regulatorWall = 0, windowMs, keepFrom, sizes }: RetentionFacts,
): RetentionPlan {
  // Two clocks must agree that a mark is old: the manager's, and the regulator's as reported or as seen in verified requests.
  const ageOf = ({ at, admittedThrough }: Mark): number =>
    Math.min(
      wall - at,
      Math.max(status.newestAdmission - admittedThrough, regulatorWall - Math.max(at, admittedThrough)),
    );
  const isTooLarge = isMostly(
    sizes,
    ({ horizon, bytes }) => maxBytes !== null && horizon === (status.horizon?.slot ?? 0) && bytes > maxBytes,
  );
  const isExcess = (mark: Mark, index: number): boolean =>
    (isTooLarge && index === 0) || (maxAgeMs !== null && ageOf(mark) > maxAgeMs);
  const excess = status.marks.filter(isExcess);
  const isEvidence = ({ at, admittedThrough }: Mark): boolean =>
    keepFrom !== null && Math.max(at, admittedThrough) >= keepFrom;
  const allowed = excess.filter((mark) => ageOf(mark) > windowMs && !isEvidence(mark));
  // A new primary or manager would otherwise discard a snapshot that took long, because a later mark has become due meanwhile.
  const next = allowed.findLast(({ slot }) => isMostly(sizes, ({ begun }) => begun === slot)) ?? allowed.at(-1);
  const [oldest] = excess;
  if (next) return { horizon: next.slot };
  return oldest ? { heldBy: isEvidence(oldest) ? "evidence" : "idempotency-window" } : {};
}
