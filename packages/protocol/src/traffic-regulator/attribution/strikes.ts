/**
 * Decides when a request is malformed rather than its servers faulty (ADR 0004): it has failed in the same way on three
 * distinct processes. Kinds are counted separately, so that a killed process or a lost message cannot add up with two
 * lying servers. Five strikes of any kind also suffice, so that a request cannot keep failing in new ways.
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
