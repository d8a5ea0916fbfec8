import { mkdirSync, promises } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { tryWrite } from "../../../adapters/disk/file-systems.ts";
import { replaceFileCall } from "../../../adapters/testing/file-faults.test-support.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import type { ServerView } from "../../membership/views.ts";
import { Disks } from "./disks.ts";

test.for(["stat", "statfs"] as const)(
  "a disk that hangs in %s is unwritable until it responds, and gets one call",
  async (call) => {
    const scratch = testFolder();
    mkdirSync(dataLayout(scratch).journal("node-1", "state-replica-1"), { recursive: true });
    const server = { server: "state-replica-1", component: "state-replica", node: "node-1" } as ServerView;
    const disks = new Disks({ data: scratch, registry: { servers: [server] } });
    await disks.check();
    const [before] = disks.status;
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const real: (path: string) => Promise<unknown> = promises[call];
    const waiting: (() => void)[] = [];
    const restore = replaceFileCall(call, async (path) => {
      await new Promise<void>((resume) => waiting.push(resume));
      return real(path);
    });
    const checked = disks.check();
    while (waiting.length === 0) await new Promise(setImmediate);
    vi.advanceTimersByTime(20_000);
    await checked;
    await disks.check();
    expect(disks.status).toEqual([{ ...before, state: "unwritable", fault: "does not respond" }]);
    expect(server.diskFault).toBe(`the disk at ${before?.path} does not respond`);
    expect(waiting).toHaveLength(1);
    vi.useRealTimers();
    restore();
    waiting.pop()?.();
    await expect.poll(() => disks.check().then(() => disks.status[0]?.fault)).toBeNull();
  },
);

test("a database folder that cannot be read does not stop the check", async () => {
  const scratch = testFolder();
  mkdirSync(join(dataLayout(scratch).postgres("auth"), "location"), { recursive: true });
  const disks = new Disks({ data: scratch, registry: { servers: [] } });
  await disks.check();
  expect(disks.status).toHaveLength(1);
});

test.each(["ESTALE", "ENOTCONN"])("%s from a dead mount counts as a fault of the disk", (code) => {
  const write = (): void => {
    throw Object.assign(new Error(code), { code });
  };
  expect(tryWrite(write)).toBe(false);
});
