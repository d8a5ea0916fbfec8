/**
 * When is a request malformed rather than its servers faulty (ADR 0004)? When it failed in the same way on three distinct
 * processes. A process that was killed, or did not get its message, must not count together with two that lie; so that a
 * request cannot go on failing in ever new ways, five of any kind are enough too.
 */
import type { ExecutionFailedMessage } from "@redoubt/shared";
import type { Detector } from "../logs/index.ts";

/** Attempts on distinct processes without a guilty one, until the request is regarded as malformed. */
export const STRIKES_MAX = 3;
export const STRIKES_OF_ALL_KINDS_MAX = 5;
/** Results of distinct processes on which the acceptance test itself ended. */
export const UNTESTABLE_MAX = 2;

/** Of what an execution server says: too long and too much computed are one way of failing, since either may come first. */
export const detectorOf = (reason: ExecutionFailedMessage["reason"]): "deadline" | "crash" =>
  reason === "timeout" || reason === "cpu" ? "deadline" : "crash";

export const strikeKind = (detector: Detector, check: string): string =>
  detector === "crash" && check !== "process-gone" ? check : detector;

/** Distinct processes that nothing but such a request kept busy: they prove what time alone does not. */
const COMPUTED_ALONE_MIN = 2;

/**
 * True when nothing but time speaks against a request (docs/PROTOCOL.md §6): it may have waited for something, or the machine was
 * slow. What used up its CPU time, alone in several processes, has done so by itself.
 */
export function isByTimeAlone({
  strikes,
  computedAlone,
}: {
  readonly strikes: ReadonlyMap<string, string>;
  readonly computedAlone: number;
}): boolean {
  const others = new Map([...strikes].filter(([, kind]) => kind !== "deadline"));
  return others.size < strikes.size && !isStruckOut(others) && computedAlone < COMPUTED_ALONE_MIN;
}

export function isStruckOut(strikes: ReadonlyMap<string, string>): boolean {
  if (strikes.size >= STRIKES_OF_ALL_KINDS_MAX) return true;
  const counts = new Map<string, number>();
  for (const kind of strikes.values()) {
    const count = (counts.get(kind) ?? 0) + 1;
    if (count >= STRIKES_MAX) return true;
    counts.set(kind, count);
  }
  return false;
}
