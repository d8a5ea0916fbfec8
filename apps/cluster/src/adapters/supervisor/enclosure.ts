/**
 * Finds and removes everything that a separated server has left: all processes of its user id or PID namespace, even
 * those that left its session, and its files in the folders that every user can write to.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { tryOr } from "../try-or.ts";
import { processFamily } from "./process-family.ts";
import { currentBootId, isSameProcess, type ProcessIdentity } from "./process-identity.ts";

/** User and group ids of servers. They lie above the ranges that useradd, systemd and SSSD assign by default. */
export const SERVER_IDS = { first: 2_010_000_000, count: 130_000_000 } as const;

export const isServerId = (id: number | undefined): id is number =>
  id !== undefined && Number.isInteger(id) && id >= SERVER_IDS.first && id < SERVER_IDS.first + SERVER_IDS.count;

export interface Enclosure {
  /** No other process has this user id. */
  readonly userId?: number;
  /** It can write to /tmp and the like. */
  readonly sharesFolders?: boolean;
  /** The first process of its PID namespace. When that one exits, the kernel kills all others. */
  readonly init?: ProcessIdentity;
}

type Enclosed = ProcessIdentity & { readonly enclosure?: Enclosure };

const SHARED_FOLDERS = ["/tmp", "/var/tmp", "/dev/shm", "/dev/mqueue", "/run/lock", "/var/crash"];
const KILL_TRIES = 5;
const KILL_TIMEOUT_MS = 1_000;
const REMOVAL_TIMEOUT_MS = 5_000;

export function processesOfUser(userId: number): number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && ownerOf(pid) === userId);
}

function ownerOf(pid: number): number | undefined {
  return tryOr(() => statSync(`/proc/${pid}`).uid, undefined);
}

/** Empty for a process without an enclosure. */
export function enclosedProcesses({ enclosure, bootId }: Enclosed): number[] {
  if (enclosure?.init) return isSameProcess(enclosure.init) ? processFamily(enclosure.init.pid) : [];
  return isServerId(enclosure?.userId) && bootId === currentBootId() ? processesOfUser(enclosure.userId) : [];
}

export function killEnclosed(record: Enclosed): void {
  for (const pid of enclosedProcesses(record)) {
    try {
      process.kill(pid, "SIGKILL");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

/** Call after the server has exited. Returns false if a process or a file may have survived. */
export function clearEnclosure(record: Enclosed): boolean {
  killEnclosed(record);
  const { userId, sharesFolders } = record.enclosure ?? {};
  if (!isServerId(userId)) return true;
  let isKilled = record.bootId !== currentBootId();
  for (let tries = 0; tries < KILL_TRIES && !isKilled; tries++) {
    isKilled = killAsUser(userId);
    if (!isKilled) killEnclosed(record);
  }
  return (!sharesFolders || removeFilesOf(userId)) && isKilled;
}

/**
 * A process that keeps forking can evade a scan of /proc, but not kill(-1), which the kernel performs atomically. Sent
 * with the server's user id, it reaches only that user's processes. Returns false if one of them stopped the sender first.
 */
function killAsUser(userId: number): boolean {
  const { status } = spawnSync("/bin/sh", ["-c", "kill -9 -1"], {
    uid: userId,
    gid: userId,
    cwd: "/",
    env: {},
    stdio: "ignore",
    timeout: KILL_TIMEOUT_MS,
    killSignal: "SIGKILL",
  });
  return status !== null;
}

/** Unlike a walk by path, find and rm are safe against a folder that is swapped for a link meanwhile. */
function removeFilesOf(userId: number): boolean {
  const owned = ["-uid", String(userId), "-prune", "-execdir", "rm", "-rf", "--one-file-system", "--", "{}", "+"];
  const closed = ["-type", "d", "!", "-perm", "-0002", "-prune"];
  const folders = SHARED_FOLDERS.filter((folder) => existsSync(folder));
  const { status } = spawnSync("find", ["-H", ...folders, "-xdev", "-ignore_readdir_race", ...owned, "-o", ...closed], {
    cwd: "/",
    env: { PATH: "/usr/bin:/bin" },
    stdio: "ignore",
    timeout: REMOVAL_TIMEOUT_MS,
  });
  return status === 0;
}
