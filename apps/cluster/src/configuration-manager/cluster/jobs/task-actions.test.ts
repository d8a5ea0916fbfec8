import { planDegreeChange } from "@redoubt/protocol";
import { describeTask, type HealthReportMessage, ProgressWatch, type ServerReport, tasksOf } from "@redoubt/shared";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { withCopyEstimate } from "../../replication/degrees/copy-estimate.ts";
import { Registry } from "../../membership/registry.ts";
import { working } from "../../membership/waits.ts";
import type { MemoryFile } from "../../storage/memory.ts";
import { LongActions, type RunningAction } from "./long-actions.ts";
import { withTasks } from "./task-actions.ts";

const MIB = 2 ** 20;
const THIRD = "state-replica-3";
const MEMBER = { historyBytes: 900 * MIB, storedBytes: 900 * MIB, snapshotBytes: 100 * MIB, storeBytes: 500 * MIB };
const component = "state-replica" as const;
const nodes = [1, 2, 3, 4, 5].map((number) => ({ name: `node-${number}`, address: "127.0.0.1", port: 1, slots: 4 }));
const placement = [1, 2, 3].map((number) => ({ server: `${component}-${number}`, component, node: `node-${number}` }));
const cluster = { nodes } as unknown as ClusterFile;

interface Reported extends Pick<ServerReport, "replay"> {
  readonly role?: string;
  readonly counters?: Record<string, number>;
}

let registry: Registry;
let actions: LongActions;
let running: RunningAction[];

/** Two replicas are in sync, and the third reports this. */
function run(seconds: number, third: (second: number) => Reported, others: Record<string, number> = MEMBER): void {
  for (let second = 1; second <= seconds; second++) {
    vi.advanceTimersByTime(1_000);
    for (const { server, node } of placement) {
      const { replay, role = "member", counters = others } = server === THIRD ? third(second) : {};
      const process = { server, incarnation: "1", pid: 1 };
      registry.takeReport(node, {
        node,
        servers: [{ ...process, state: "running", replay }],
      } as unknown as HealthReportMessage);
      if (!replay)
        registry.takeHealth({
          kind: "serverHealth",
          ...process,
          ready: true,
          role,
          counters,
          processes: [],
          violations: [],
        });
    }
    actions.poll(performance.now());
  }
}

const replayed = (mib: number): Reported => ({ replay: { doneBytes: mib * MIB, totalBytes: 1_000 * MIB } });
const copied = (mib: number, checked = 0): Reported => ({
  role: "learner",
  counters: { historyBytes: mib * MIB, scrubDoneBytes: checked * MIB },
});
const lines = () => tasksOf(actions.list()).map(describeTask);
const incidents = () => actions.findings.map(({ title }) => title);

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance", "Date"] });
  const memory = { value: { nodes: {}, servers: {}, placement, discarded: [] }, changed: () => undefined };
  registry = new Registry(cluster, memory as unknown as MemoryFile);
  registry.expect(placement);
  running = [];
  actions = new LongActions({ running: () => withTasks(running, registry.servers), nodeOf: () => undefined });
});

afterEach(() => {
  registry.close();
  vi.useRealTimers();
});

test("a server is starting for as long as its replay advances, and opens an incident if it stalls", () => {
  run(900, replayed);
  expect([registry.server(THIRD)?.state, incidents()]).toEqual(["starting", []]);
  expect(lines()).toEqual([
    expect.stringMatching(/replaying its journal: 900.0 MiB of 1000.0 MiB, about 1 m (3[89]|4.) s left$/),
  ]);
  run(700, () => replayed(900));
  expect(registry.server(THIRD)?.state).toBe("down");
  expect(incidents()).toEqual([`The start of ${THIRD} has made no progress for 10 minutes`]);
  run(1, () => ({}));
  expect([registry.server(THIRD)?.state, actions.list()]).toEqual(["up", []]);
});

test("a degree change shows the copy and its check, and is stuck if the check only repeats", () => {
  running = [{ kind: "degree-change", name: component, title: "Scaling", wait: working("copying") }];
  run(800, copied);
  expect(lines()).toEqual([expect.stringMatching(/copying data: 800.0 MiB of 1000.0 MiB, about 7 m .* left$/)]);
  run(900, (second) => copied(1_000, second));
  expect(lines()).toEqual([expect.stringContaining("checking its copy: 900.0 MiB of 1000.0 MiB")]);
  expect([actions.list().length, incidents()]).toEqual([1, []]);
  run(700, (second) => copied(1_000, (4 * second) % 900));
  expect(incidents()).toEqual(["Scaling has made no progress for 10 minutes"]);
});

