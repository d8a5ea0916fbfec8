import type { ServerComponent } from "@redoubt/protocol";
import type { ServerHealthMessage } from "@redoubt/shared";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { Degrees, type DegreesParts } from "../replication/degrees/degrees.ts";
import { toMastersStatus } from "../replication/masters/masters.ts";
import type { MemoryFile } from "../storage/memory.ts";
import { Registry } from "./registry.ts";
import { TestJobs } from "../testing/test-jobs.test-support.ts";

const WANTED = { "state-master": 3, "state-replica": 3, "traffic-regulator": 2, "configuration-manager": 2 };
const placement = Object.entries(WANTED).flatMap(([component, count]) =>
  Array.from({ length: count }, (_, index) => ({
    server: `${component}-${index + 1}`,
    component: component as ServerComponent,
    node: "node-1",
  })),
);
type Change = Partial<Pick<ServerHealthMessage, "role" | "incarnation" | "counters">>;

let registry: Registry;
let degrees: Degrees;
let slot: number;

/** Every server reports once a second, while the masters decide `perSecond` slots. */
function run(seconds: number, changes: (slot: number) => Record<string, Change> = () => ({}), perSecond = 500): void {
  for (let second = 0; second < seconds; second++) {
    vi.advanceTimersByTime(1_000);
    slot += perSecond;
    const changed = changes(slot);
    for (const { server, component } of placement) {
      const counters: Partial<Record<ServerComponent, object>> = {
        "state-master": { decidedThrough: slot, appliedSlot: slot, backlog: 0, databaseUp: 1, votes: 1 },
        "state-replica": { appliedThrough: slot },
        "traffic-regulator": { "lag.traffic-regulator-2": 3 },
      };
      const role = component === "state-replica" ? "member" : server.endsWith("-1") ? "primary" : "backup";
      const report = { server, role, incarnation: "1", ready: true, violations: [], ...changed[server] };
      const all = { ...counters[component], ...changed[server]?.counters };
      registry.takeHealth({ kind: "serverHealth", pid: 1, processes: [], ...report, counters: all });
    }
  }
}

const unready = () => registry.servers.flatMap(({ server, unready }) => (unready ? `${server}: ${unready}` : []));
const tolerated = (component: string): number => degrees.statusOf(component as ServerComponent).faultsToleratedNow;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance", "Date"] });
  const cluster = { profile: "optimized", nodes: [{ name: "node-1", address: "127.0.0.1", port: 1 }] } as ClusterFile;
  const memory = { value: { nodes: {}, servers: {}, placement, discarded: [] }, changed: () => undefined };
  registry = new Registry(cluster, memory as unknown as MemoryFile);
  registry.expect(placement);
  degrees = new Degrees({
    jobs: new TestJobs(),
    cluster,
    registry,
    membership: { wanted: WANTED },
  } as unknown as DegreesParts);
  slot = 100_000;
  run(2);
});

afterEach(() => {
  registry.close();
  vi.useRealTimers();
});

test("a master that is filling its database counts, until the copy stalls", () => {
  const filling = (appliedSlot: number, isTemporary = 0) => ({
    "state-master-2": { counters: { rebuilding: 1, fillsDatabase: 1, backlog: 9_000, appliedSlot, isTemporary } },
  });
  run(90, () => filling(0, 1));
  expect([unready(), registry.server("state-master-2")?.progress]).toEqual([[], undefined]);
  run(90, (at) => filling(at - 100_000));
  expect([unready(), tolerated("state-master")]).toEqual([[], 1]);
  expect(registry.server("state-master-2")?.progress).toMatchObject({ task: "database", isAdvancing: true });
  const reached = slot - 100_000;
  run(90, () => filling(reached));
  expect(unready()).toEqual(["state-master-2: the copy of its database has stalled"]);
});

