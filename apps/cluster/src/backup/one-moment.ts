/**
 * One moment of a running cluster: every process that keeps something durable is stopped by a signal, for as long as it takes to
 * hold fast what is on the disk, and then goes on. What is held is what a power cut at that moment would have left (ADR 0025).
 */
import { spawn } from "node:child_process";
import { isAlive, listProcessRecords, type ProcessRecord, signalProcess } from "../adapters/supervisor/index.ts";
import { isStopped } from "../adapters/supervisor/process-identity.ts";
import { RefusedError } from "../runtime/command-errors.ts";

/** Agents too: they would start a server that has ended. */
const KEEPERS = /^(node-\d+|(state-replica|state-master|traffic-regulator|configuration-manager)-\d+)$/;
/** Far below the time after which a silent server is suspected. */
const MOMENT_MS_MAX = 2_000;
/** Whatever becomes of this process, the cluster goes on after this. */
const GUARD_SECONDS = 4;
const TRIES_MAX = 5;

/** The living processes that keep something durable: without any, the cluster is stopped. */
export const keepers = (run: string): ProcessRecord[] =>
  listProcessRecords(run).filter((record) => KEEPERS.test(record.name) && isAlive(record));

/** A process of its own, out of reach of the terminal, that thaws them if we do not. */
function guard(records: readonly ProcessRecord[]): () => void {
  const pids = records.map(({ pid }) => String(pid));
  const script = `sleep ${GUARD_SECONDS}; for pid in "$@"; do kill -CONT "$pid"; done`;
  const child = spawn("/bin/sh", ["-c", script, "guard", ...pids], { detached: true, stdio: "ignore" });
  child.once("error", () => undefined);
  if (child.pid === undefined) throw new RefusedError("/bin/sh cannot be started");
  return () => void child.kill("SIGKILL");
}

async function stopped(records: readonly ProcessRecord[], until: number): Promise<boolean> {
  while (!records.every((record) => isStopped(record.pid) || !isAlive(record))) {
    if (performance.now() > until) return false;
    await new Promise((resume) => setImmediate(resume));
  }
  return true;
}

/**
 * Does the work while nothing durable changes; tries again when the machine was too slow, or a server was just being started.
 * @returns for how many milliseconds the servers stood still
 */
export async function atOneMoment(run: string, work: () => Promise<void>): Promise<number> {
  for (let tries = 1; tries <= TRIES_MAX; tries++) {
    const records = keepers(run);
    const release = guard(records);
    const startedAt = performance.now();
    const until = startedAt + MOMENT_MS_MAX;
    try {
      for (const record of records) signalProcess(record, "SIGSTOP");
      const isSame = (await stopped(records, until)) && sameProcesses(keepers(run), records);
      if (isSame) await work();
      if (isSame && performance.now() < until) return performance.now() - startedAt;
    } finally {
      for (const record of records) signalProcess(record, "SIGCONT");
      release();
    }
    await new Promise((resume) => setTimeout(resume, MOMENT_MS_MAX));
  }
  throw new RefusedError(
    `the disk is too busy, or servers keep being started: nothing was still for long enough in ${TRIES_MAX} tries. Try again later, or stop the cluster first`,
  );
}

const sameProcesses = (now: readonly ProcessRecord[], before: readonly ProcessRecord[]): boolean =>
  now.length === before.length && now.every(({ pid }) => before.some((record) => record.pid === pid));
