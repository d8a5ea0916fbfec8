/**
 * Decides when a request is malformed rather than its servers faulty (ADR 0004): it has failed in the same way on three
 * distinct processes. Kinds are counted separately, so that a killed process or a lost message cannot add up with two
 * lying servers. Five strikes of any kind also suffice, so that a request cannot keep failing in new ways.
 */
import type { ExecutionFailedMessage } from "@redoubt/shared";
import type { Detector } from "../logs/index.ts";

/** Failures on distinct processes, none confirmed faulty, after which the request is malformed. */
export const STRIKES_MAX = 3;
export const STRIKES_OF_ALL_KINDS_MAX = 5;
/** Limit on results from distinct processes that crash the acceptance test. */
export const UNTESTABLE_MAX = 2;

/** Classifies a reported failure. Timeout and CPU limit count as one kind, because either may be hit first. */
export const detectorOf = (reason: ExecutionFailedMessage["reason"]): "deadline" | "crash" =>
  reason === "timeout" || reason === "cpu" ? "deadline" : "crash";

export const strikeKind = (detector: Detector, check: string): string =>
  detector === "crash" && check !== "process-gone" ? check : detector;

/** Number of distinct processes that the request alone must have kept busy. Elapsed time alone proves nothing. */
const COMPUTED_ALONE_MIN = 2;

/**
 * True if timeouts are the only evidence against a request (docs/internals/protocol.md §6): it may have been waiting, or the
 * machine was slow. A request that used up its CPU time alone in several processes is itself the cause.
 */
export function isByTimeAlone({
  strikes,
  computedAlone,
}: {
  readonly strikes: ReadonlyMap<string, string>;
  readonly computedAlone: number;
}): boolean {
  const others = new Map([...strikes].filter(([, kind]) => kind !== "deadline"));
  return others.size < strikes.size && !hasTooManyStrikes(others) && computedAlone < COMPUTED_ALONE_MIN;
}

export function hasTooManyStrikes(strikes: ReadonlyMap<string, string>): boolean {
  if (strikes.size >= STRIKES_OF_ALL_KINDS_MAX) return true;
  const counts = new Map<string, number>();
  for (const kind of strikes.values()) {
    const count = (counts.get(kind) ?? 0) + 1;
    if (count >= STRIKES_MAX) return true;
    counts.set(kind, count);
  }
  return false;
}
