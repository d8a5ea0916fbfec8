/** The memory of a running cluster's processes. */
import { readFileSync } from "node:fs";
import { evaluateCollected, type Inspected } from "../../../tooling/test/inspector/inspector.mjs";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { pause } from "../../harness/wait.ts";

export type Megabytes = Record<string, number>;

const MIB = 1024 * 1024;
/** Work in progress, such as a backup, can raise a sample but never lower it. */
const SAMPLES = 3;
const LEAK_STEPS = 100;
const RETAINED_BYTES = "process.memoryUsage().heapUsed + process.memoryUsage().external";

/** What each main thread keeps after a full collection. Unlike the resident size, this does not depend on when garbage is collected. */
export async function retainedBy(cluster: LocalCluster, processes: Inspected[], gapMs: number): Promise<Megabytes> {
  const least: Megabytes = {};
  for (let sample = 0; sample < SAMPLES; sample++) {
    if (sample > 0) await pause(gapMs);
    for (const each of processes) {
      const bytes = await evaluateCollected(cluster.data, each, RETAINED_BYTES);
      least[each.name] = Math.min(least[each.name] ?? Number.POSITIVE_INFINITY, Number((bytes / MIB).toFixed(1)));
    }
  }
  return least;
}

/** The process keeps this much more for good, in equal steps. */
export async function plantLeak(cluster: LocalCluster, into: Inspected, megabytes: number, ms: number): Promise<void> {
  const numbers = Math.ceil((megabytes * MIB) / LEAK_STEPS / Float64Array.BYTES_PER_ELEMENT);
  const grow = `(globalThis.leaked ??= []).push(Array(${numbers}).fill(0.5))`;
  const plant = `for (let step = 1; step <= ${LEAK_STEPS}; step++) setTimeout(() => ${grow}, step * ${ms / LEAK_STEPS})`;
  await evaluateCollected(cluster.data, into, `${plant}; process.pid`);
}

/** Raises each component's entry to the anonymous memory of its largest server. Restarts and spare servers would distort a sum. */
export async function recordPeaks(cluster: LocalCluster, peaks: Megabytes): Promise<void> {
  for (const { component, pid } of await cluster.servers()) {
    const kilobytes = pid && /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    peaks[component] = Math.max(peaks[component] ?? 0, Math.round(Number(kilobytes ?? 0) / 1_024));
  }
}
