import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { readProcessIdentity } from "../adapters/supervisor/index.ts";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { lockFolder } from "./folder-lock.ts";

let scratch: TemporaryDirectory;
const lock = (): string => join(scratch.path, "run", "launch.lock");
const ignore = (): void => undefined;

/** Another process that holds the lock until it is signalled, and then releases it. */
async function holder(purpose: string): Promise<{ pid: number; ended: Promise<unknown> }> {
  const child = spawn("/bin/sh", ["-c", `trap 'rm "$0"; exit' TERM; echo; while :; do sleep 0.05; done`, lock()]);
  await once(child.stdout, "data");
  const pid = child.pid as number;
  mkdirSync(join(scratch.path, "run"), { recursive: true });
  writeFileSync(lock(), JSON.stringify({ ...readProcessIdentity(pid), purpose }));
  return { pid, ended: once(child, "exit") };
}

beforeEach(() => {
  scratch = temporaryDirectory();
});
afterEach(() => scratch.remove());

test("a second start is refused while the first is under way, and names it", async () => {
  const first = await holder("up");
  await expect(lockFolder(scratch.path, "up", ignore)).rejects.toThrow(`by another command (pid ${first.pid})`);
  expect(existsSync(lock())).toBe(true);
  process.kill(first.pid);
  await first.ended;
});

test("a stop interrupts a start in progress, and waits until it has cleaned up", async () => {
  const first = await holder("up");
  const unlock = await lockFolder(scratch.path, "down", ignore);
  await first.ended;
  unlock();
  expect(existsSync(lock())).toBe(false);
});

test("a start waits for the stop before it, and does not interrupt it", async () => {
  const stopping = await holder("down");
  const said: string[] = [];
  const locked = lockFolder(scratch.path, "up", (line) => {
    said.push(line);
    process.kill(stopping.pid);
  });
  (await locked)();
  expect(said).toEqual([`waiting for process ${stopping.pid}, which is stopping the cluster`]);
});

test("the lock of a killed command blocks nobody", async () => {
  const first = await holder("up");
  process.kill(first.pid, "SIGKILL");
  await first.ended;
  (await lockFolder(scratch.path, "up", ignore))();
});

test("on a full disk a stop proceeds, a start is refused, and neither leaves a file", async ({ skip }) => {
  skip(!existsSync("/dev/full"), "needs /dev/full");
  const run = join(scratch.path, "run");
  mkdirSync(run);
  const failNextWrite = (): void => symlinkSync("/dev/full", `${lock()}.${process.pid}`);
  failNextWrite();
  (await lockFolder(scratch.path, "down", ignore))();
  failNextWrite();
  await expect(lockFolder(scratch.path, "up", ignore)).rejects.toThrow("ENOSPC");
  expect(readdirSync(run)).toEqual([]);
});