test.each<[string, Change, string]>([
  ["state-master-2", { incarnation: "2", counters: { databaseUp: 0 } }, "its database is not open yet"],
  ["state-master-1", { counters: { databaseAnswers: 0 } }, "its database does not answer"],
  ["state-master-2", { role: "learner", counters: { votes: 0 } }, "it is copying data"],
  ["state-master-2", { counters: { votes: 0 } }, "it is copying data"],
  ["state-master-2", { incarnation: "2", counters: { decidedThrough: 1_500 } }, "it is 100000 slots behind"],
  ["state-master-2", { incarnation: "2", counters: { backlog: 9_000 } }, "its database is 9000 slots behind"],
  ["state-replica-2", { role: "learner" }, "it is copying data"],
  ["state-replica-2", { incarnation: "2", counters: { appliedThrough: 1_500 } }, "it is 100000 slots behind"],
  ["configuration-manager-2", { counters: { canClaimLease: 0 } }, "it cannot read the manager's state"],
])("%s with %j is up, and does not count until it is ready", (server, change, cause) => {
  const component = server.slice(0, -2);
  run(1, () => ({ [server]: change }));
  expect(unready()).toEqual([expect.stringContaining(`${server}: ${cause}`)]);
  expect([registry.server(server)?.state, tolerated(component)]).toEqual(["up", 0]);
  run(1, () => ({ [server]: { incarnation: change.incarnation ?? "1" } }));
  expect([unready(), tolerated(component)]).toEqual([[], 1]);
});

test.each<[string, string, (slot: number) => Record<string, number>, string]>([
  ["state-replica-2", "stays far behind", (at) => ({ appliedThrough: at - 2_000 }), "it is 2000 slots behind"],
  ["state-replica-2", "stops", () => ({ appliedThrough: 101_000 }), "slots behind the masters' leader"],
  ["state-master-3", "stores no rows", () => ({ appliedSlot: 101_000, backlog: 5 }), "its database is 5 slots behind"],
  ["traffic-regulator-2", "lags", () => ({ "lag.traffic-regulator-2": 9_000 }), "it does not keep up"],
])("%s counts for a moment when it %s, and then no longer", (server, _what, counters, cause) => {
  const reporter = server.replace("regulator-2", "regulator-1");
  const changes = (at: number) => ({ [reporter]: { counters: counters(at) } });
  run(12, changes, 1);
  expect(unready()).toEqual([]);
  run(6, changes, 1);
  expect(unready()).toEqual([expect.stringMatching(`^${server}: .*${cause}`)]);
  run(2);
  expect(unready()).toEqual([]);
});

test("servers that trail under load, with bursts, stay ready", () => {
  for (let second = 0; second < 100; second++) {
    const lag = second % 10 === 0 ? 900 : 20_000;
    run(1, (at) => ({
      "state-replica-2": { counters: { appliedThrough: at - lag } },
      "state-master-2": { counters: { decidedThrough: at - lag, appliedSlot: at - 2 * lag, backlog: lag } },
      "traffic-regulator-1": { counters: { "lag.traffic-regulator-2": lag } },
    }));
    expect(unready()).toEqual([]);
  }
});

test("a replica counts only while the masters have it as a member", () => {
  const members = ["state-replica-1", "state-replica-2", "state-replica-3"];
  for (const group of [{ members: members.slice(0, 2) }, { lostMembers: ["state-replica-3"] }]) {
    registry.takeGroups([{ epoch: 2, members, joining: [], ...group }]);
    expect(unready()).toEqual(["state-replica-3: the masters do not count it as a member"]);
    expect([tolerated("state-replica"), tolerated("acceptance-test-server")]).toEqual([0, 0]);
  }
  registry.takeGroups([
    { epoch: 3, members, joining: [] },
    { epoch: 0, members: [], joining: [] },
  ]);
  expect(unready()).toEqual([]);
});

test("a master that is not ready uses up a fault", () => {
  run(1, () => ({ "state-master-2": { counters: { databaseUp: 0 } } }));
  expect(toMastersStatus(registry.of("state-master"), [])).toMatchObject({ live: 3, faultsToleratedNow: 0 });
});

test.each([
  [{}, 0],
  [{ databaseAnswers: 0 }, 1],
  [{ decidedThrough: 1_500 }, 1],
])("a restarted master with %j makes %i unready", (counters, count) => {
  run(1, () => ({ "state-master-2": { incarnation: "2.a", counters } }));
  expect(unready()).toHaveLength(count);
});
