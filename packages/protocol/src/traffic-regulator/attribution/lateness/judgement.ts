/**
 * A pure judgement of a missed deadline. A process that waited for a CPU was starved. One that neither computed nor
 * waited, on a machine with spare CPU, could have answered. The measurements come from node agents, never from the
 * server being judged.
 */

/** Kernel counters for a server and its child processes, between two readings. */
export interface ProcessorUse {
  readonly spanMs: number;
  /** CPU time. */
  readonly usedMs: number;
  /** Time spent runnable but not running, summed over all threads. */
  readonly waitedMs: number;
  /** How long the main thread had been neither running nor runnable at the last reading. */
  readonly stoppedMs: number;
  /** Share of the time in which any task on its machine waited for a CPU. */
  readonly contendedShare: number;
}

export interface LatenessQuestion {
  /** Undefined if no readings are available. */
  readonly use: ProcessorUse | undefined;
  /** The regulator's own recent timer lag. */
  readonly ownLagMs: number;
  readonly elapsedMs: number;
  readonly limitMs: number;
  /** Many requests that came after this one have been answered by the same process. */
  readonly isOvertaken: boolean;
}

export type Lateness =
  /** Stopped: it was neither running nor runnable, although it had received messages. */
  | "frozen"
  /** It could have answered. */
  | "stood-still"
  /** It lacked CPU: retry, or wait longer. */
  | "starved";

/** Servers report every second, so a live one always runs at least briefly within this time. */
const STOPPED_MS = 1_200;
const WAITED_SHARE_MAX = 0.2;
const CONTENDED_SHARE_MAX = 0.5;
const IDLE_SHARE = 0.1;
/** Above this lag the regulator is late itself, and may have unread answers. */
const OWN_LAG_MAX_MS = 100;
/**
 * However busy the machine is, the wait is capped at this many timeouts (at least the minimum below) for a process that
 * is idle, serves other requests instead, or has had that much CPU time.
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

export const hasSpareCpu = ({ spanMs, waitedMs, contendedShare }: ProcessorUse): boolean =>
  waitedMs <= WAITED_SHARE_MAX * spanMs && contendedShare <= CONTENDED_SHARE_MAX;
