/** Extends startup timeouts on a busy machine, and reports what the start is waiting for. */
import { readFileSync } from "node:fs";
import { loadavg } from "node:os";
import { tryOr } from "../adapters/try-or.ts";

/** Even on a permanently overloaded machine the timeout expires, after ten times as long. */
const CPU_SHARE_MIN = 0.1;
export const PROGRESS_PERIOD_MS = 30_000;
/** CPU pressure: the percentage of time in which processes waited for a CPU. */
const BUSY = 60;

/**
 * Slow is not failed: of a time in which processes had to wait for a processor, only what they did not wait counts.
 * @param pressure percentage of the time in which somebody waited
 */
export const timeoutUsed = (passedMs: number, pressure: number): number =>
  passedMs * Math.max(CPU_SHARE_MIN, 1 - pressure / 100);

/** CPU pressure over the last ten seconds; 0 if the system does not report it. */
export function processorPressure(): number {
  return tryOr(() => Number(/^some avg10=([\d.]+)/.exec(readFileSync("/proc/pressure/cpu", "utf8"))?.[1] ?? 0), 0);
}

/** A progress message for a slow start; `sinceMs` is a `performance.now()` value. */
export function stillAt(what: string, sinceMs: number, pressure = processorPressure()): string {
  const busy = pressure > BUSY ? `; this machine is busy with other work (load ${loadavg()[0]?.toFixed(0)})` : "";
  return `still ${what} (${Math.round((performance.now() - sinceMs) / 1000)} s)${busy}`;
}

/** Reports progress every 30 seconds while the work runs. */
export async function whileReporting<Value>(
  what: string,
  print: (line: string) => void,
  work: () => Promise<Value>,
): Promise<Value> {
  const startedAt = performance.now();
  const timer = setInterval(() => print(stillAt(what, startedAt)), PROGRESS_PERIOD_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}
