/**
 * A consistent snapshot of a running cluster: every process with durable state is paused with SIGSTOP while the files are captured.
 * The snapshot equals what a power cut at that moment would have left (ADR 0025).
 */
import { spawn } from "node:child_process";
import { isAlive, listProcessRecords, type ProcessRecord, signalProcess } from "../adapters/supervisor/index.ts";
import { isStopped } from "../adapters/supervisor/process-identity.ts";
import { RefusedError } from "../runtime/command-errors.ts";

/** Agents are paused too, because they would restart a server that has exited. */
const KEEPERS = /^(node-\d+|(state-replica|state-master|traffic-regulator|configuration-manager)-\d+)$/;
/** Far below the time after which a silent server is suspected. */
const MOMENT_MS_MAX = 2_000;
/** The servers resume after this time even if this process is killed. */
const GUARD_SECONDS = 4;
const TRIES_MAX = 5;

/** The running processes with durable state. If there are none, the cluster is stopped. */
export const keepers = (run: string): ProcessRecord[] =>
  listProcessRecords(run).filter((record) => KEEPERS.test(record.name) && isAlive(record));

/** Starts a detached process that resumes the servers if this one does not. */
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
 * Does the work while the servers are paused. Retries if that took too long, or if a server was started meanwhile.
 * @returns the length of the pause in milliseconds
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
    `no snapshot was taken in ${TRIES_MAX} attempts: the machine is overloaded or servers keep restarting. Try again later, or stop the cluster first`,
  );
}

const sameProcesses = (now: readonly ProcessRecord[], before: readonly ProcessRecord[]): boolean =>
  now.length === before.length && now.every(({ pid }) => before.some((record) => record.pid === pid));
