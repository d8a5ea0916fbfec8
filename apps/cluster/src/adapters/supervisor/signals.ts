/**
 * Kills, freezes and resumes processes, but only those that have a record.
 *
 * The process's identity is checked before every signal, so a reused PID is never hit. Each process leads its own group
 * (setsid). KILL, STOP and CONT go to the whole group, so that they include its workers. TERM goes to the process
 * alone, which shuts down in the right order.
 */
import { setTimeout as pause } from "node:timers/promises";
import { clearEnclosure, enclosedProcesses, killEnclosed } from "./enclosure.ts";
import { processFamily } from "./process-family.ts";
import { readProcessIdentity } from "./process-identity.ts";
import { isAlive, listProcessRecords, type ProcessRecord, removeProcessRecord } from "./process-record.ts";

const POLL_MS = 10;
/** A process in uninterruptible sleep (on a hung disk) may be slow to die; after this it is reported as surviving. */
const KILL_TIMEOUT_MS = 10_000;
export const DEFAULT_GRACE_MS = 5_000;

function deliver(pid: number, signal: NodeJS.Signals): boolean {
  try {
    process.kill(pid, signal);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return false;
    throw error;
  }
}

/** Signals the recorded process. Returns false if it is not alive. Throws EPERM without permission. */
export function signalProcess(record: ProcessRecord, signal: NodeJS.Signals): boolean {
  return isAlive(record) && deliver(record.pid, signal);
}

/** Sends a signal to the process and everything in its group; to it alone if it leads no group. */
export function signalGroup(record: ProcessRecord, signal: NodeJS.Signals): boolean {
  return isAlive(record) && (deliver(-record.pid, signal) || deliver(record.pid, signal));
}

/** SIGKILL to the process, its group and its enclosure. */
export function kill(record: ProcessRecord): boolean {
  const isKilled = signalGroup(record, "SIGKILL");
  killEnclosed(record);
  return isKilled;
}

/** SIGSTOP to the process and its group. */
export function freeze(record: ProcessRecord): boolean {
  return signalGroup(record, "SIGSTOP");
}

/**
 * SIGSTOP to the process and all its descendants, including those that left its group. Rescans to catch processes
 * started meanwhile. Only the kernel, or someone allowed to signal them, can resume them.
 */
export function freezeFamily(record: ProcessRecord): void {
  freeze(record);
  const frozen = new Set([record.pid]);
  for (let found = true; found && isAlive(record);) {
    const others = [...processFamily(record.pid), ...enclosedProcesses(record)].filter((pid) => !frozen.has(pid));
    found = others.length > 0;
    for (const pid of others) {
      frozen.add(pid);
      deliver(pid, "SIGSTOP");
    }
  }
}

/** SIGKILL to the process and all its descendants. */
export function killFamily(record: ProcessRecord): void {
  if (!isAlive(record)) return;
  const others = processFamily(record.pid).slice(1);
  kill(record);
  for (const pid of others) deliver(pid, "SIGKILL");
}

/** SIGCONT to the process and its group. */
export function thaw(record: ProcessRecord): boolean {
  return signalGroup(record, "SIGCONT");
}

/**
 * Kills what remains in the group of a process that has just exited, such as its workers. A group id is not reused
 * while the group has members. Does nothing if the pid has been reused.
 */
export function sweepGroup(record: ProcessRecord): void {
  if (readProcessIdentity(record.pid) !== undefined) return;
  try {
    process.kill(-record.pid, "SIGKILL");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ESRCH" && code !== "EPERM") throw error;
  }
}

/** Resolves true when the process is gone, false after the time limit. */
export async function waitForEnd(record: ProcessRecord, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (isAlive(record)) {
    if (performance.now() >= deadline) return false;
    await pause(POLL_MS);
  }
  return true;
}

/**
 * Stops a process with SIGTERM (plus SIGCONT, in case it is frozen) and, after `graceMs`, SIGKILL; then kills the rest
 * of its group. Resolves true once it has exited, or false if it survives.
 */
export async function stop(record: ProcessRecord, { graceMs = DEFAULT_GRACE_MS } = {}): Promise<boolean> {
  if (!signalProcess(record, "SIGTERM")) {
    killEnclosed(record);
    return true;
  }
  thaw(record);
  const hasExited = await waitForEnd(record, graceMs);
  if (!hasExited) kill(record);
  const isGone = hasExited || (await waitForEnd(record, KILL_TIMEOUT_MS));
  if (isGone) sweepGroup(record);
  killEnclosed(record);
  return isGone;
}

/** What endLeftovers did. */
export interface EndedLeftovers {
  readonly ended: readonly ProcessRecord[];
  /** Processes that survived SIGKILL. */
  readonly surviving: readonly ProcessRecord[];
}

/**
 * Concurrently stops all live recorded processes of a folder except the caller, and removes the records of dead ones.
 * Unrecorded processes are never touched.
 */
export async function endLeftovers(
  runDirectory: string,
  { graceMs = DEFAULT_GRACE_MS }: { readonly graceMs?: number } = {},
): Promise<EndedLeftovers> {
  const records = listProcessRecords(runDirectory).filter(({ pid }) => pid !== process.pid);
  const alive = records.filter(isAlive);
  const results = await Promise.all(alive.map((record) => stop(record, { graceMs })));
  const surviving = alive.filter((_, index) => results[index] === false);
  for (const record of records.filter((each) => !surviving.includes(each))) {
    clearEnclosure(record);
    removeProcessRecord(runDirectory, record);
  }
  return { ended: alive.filter((_, index) => results[index] === true), surviving };
}