test("a copy that starts over from a snapshot counts only the snapshot", () => {
  running = [{ kind: "degree-change", name: component, title: "Scaling", wait: working("copying") }];
  run(300, copied);
  const fetching = (second: number): Reported => ({
    role: "learner",
    counters: { historyBytes: 300 * MIB, transferBytes: (300 + second) * MIB, snapshotFetchedBytes: second * MIB },
  });
  run(100, fetching, { ...MEMBER, horizonSlot: 7 });
  expect(lines()).toEqual([expect.stringMatching(/copying data: 100.0 MiB of 1000.0 MiB, about .* left$/)]);
  run(850, (second) => fetching(100 + second), { ...MEMBER, horizonSlot: 7 });
  expect(lines()).toEqual([expect.stringMatching(/copying data: 950.0 MiB of 1000.0 MiB, about .* left$/)]);
});

test("the first few bytes give no time left", () => {
  run(5, (second) => copied(second / 1_024));
  expect(lines()).toEqual([`${THIRD} is copying data: 5.0 KiB of 1000.0 MiB`]);
});

test("a snapshot is shown as a move of the horizon", () => {
  run(10, (second) => ({ counters: { snapshotDoneBytes: second * MIB, snapshotTotalBytes: 30 * MIB } }));
  expect(actions.list()).toMatchObject([{ kind: "horizon", progress: [{ done: 10 * MIB, leftMs: 20_000 }] }]);
});

test.each([
  ["of a later mark makes progress", 8, []],
  ["of the same mark is stuck", 7, ["The move of the horizon has made no progress for 10 minutes"]],
])("a second snapshot %s", (_, secondSlot, expected) => {
  const writing = (snapshotSlot: number) => (second: number) => ({
    counters: { snapshotSlot, snapshotDoneBytes: second * MIB, snapshotTotalBytes: 900 * MIB },
  });
  run(899, writing(7));
  run(800, writing(secondSlot));
  expect(incidents()).toEqual(expected);
});

test.each([
  ["advances", true, (poll: number) => poll],
  ["stalls", false, () => 7],
  ["keeps starting over", false, (poll: number) => poll % 2],
])("a command's timeout starts again while a replay %s: %s", async (_, expected, mibAt) => {
  const watch = new ProgressWatch(
    async () => ({ actions: actions.list() }),
    () => undefined,
  );
  let isExtended: boolean | undefined;
  for (let poll = 0; poll < 16; poll++) {
    run(3, () => replayed(mibAt(poll)));
    isExtended = await watch.poll(performance.now());
  }
  expect(isExtended).toBe(expected);
});

describe("the plan for five replicas", () => {
  function planWith(freeMib: number, counters: Record<string, number> = MEMBER, localNodes = nodes, others = MEMBER) {
    run(1, () => ({ counters }), others);
    for (const node of registry.nodes) node.disk = { usedBytes: 0, freeBytes: freeMib * MIB };
    const question = {
      component,
      target: 5,
      nodes,
      wanted: { [component]: 3 },
      placement,
      live: 3,
      down: [],
      collocated: true,
    };
    return withCopyEstimate(
      { cluster: { nodes: localNodes } as unknown as ClusterFile, registry },
      component,
      planDegreeChange(question),
    );
  }

  test("is refused if a disk cannot hold all the new servers that share it", () => {
    expect(planWith(3_200)).toMatchObject({
      blockers: [],
      bytesToCopy: 2_000 * MIB,
      disks: [{ neededBytes: 3_000 * MIB }],
    });
    expect(planWith(3_100).blockers[0]?.sentence).toContain("The disk of node-4, node-5 is too small");
    expect(planWith(3_100, MEMBER, []).blockers).toEqual([]);
  });

  test("is not refused because one replica overstates its size", () => {
    expect(planWith(3_200, { storedBytes: 2 ** 50 }).blockers).toEqual([]);
  });

  test("uses the rate of a measured transfer", () => {
    expect(planWith(3_200, { ...MEMBER, transferBytes: 100 * MIB, transferMs: 1_000 }).copyMs).toBe(10_000);
  });

  test("follows the objects instead of the history if the members can write a snapshot", () => {
    const counters = { ...MEMBER, objects: 420_000, lacksHistoryThrough: 0 };
    expect(planWith(9_000, counters, nodes, counters).copyMs).toBe(35_000);
    const measured = { ...counters, joinedObjects: 100_000, joinedInMs: 2_000 };
    expect(planWith(9_000, measured, nodes, counters).copyMs).toBe(8_400);
  });
});
