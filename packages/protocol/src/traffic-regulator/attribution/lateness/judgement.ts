/**
 * A pure judgement of a missed deadline. A process that waited for a CPU was starved. One that neither computed nor
 * waited, on a machine with spare CPU, could have answered. The measurements come from node agents, never from the
 * server being judged.
 */

/** What the kernel counted for a server and everything it started, between two looks. */
export interface ProcessorUse {
  readonly spanMs: number;
  /** CPU time. */
  readonly usedMs: number;
  /** Ready to run, and not running; of all threads together. */
  readonly waitedMs: number;
  /** For so long, to the end, its own first thread has neither run nor wanted to. */
  readonly stoppedMs: number;
  /** Share of the time in which somebody on its machine waited for a processor. */
  readonly crowdedShare: number;
}

export interface LatenessQuestion {
  /** Undefined: nobody could look. */
  readonly use: ProcessorUse | undefined;
  /** How late the regulator itself ran lately. */
  readonly ownLagMs: number;
  readonly elapsedMs: number;
  readonly limitMs: number;
  /** Many requests that came after this one have been answered by the same process. */
  readonly isOvertaken: boolean;
}

export type Lateness =
  /** Stopped: it did not run although it was spoken to, and did not want to. */
  | "frozen"
  /** It could have answered. */
  | "stood-still"
  /** It could not: run it again, or wait longer. */
  | "starved";

/** Servers report every second: one that lives has run within this time, however little. */
const STOPPED_MS = 1_200;
const WAITED_SHARE_MAX = 0.2;
const CROWDED_SHARE_MAX = 0.5;
const IDLE_SHARE = 0.1;
/** The regulator was as late itself: answers may be waiting for it to read them. */
const OWN_LAG_MAX_MS = 100;
/**
 * However busy the machine is, nobody waits for longer than so many limits, or this, for a process that does nothing, serves
 * others instead, or has had the processor for so many limits.
 */
const TIMEOUT_FACTOR = 10;
const TIMEOUT_MIN_MS = 20_000;

export function judgeLateness({ use, ownLagMs, elapsedMs, limitMs, isOvertaken }: LatenessQuestion): Lateness {
  const isWithinTimeout = elapsedMs < Math.max(TIMEOUT_MIN_MS, TIMEOUT_FACTOR * limitMs);
  if (!use || use.spanMs <= 0) return ownLagMs > OWN_LAG_MAX_MS && isWithinTimeout ? "starved" : "stood-still";
  if (use.stoppedMs >= STOPPED_MS) return "frozen";
  if (hasSpareCpu(use) && ownLagMs <= OWN_LAG_MAX_MS) return "stood-still";
  if (isWithinTimeout) return "starved";
  const isIdle = use.usedMs + use.waitedMs < IDLE_SHARE * use.spanMs;
  const hasHadItsTime = use.usedMs >= TIMEOUT_FACTOR * limitMs;
  return isIdle || isOvertaken || hasHadItsTime ? "stood-still" : "starved";
}

export const hasSpareCpu = ({ spanMs, waitedMs, crowdedShare }: ProcessorUse): boolean =>
  waitedMs <= WAITED_SHARE_MAX * spanMs && crowdedShare <= CROWDED_SHARE_MAX;
