import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { canMount, MountNamespace, NO_MOUNTS } from "../../../../tooling/test/mount-namespace.ts";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import { readProcessIdentity } from "../adapters/supervisor/index.ts";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { recordProcess } from "../runtime/record-process.ts";
import { buildFile } from "./build.ts";
import { lockFolder } from "./folder-lock.ts";
import { stopCluster } from "./start.ts";

const scratch = useScratch();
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

test("a stop kills a start that ignores the interruption", async () => {
  const first = await holder("up");
  process.kill(first.pid, "SIGSTOP");
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const locked = lockFolder(scratch.path, "down", ignore);
  vi.advanceTimersByTime(31_000);
  (await locked)();
  expect(await first.ended).toEqual([null, "SIGKILL"]);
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

test.for(["no free inodes", "read-only"])(
  "a cluster is stopped on a file system that is broken: %s",
  async (fault, { skip }) => {
    skip(!canMount, NO_MOUNTS);
    const mounts = await MountNamespace.open();
    onTestFinished(() => mounts.close());
    mounts.mount("-t", "tmpfs", "-o", "size=1m,nr_inodes=20", "tmpfs", scratch.path);
    const data = mounts.outside(scratch.path);
    const { run, ending } = dataLayout(data);
    const agent = spawn("/bin/cat");
    onTestFinished(() => void agent.kill());
    const exited = once(agent, "exit");
    recordProcess(run, "node-1", agent.pid as number);
    writeFileSync(buildFile(data), "");
    if (fault === "read-only") mounts.mount("-o", "remount,ro", scratch.path);
    for (let number = 0; tryWrite(() => writeFileSync(join(data, String(number)), "")); number++);
    const unlock = await lockFolder(data, "down", ignore);
    expect(await stopCluster(data)).toBe(1);
    unlock();
    expect(await exited).toEqual([null, "SIGTERM"]);
    expect(existsSync(ending)).toBe(fault !== "read-only");
  },
);

test("a cluster on a test's private mount is stopped when its namespace closes", async ({ skip }) => {
  skip(!canMount, NO_MOUNTS);
  const mounts = await MountNamespace.open();
  onTestFinished(() => mounts.close());
  mounts.mount("-t", "tmpfs", "-o", "size=1m", "tmpfs", scratch.path);
  const agent = spawn("/bin/cat");
  onTestFinished(() => void agent.kill("SIGKILL"));
  const exited = once(agent, "exit");
  recordProcess(dataLayout(mounts.outside(scratch.path)).run, "node-1", agent.pid as number);
  expect(readdirSync(scratch.path)).toEqual([]);
  mounts.stopAtEnd(scratch.path);
  await mounts.close();
  expect(await exited).toEqual([null, "SIGTERM"]);
});
