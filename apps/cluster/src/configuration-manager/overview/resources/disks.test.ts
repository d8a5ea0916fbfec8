import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { canMount, MountNamespace, NO_MOUNTS } from "../../../../../../tooling/test/mount-namespace.ts";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import type { ServerView } from "../../membership/views.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { Disks } from "./disks.ts";

let folder: string;
let mounts: MountNamespace | undefined;
/** A tmpfs that holds the journal of state-replica-2 alone. */
let small: string;
let servers: ServerView[];
let disks: Disks;

beforeEach(async ({ skip }) => {
  skip(!canMount, NO_MOUNTS);
  folder = testFolder();
  mkdirSync(join(folder, "small"));
  mounts = await MountNamespace.open();
  mounts.mount("-t", "tmpfs", "-o", "size=1g,nr_inodes=100", "tmpfs", join(folder, "small"));
  small = mounts.outside(join(folder, "small"));
  const data = join(folder, "data");
  const journalOf = (server: string) => dataLayout(data).journal("node-1", server);
  mkdirSync(journalOf("state-replica-1"), { recursive: true });
  mkdirSync(dirname(journalOf("state-replica-2")));
  symlinkSync(small, journalOf("state-replica-2"));
  servers = [1, 2].map(
    (n) => ({ server: `state-replica-${n}`, component: "state-replica", node: "node-1" }) as ServerView,
  );
  disks = new Disks({ data, registry: { servers } });
});
afterEach(() => mounts?.close());

const remount = (options: string) => mounts?.mount("-o", `remount,${options}`, join(folder, "small"));
const addFiles = (from: number, to: number) => {
  for (let number = from; number < to; number++) writeFileSync(join(small, String(number)), "");
};
function fill(): void {
  remount("size=2m");
  expect(() => writeFileSync(join(small, "filler"), Buffer.alloc(3 * 1024 * 1024))).toThrow("ENOSPC");
}
async function check() {
  await disks.check();
  return disks.status.find((disk) => disk.servers.includes("state-replica-2"));
}

test("each file system is listed once, with the journals it holds", async () => {
  expect(await check()).toMatchObject({ state: "ok", sizeBytes: 2 ** 30, servers: ["state-replica-2"] });
  expect(disks.status).toHaveLength(2);
});

test("a disk that runs out of space is a warning first, and then stops only its own servers", async () => {
  remount("size=100m");
  expect(await check()).toMatchObject({ state: "low" });
  expect(servers[1]?.diskFault).toBeUndefined();
  fill();
  expect(await check()).toMatchObject({ state: "unwritable", fault: "is full", freeBytes: 0 });
  expect(servers.map(({ diskFault }) => diskFault)).toEqual([undefined, expect.stringMatching(/is full$/)]);
  expect(disks.findings).toContainEqual(expect.objectContaining({ kind: "disk-unwritable", severity: "critical" }));
  remount("size=1g");
  expect(await check()).toMatchObject({ state: "ok" });
  expect(servers[1]?.diskFault).toBeUndefined();
});

test("so does one that runs out of inodes", async () => {
  addFiles(0, 95);
  expect(await check()).toMatchObject({ state: "low" });
  expect(() => addFiles(95, 101)).toThrow("ENOSPC");
  expect(await check()).toMatchObject({ state: "unwritable", fault: "has no free inodes" });
});

test("a read-only file system is unwritable although it has space", async () => {
  remount("ro");
  expect(await check()).toMatchObject({ state: "unwritable", fault: "is read-only", freeBytes: 2 ** 30 });
});

test("the manager's memory survives a full disk, and is written once there is space", async () => {
  fill();
  const memory = new MemoryFile(small);
  memory.value.membershipVersion = 7;
  memory.write();
  expect(new MemoryFile(small).existed).toBe(false);
  remount("size=1g");
  await expect.poll(() => new MemoryFile(small).value.membershipVersion, { timeout: 5_000 }).toBe(7);
});
