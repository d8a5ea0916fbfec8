/**
 * Process checks for starting and adopting Postgres. On Linux they use /proc, so that a reused PID or a zombie is not
 * mistaken for a running Postgres. Elsewhere they only test whether the PID exists.
 */
import { execFile } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { tryOr } from "../try-or.ts";
import type { UserIds } from "./unprivileged-user.ts";

const isLinux = process.platform === "linux";
const listBytesMax = 16_000_000;

/** A process that cannot be confused with a later one of the same id. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks from boot to its start; undefined where there is no /proc. */
  readonly startTime: number | undefined;
}

export function identify(pid: number): ProcessIdentity {
  return { pid, startTime: readStatus(pid)?.startTime };
}

/** Whether this exact process exists and is not a zombie. Cheap enough to poll: one system call and one small read. */
export function isAlive({ pid, startTime }: ProcessIdentity): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM: it exists and belongs to somebody else.
    if ((error as NodeJS.ErrnoException).code !== "EPERM") return false;
  }
  if (!isLinux) return true;
  const status = readStatus(pid);
  return status !== undefined && !status.isZombie && (startTime === undefined || status.startTime === startTime);
}

/** Waits up to `timeoutMs` for the process to exit, and returns whether it did. */
export async function waitForEnd(identity: ProcessIdentity, timeoutMs: number): Promise<boolean> {
  const end = performance.now() + timeoutMs;
  while (isAlive(identity)) {
    if (performance.now() > end) return false;
    await pause(20);
  }
  return true;
}

/** Signals this exact process; does nothing if it has exited. */
export function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): void {
  if (!isAlive(identity)) return;
  try {
    process.kill(identity.pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/**
 * The live processes whose working directory is `directory`, even if it has been deleted. Every Postgres process runs
 * in its data folder.
 *
 * The lookup runs as the database user, because in a container even root may be unable to read another user's working
 * directory. Empty if there is no /proc.
 */
export async function processesWorkingIn(directory: string, ids: UserIds): Promise<ProcessIdentity[]> {
  if (!isLinux) return [];
  const pids = ids.uid === undefined ? workingInAsSelf(directory) : await workingInAs(ids, directory);
  return pids.map(identify).filter(isAlive);
}

function workingInAsSelf(directory: string): number[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name) && namesOf(directory).includes(workingDirectory(name) ?? ""))
    .map(Number);
}

function workingInAs(ids: UserIds, directory: string): Promise<number[]> {
  const command = "ls -l /proc/[0-9]*/cwd 2>/dev/null";
  return new Promise((resolve) => {
    // ls fails if any process is hidden or has exited, but its partial output is still valid.
    execFile("/bin/sh", ["-c", command], { ...ids, cwd: "/", maxBuffer: listBytesMax }, (_error, stdout) => {
      const ends = namesOf(directory).map((name) => ` -> ${name}`);
      const lines = stdout.split("\n").filter((line) => ends.some((end) => line.endsWith(end)));
      resolve(lines.map((line) => Number(/\/proc\/(\d+)\/cwd -> /.exec(line)?.[1])));
    });
  });
}

/** The folder's names in /proc, whether it exists or was deleted. */
function namesOf(directory: string): string[] {
  return [directory, `${directory} (deleted)`];
}

function workingDirectory(pid: string): string | undefined {
  return tryOr(() => readlinkSync(`/proc/${pid}/cwd`), undefined); // exited, a zombie, or not accessible
}

function readStatus(pid: number): { isZombie: boolean; startTime: number } | undefined {
  if (!isLinux) return undefined;
  try {
    // The name in parentheses may hold anything, so the fields are counted from the last parenthesis: state is the 3rd
    // field of proc(5), start time the 22nd.
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    return { isZombie: fields[0] === "Z" || fields[0] === "X", startTime: Number(fields[19]) };
  } catch {
    return undefined;
  }
}
