/**
 * Ensures that only one command at a time starts or stops a data folder's cluster. A start takes DATA/run/launch.lock
 * before writing anything else there, and holds it until the cluster is ready or has been stopped again.
 */
import { setTimeout as pause } from "node:timers/promises";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { shellWord } from "@redoubt/shared";
import { isSameProcess } from "../adapters/supervisor/index.ts";
import { type LockAttempt, type LockHolder, lockHolder, takeLock } from "../adapters/supervisor/process-lock.ts";
import { RefusedError, UsageError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";

type Purpose = "up" | "down" | "backup" | "restore";
/** What the lock holder is doing, in the present and the past tense. */
const DOING: Readonly<Record<Purpose, readonly [string, string]>> = {
  up: ["starts", "was starting"],
  down: ["stops", "is stopping"],
  backup: ["saves", "is saving"],
  restore: ["restores", "is restoring"],
};

const POLL_MS = 100;
/** Longer than any stop, since each process is killed after its grace period. */
const STOP_LIMIT_MS = 180_000;
/** A start that has not ended this long after its interruption is killed. The stop cleans up in its place. */
const INTERRUPT_LIMIT_MS = 30_000;

/** Creates the folder if needed. Returns the function that releases the lock. */
export async function lockFolder(data: string, command: Purpose, print: (line: string) => void): Promise<() => void> {
  const { run } = dataLayout(data);
  try {
    mkdirSync(run, { recursive: true });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ENOTDIR" && code !== "EEXIST") throw error;
    throw new UsageError(`--data: a folder expected, but ${data} or one of its parents is a file`);
  }
  const limit = performance.now() + STOP_LIMIT_MS;
  let reported: number | undefined;
  let killAt = Number.POSITIVE_INFINITY;
  for (;;) {
    const attempt = attemptLock(join(run, "launch.lock"), command);
    if (attempt.taken) return attempt.release;
    const { holder } = attempt;
    const isStart = holder.purpose === "up";
    const [does, isDoing] = DOING[(holder.purpose ?? "down") as Purpose] ?? DOING.down;
    if (command !== "down" && isStart)
      throw new RefusedError(
        `a cluster is being started on ${data} by another command (pid ${holder.pid}); stop it with: redoubt down --data ${shellWord(data)}`,
      );
    if (performance.now() > limit)
      throw new RefusedError(
        `process ${holder.pid}, which ${does} the cluster, has not exited within ${STOP_LIMIT_MS / 1000} s`,
      );
    if (reported !== holder.pid) {
      reported = holder.pid;
      print(`waiting for process ${holder.pid}, which ${isDoing} the cluster`);
      if (isStart) signal(holder, "SIGTERM");
      killAt = isStart ? performance.now() + INTERRUPT_LIMIT_MS : Number.POSITIVE_INFINITY;
    } else if (performance.now() > killAt) {
      killAt = Number.POSITIVE_INFINITY;
      print(`killing process ${holder.pid}, which has not exited within ${INTERRUPT_LIMIT_MS / 1000} s`);
      signal(holder, "SIGKILL");
    }
    await pause(POLL_MS);
  }
}

/** A stop must work on a full or read-only disk, so it then proceeds without the lock. No start can take the lock there either. */
function attemptLock(path: string, command: Purpose): LockAttempt {
  try {
    return takeLock(path, command);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (command !== "down" || !["ENOSPC", "EDQUOT", "EROFS"].includes(code ?? "")) throw error;
    const holder = lockHolder(path);
    return holder === undefined ? { taken: true, release: () => undefined } : { taken: false, holder };
  }
}

/** On SIGTERM, the holder stops what it has started and then releases the lock. */
function signal(holder: LockHolder, name: "SIGTERM" | "SIGKILL"): void {
  try {
    if (isSameProcess(holder)) process.kill(holder.pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return;
    throw new RefusedError(
      `process ${holder.pid}, which is starting the cluster, belongs to another user; stop it as that user`,
    );
  }
}
