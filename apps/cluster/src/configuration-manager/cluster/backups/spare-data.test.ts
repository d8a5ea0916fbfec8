import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { recordOwnProcess } from "../../../adapters/supervisor/index.ts";
import { takeLock } from "../../../adapters/supervisor/process-lock.ts";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { SpareData, type SpareDataParts } from "./spare-data.ts";

const PLACED = ["state-replica-1", "state-master-1", "traffic-regulator-1"];
const KEPT = [
  ...PLACED.map((server) => `nodes/node-1/${server}/journal/1.segment`),
  "nodes/node-2/traffic-regulator-1/journal/1.segment",
  "nodes/node-1/configuration-manager-1/memory.json",
  "postgres/master-1/cluster/PG_VERSION",
  "postgres/manager/cluster/PG_VERSION",
  "nodes/node-1/state-replica-1.stamp",
];
const SPARE = [
  "nodes/node-1/state-replica-4/journal/1.segment",
  "nodes/node-1/state-replica-4/tls/certificate.pem",
  "nodes/node-1/state-master-4/journal/1.segment",
  "nodes/node-1/traffic-regulator-2/journal/1.segment",
  "postgres/master-4/cluster/PG_VERSION",
  "nodes/node-1/state-replica-4.stamp",
];

const scratch = useScratch();
const at = (name: string): string => join(scratch.path, name);
const existing = (): string[] => [...KEPT, ...SPARE].filter((name) => existsSync(at(name)));

function put(name: string, text = ""): void {
  mkdirSync(dirname(at(name)), { recursive: true });
  writeFileSync(at(name), text);
}

const sweep = (changes: Partial<SpareDataParts> = {}): Promise<void> =>
  new SpareData({
    data: scratch.path,
    nodeOf: (server) => (PLACED.includes(server) ? "node-1" : undefined),
    isSettled: async () => true,
    isBusy: () => false,
    log: { info: () => undefined },
    ...changes,
  }).sweep();

beforeEach(() => {
  for (const name of [...KEPT, ...SPARE, "nodes/node-1/membership.json", "nodes/README"]) put(name);
});

test("the journals and databases of removed servers are deleted, and nothing else", async () => {
  await sweep();
  expect(existing()).toEqual(KEPT);
  expect(["nodes/node-1/state-replica-4", "postgres/master-4"].filter((name) => existsSync(at(name)))).toEqual([]);
});

test("data behind a link and a relocated database are deleted too; the link stays", async () => {
  put("disk/journal/1.segment");
  symlinkSync(at("disk"), at("nodes/node-2/state-replica-5"));
  put("redoubt-postgres-1/cluster/PG_VERSION");
  put("postgres/master-5/location", at("redoubt-postgres-1"));
  await sweep();
  expect([readdirSync(at("nodes/node-2/state-replica-5")), existsSync(at("redoubt-postgres-1"))]).toEqual([[], false]);
});

test("nothing is deleted while the group is incomplete, or if a change begins during the check", async () => {
  await sweep({ isSettled: async () => false });
  let isBusy = false;
  const isSettled = async (): Promise<boolean> => {
    isBusy = true;
    return true;
  };
  await sweep({ isSettled, isBusy: () => isBusy });
  expect(existing()).toEqual([...KEPT, ...SPARE]);
});

test("a journal or a database stays while its process runs", async () => {
  takeLock(at("nodes/node-1/state-master-4/journal/writer.lock"));
  recordOwnProcess(at("run"), "postgres-master-4");
  await sweep();
  expect(existing()).toEqual([...KEPT, SPARE[2], SPARE[4]]);
});

test("the journal of a moved replica stays while it runs in a PID namespace", async () => {
  const record = recordOwnProcess(at("run"), "state-replica-1");
  put("nodes/node-2/state-replica-1/journal/writer.lock", JSON.stringify({ ...record, pid: 2 ** 30 }));
  await sweep();
  expect(existsSync(at("nodes/node-2/state-replica-1/journal/writer.lock"))).toBe(true);
});

test("a link and a pipe that a replica left in its journal neither move its files nor block the manager", async () => {
  mkdirSync(at("elsewhere"));
  symlinkSync(at("elsewhere"), at("nodes/node-1/state-replica-4/journal/removed"));
  execFileSync("mkfifo", [at("nodes/node-1/state-replica-4/journal/writer.lock")]);
  await sweep();
  expect([existing(), readdirSync(at("elsewhere"))]).toEqual([KEPT, []]);
});
