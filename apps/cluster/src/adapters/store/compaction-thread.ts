/**
 * Reads make LevelDB merge each flushed write buffer into most of the store, and it has no setting against that. So its one
 * background thread yields the CPU to requests. Only Linux has priorities for threads.
 */
import { readdirSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { isMainThread } from "node:worker_threads";
import { tryOr } from "../try-or.ts";

let isDone = process.platform !== "linux" || !isMainThread;

const threads = (): string[] => tryOr(() => readdirSync("/proc/self/task"), []);

/** The thread has no name, and is recognised as the only one that appears with the process's first compaction. */
export async function openWithLowPriority(open: () => Promise<void>, compact: () => Promise<void>): Promise<void> {
  if (isDone) return await open();
  const before = new Set(threads());
  const added = (): string[] => threads().filter((thread) => !before.has(thread));
  await open();
  isDone = true;
  if (added().length === 0) await compact();
  const [thread, other] = added();
  // Not the lowest, because writes wait if this thread falls far behind.
  if (thread && !other) tryOr(() => setPriority(Number(thread), constants.priority.PRIORITY_BELOW_NORMAL), undefined);
}
