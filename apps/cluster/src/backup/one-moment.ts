/**
 * A consistent snapshot of a cluster that runs on one machine: every process with durable state is paused while the files are captured.
 * The snapshot equals what a power cut at that moment would have left (ADR 0025).
 */
import { setTimeout } from "node:timers/promises";
import { isAlive, listProcessRecords, type ProcessRecord } from "../adapters/supervisor/index.ts";
import { PAUSE_ATTEMPTS_MAX, PAUSE_MS_MAX, Pause } from "../archive/pause.ts";
import { RefusedError } from "../runtime/command-errors.ts";

/** Agents are paused too, because they would restart a server that has exited. */
const KEEPERS = /^(node-\d+|(state-replica|state-master|traffic-regulator|configuration-manager)-\d+)$/;

/** The running processes with durable state. If there are none, the cluster is stopped. */
export const keepers = (run: string): ProcessRecord[] =>
  listProcessRecords(run).filter((record) => KEEPERS.test(record.name) && isAlive(record));

/**
 * Does the work while the servers are paused. Retries if that took too long, or if a server was started meanwhile.
 * @returns the length of the pause in milliseconds
 */
export async function atOneMoment(run: string, work: () => Promise<void>): Promise<number> {
  for (let attempt = 1; attempt <= PAUSE_ATTEMPTS_MAX; attempt++) {
    const pause = new Pause(() => keepers(run));
    try {
      if (await pause.reached()) {
        await work();
        if (pause.isIntact) return pause.elapsedMs;
      }
    } finally {
      pause.end();
    }
    await setTimeout(PAUSE_MS_MAX);
  }
  throw new RefusedError(
    `no snapshot was taken in ${PAUSE_ATTEMPTS_MAX} attempts: the machine is overloaded or servers keep restarting. Try again later, or stop the cluster first`,
  );
}
