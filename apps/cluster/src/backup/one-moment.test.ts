import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { isStopped } from "../adapters/supervisor/process-identity.ts";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { recordProcess } from "../runtime/record-process.ts";
import { atOneMoment } from "./one-moment.ts";

const scratch = useScratch();
let children: ChildProcess[];

/** Writes to a file as fast as it can. */
async function start(name: string): Promise<number> {
  const script = `i=0; while :; do i=$((i+1)); echo "$i" > "$0"; [ "$i" = 5 ] && echo; done`;
  const child = spawn("/bin/sh", ["-c", script, join(scratch.path, "count")], { stdio: ["ignore", "pipe", "inherit"] });
  children.push(child);
  await once(child.stdout as NodeJS.ReadableStream, "data");
  recordProcess(scratch.path, name, child.pid as number);
  return child.pid as number;
}

beforeEach(() => {
  writeFileSync(join(scratch.path, "count"), "");
  children = [];
});
afterEach(async () => {
  for (const child of children) {
    child.kill("SIGKILL");
    await once(child, "exit");
  }
});

test("servers with durable state are paused during the work, others are not, and all resume", async () => {
  const replica = await start("state-replica-1");
  const database = await start("postgres-master-1");
  const stillMs = await atOneMoment(scratch.path, async () => {
    expect([isStopped(replica), isStopped(database)]).toEqual([true, false]);
  });
  expect(stillMs).toBeGreaterThan(0);
  expect(isStopped(replica)).toBe(false);
});

test("the servers resume when the work fails", async () => {
  const master = await start("state-master-2");
  const failing = atOneMoment(scratch.path, async () => {
    expect(isStopped(master)).toBe(true);
    throw new Error("no room");
  });
  await expect(failing).rejects.toThrow("no room");
  expect(isStopped(master)).toBe(false);
});

test("a server that was frozen before stays frozen", async () => {
  const replica = await start("state-replica-1");
  process.kill(replica, "SIGSTOP");
  await expect.poll(() => isStopped(replica)).toBe(true);
  await atOneMoment(scratch.path, async () => undefined);
  expect(isStopped(replica)).toBe(true);
});
