import { beforeEach, describe, expect, test } from "vitest";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { type ClusterFile, readClusterFile, writeClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import type { SettingValues } from "../../../runtime/configuration/setting-changes.ts";
import type { PlacedServer } from "../../membership/orders.ts";
import type { Wait } from "../../membership/waits.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { ClusterSettings, restoreSettings } from "./cluster-settings.ts";
import { Rollout, type RolloutParts } from "./rollout.ts";
import { supersededFlags } from "./superseded.ts";
import { CLUSTER_SETTINGS, currentValue } from "./table.ts";
import { withValues } from "./values.ts";

const scratch = useScratch();
const first = (): ClusterFile => ({
  format: 1,
  dataFormat: 2,
  name: "test",
  profile: "optimized",
  portBase: 20_000,
  slotsPerNode: 9,
  strictPaper: false,
  development: false,
  drills: true,
  application: "a",
  createdAt: 1,
  startedAt: 1,
  nodes: [{ name: "node-1", address: "127.0.0.1", port: 20_009 }],
  degrees: {
    "traffic-regulator": 2,
    "execution-server": 1,
    "acceptance-test-server": 1,
    "state-replica": 1,
    "state-master": 1,
    "configuration-manager": 1,
  },
  settings: {},
});

const EXAMPLES: SettingValues = {
  "client-address": ["0.0.0.0"],
  "tls-cert": ["/tls/a.crt"],
  "tls-key": ["/tls/a.key"],
  "trust-proxy": ["10.0.0.0/8", "192.0.2.1"],
  "public-url": ["https://bank.example"],
  "user-issuer": ["https://id.example=bank"],
  "admin-address": ["0.0.0.0"],
  "admin-name": ["admin.example"],
  "admin-tls-cert": ["/tls/b.crt"],
  "admin-tls-key": ["/tls/b.key"],
  "open-metrics": ["true"],
  drills: ["true"],
  erasureDelayMs: ["600000"],
  rejuvenationMs: ["600000"],
  metadataRetentionMs: ["0"],
  replicaMemoryMiB: ["512"],
  masterMemoryMiB: ["48"],
  executionMemoryMiB: ["64"],
  leakCheckMemoryMiB: ["64"],
};

test("every setting can be set, read back and restored to its default", () => {
  const valuesOf = (cluster: ClusterFile) =>
    Object.fromEntries(CLUSTER_SETTINGS.map((setting) => [setting.name, currentValue(setting, cluster)]));
  const changed = withValues(first(), EXAMPLES);
  expect(valuesOf(changed)).toEqual(EXAMPLES);
  for (const none of [[], ["none"]]) {
    const restored = withValues(changed, Object.fromEntries(CLUSTER_SETTINGS.map(({ name }) => [name, none])));
    expect(valuesOf(restored)).toEqual(valuesOf(first()));
  }
});

test.each<[SettingValues, string, string]>([
  [{ colour: ["red"] }, "colour", "one of client-address"],
  [{ "trust-proxy": ["10.0.0.0/33"] }, "trust-proxy", "10.0.0.0/33"],
  [{ "admin-address": ["here"] }, "admin-address", "an address"],
  [{ "admin-address": ["0.0.0.0", "::"] }, "admin-address", "one value"],
  [{ "admin-name": ["admin.example"] }, "admin-address", "expected too"],
  [{ "tls-cert": ["/a.crt"] }, "tls-key", "given together"],
  [{ "open-metrics": ["yes"] }, "open-metrics", "true or false"],
  [{ erasureDelayMs: ["5"] }, "erasureDelayMs", "at least 10s"],
  [{ rejuvenationMs: ["5"] }, "rejuvenationMs", "at least 10m"],
  [{ replicaMemoryMiB: ["4"] }, "replicaMemoryMiB", "from 8 to 2048"],
  [{ metadataRetentionMs: ["soon"] }, "metadataRetentionMs", "a whole number"],
])("%j is refused with field and cause", (values, field, cause) => {
  const refusal = { code: "invalid", field, message: expect.stringContaining(cause) };
  expect(() => withValues(first(), values)).toThrow(expect.objectContaining(refusal));
});

test("a flag that is repeated at every start does not undo a later change, but a new one applies", () => {
  const cluster = withValues(first(), { "trust-proxy": ["10.0.0.2"] });
  const changes = { "trust-proxy": { values: ["10.0.0.2"], by: "ada", at: 100 } };
  const givenAt = (at: number) => supersededFlags(cluster, changes, { "trust-proxy": ["10.0.0.1"] }, () => at);
  expect(givenAt(50)).toEqual({ names: ["trust-proxy"], warnings: [expect.stringContaining("ada has set it")] });
  expect(givenAt(150)).toEqual({ names: [], warnings: [] });
});

describe("a change", () => {
  let data: string;
  let stored: string | undefined;
  beforeEach(() => {
    data = scratch.path;
    stored = undefined;
    writeClusterFile(data, first());
  });

  const writer = {
    save(text: string): void {
      stored = text;
    },
    saved: async () => undefined,
  };
  function manager(cluster = first(), check = async (): Promise<void> => undefined) {
    const memory = new MemoryFile(data, { epoch: 1, stored, writer });
    restoreSettings(data, cluster, memory);
    const keepSettingsDuring = (change: () => void): PlacedServer[] => {
      change();
      return [];
    };
    const membership = { keepSettingsDuring, resume: () => undefined };
    return new ClusterSettings({ data, cluster, memory, membership, check, pending: () => [], onChanged() {} });
  }

  test("reaches a manager whose host has an outdated cluster.json", async () => {
    const summary = await manager().change({ "trust-proxy": ["10.0.0.1"] }, "ada");
    expect(summary).toBe("Change trust-proxy from none to 10.0.0.1");
    writeClusterFile(data, first());
    const changed = { name: "trust-proxy", values: ["10.0.0.1"], changedBy: "ada" };
    expect(manager().show().settings).toContainEqual(expect.objectContaining(changed));
    expect(readClusterFile(data)?.door?.trustedProxies).toEqual(["10.0.0.1"]);
  });

  test("that a host cannot use changes nothing", async () => {
    const cluster = first();
    const settings = manager(cluster, () => Promise.reject(new Error("no such address")));
    await expect(settings.change(EXAMPLES, "ada")).rejects.toThrow("no such address");
    expect([cluster, readClusterFile(data), stored]).toEqual([first(), first(), undefined]);
  });

  test("of what the Helm chart sets is refused", async () => {
    const settings = manager({ ...first(), kubernetes: {} as never });
    await expect(settings.change({ "trust-proxy": ["10.0.0.1"] }, "ada")).rejects.toThrow("clients.trustedProxies");
  });
});

function rolloutOf(names: string[]) {
  const placed = new Map<string, object>(names.map((server) => [server, { server, incarnation: "1", settings: {} }]));
  const views = new Map<string, object>(names.map((name, index) => [name, up(index ? "backup" : "primary")]));
  const [replaced, causes, obstacles] = [[] as string[], new Map<string, string>(), [] as Wait[]];
  const jobs = new TestJobs();
  const rollout = new Rollout({
    memory: { value: { settings: { awaited: names } }, changed: () => undefined },
    membership: {
      find: (server: string) => placed.get(server),
      replace(server: string) {
        replaced.push(server);
        placed.set(server, { server, incarnation: "2" });
        causes.set(server, "is starting");
      },
    },
    registry: { server: (name: string) => views.get(name), node: () => ({ state: "up" }) },
    gate: { causeOf: (server: string) => causes.get(server), obstacleTo: () => obstacles[0] },
    jobs,
    restartProblem: async () => undefined,
  } as unknown as RolloutParts);
  rollout.jobs.open();
  const step = (): Promise<string[]> => jobs.step().then(() => rollout.pending.map(({ state }) => state));
  return { rollout, jobs, views, replaced, causes, obstacles, step };
}

const up = (role: string) => ({ state: "up", health: { role } });

test("servers restart one at a time, the primary last, and not after one that cannot start", async () => {
  const [primary, standby] = ["traffic-regulator-1", "traffic-regulator-2"];
  const { rollout, views, replaced, causes, step } = rolloutOf([primary, standby]);
  await step();
  views.set(standby, { state: "down", report: { lastExit: { incarnation: "2.a", cause: "exit code 1" } } });
  expect(await step()).toEqual(["waiting", "blocked"]);
  views.set(primary, { state: "down" });
  expect(await step()).toEqual(["waiting", "blocked"]);
  expect([rollout.isRestarting, rollout.isAdvancing]).toEqual([true, false]);
  views.set(primary, up("primary")).set(standby, up("backup"));
  expect([await step(), replaced]).toEqual([["waiting", "waiting"], [standby]]);
  causes.clear();
  expect(await step()).toEqual(["waiting"]);
  causes.clear();
  expect([await step(), replaced]).toEqual([[], [standby, primary]]);
});

test("a server that is needed keeps its process, and the rollout is blocked only by a failure", async () => {
  const { jobs, replaced, obstacles, step } = rolloutOf(["state-replica-1"]);
  obstacles[0] = { state: "working", detail: "state-replica-2 is starting" };
  expect(await step()).toEqual(["waiting"]);
  obstacles[0] = { state: "blocked", detail: "state-replica-2 has crashed", subject: "state-replica-2" };
  expect([await step(), replaced]).toEqual([["blocked"], []]);
  expect(jobs.actions[0]?.wait).toEqual({ ...obstacles[0], detail: "state-replica-1: state-replica-2 has crashed" });
});
