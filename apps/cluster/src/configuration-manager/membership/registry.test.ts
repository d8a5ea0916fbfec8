import type { HealthReportMessage, ServerHealthMessage, ServerReport } from "@redoubt/shared";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { MemoryFile } from "../storage/memory.ts";
import { HealthGate } from "./health-gate.ts";
import { parseServerHealth } from "./health-schema.ts";
import { Registry } from "./registry.ts";

const cluster = {
  nodes: [{ name: "node-1", address: "127.0.1.1", port: 1 }],
} as unknown as ClusterFile;
const placed = [{ server: "execution-server-1", component: "execution-server" as const, node: "node-1" }];

const scratch = useScratch();
let memory: MemoryFile;
let registry: Registry;
let reported: string[];

beforeEach(() => {
  memory = new MemoryFile(scratch.path);
  reported = [];
  registry = newRegistry();
});
afterEach(() => {
  registry.close();
  memory.write();
});

function newRegistry(): Registry {
  const created = new Registry(cluster, memory);
  created.listen({
    onEnded: ({ server }, { incarnation, cause }) => reported.push(`${server} ${incarnation} ended: ${cause}`),
    onServerState: ({ server, state }, from) => reported.push(`${server} ${from} → ${state}`),
    onNodeState: ({ name, state }, from) => reported.push(`${name} ${from} → ${state}`),
    onNewProcess: (name) => reported.push(`new process of ${name}`),
    onAttempts: ({ server }, attempts) => reported.push(`${attempts.length} attempts in ${server}`),
    onViolations: (reporter) => reported.push(`violations seen by ${reporter}`),
    onCondition: (name, condition) => reported.push(`condition of ${name}: ${condition ?? "well"}`),
  });
  created.expect(placed);
  return created;
}

const server = (change: Partial<ServerReport> = {}): ServerReport => ({
  server: "execution-server-1",
  component: "execution-server",
  incarnation: "1.a",
  state: "running",
  pid: 7,
  serial: "AA",
  evidenceKeyPem: "key",
  since: Date.now(),
  ...change,
});
const report = (...servers: ServerReport[]): HealthReportMessage => ({
  kind: "healthReport",
  startedAt: 1,
  sequence: 1,
  version: "",
  node: "node-1",
  pid: 5,
  at: Date.now(),
  membershipVersion: 3,
  servers,
  processes: [],
  host: { load: 1, memoryFreeBytes: 1, memoryTotalBytes: 2 },
});
const health = (change: Partial<ServerHealthMessage> = {}): ServerHealthMessage => ({
  kind: "serverHealth",
  server: "execution-server-1",
  incarnation: "1.a",
  pid: 7,
  ready: true,
  role: "executor",
  counters: {},
  processes: [],
  violations: [],
  ...change,
});

test("a node that is refused for its protocol revision says so, until its agent reports", async () => {
  registry.takeReport("node-1", report());
  registry.noteOtherRevision("node-1");
  await waitUntil(() => registry.node("node-1")?.cause.includes("another protocol revision") === true, "the cause");
  registry.takeReport("node-1", report());
  expect(registry.node("node-1")).toMatchObject({ state: "up", isOfOtherRevision: false });
});

describe("the registry", () => {
  test("reports once that a server's disk is full, and once that it has recovered", () => {
    registry.takeReport("node-1", report(server()));
    registry.takeHealth(health());
    for (const condition of ["disk-full", "disk-full", undefined, undefined] as const)
      registry.takeHealth(health({ condition }));
    const conditions = reported.filter((line) => line.startsWith("condition"));
    expect(conditions).toEqual(["condition of execution-server-1: disk-full", "condition of execution-server-1: well"]);
  });

  test("reports each state change once, from start through crash to replacement", () => {
    registry.takeReport("node-1", report(server({ state: "starting", pid: null })));
    registry.takeReport("node-1", report(server()));
    registry.takeHealth(health());
    registry.takeHealth(health());
    const lastExit = { incarnation: "1.a", at: 1, cause: "signal SIGKILL" };
    registry.takeReport("node-1", report(server({ state: "exited", pid: null, serial: "", lastExit })));
    registry.takeReport("node-1", report(server({ incarnation: "1.b", serial: "BB", lastExit })));
    registry.takeHealth(health({ incarnation: "1.b" }));
    expect(reported).toEqual([
      "new process of node-1",
      "node-1 unknown → up",
      "execution-server-1 unknown → starting",
      "new process of execution-server-1",
      "execution-server-1 starting → up",
      "execution-server-1 1.a ended: signal SIGKILL",
      "execution-server-1 up → down",
      "execution-server-1 down → starting",
      "new process of execution-server-1",
      "execution-server-1 starting → up",
    ]);
    expect(registry.live("execution-server")).toBe(1);
  });

  test("reports nothing when a restarted manager finds everything unchanged", () => {
    registry.takeReport("node-1", report(server()));
    registry.takeHealth(health());
    registry.close();
    reported = [];
    registry = newRegistry();
    registry.takeReport("node-1", report(server()));
    registry.takeHealth(health());
    expect(reported).toEqual(["new process of node-1", "new process of execution-server-1"]);
  });

  test("does not consider a server up because its earlier process was up before this manager started", () => {
    registry.takeReport("node-1", report(server()));
    registry.takeHealth(health());
    registry.close();
    reported = [];
    registry = newRegistry();
    registry.takeReport("node-1", report(server({ incarnation: "1.b" })));
    expect(registry.server("execution-server-1")?.state).toBe("starting");
    registry.takeHealth(health({ incarnation: "1.b" }));
    expect(registry.server("execution-server-1")?.state).toBe("up");
  });

  test("ignores an agent's reports about another node or its servers", () => {
    registry.expect([{ ...placed[0], node: "node-2" } as (typeof placed)[number]]);
    registry.takeReport("node-1", report(server()));
    expect(registry.server("execution-server-1")?.report).toBeUndefined();
    registry.takeReport("node-9", report(server()));
    expect(registry.node("node-1")?.pid).toBe(5);
  });

  test("marks a discarded process as discarded, but not its successor", () => {
    registry.takeReport("node-1", report(server()));
    registry.takeHealth(health());
    memory.value.discarded.push("execution-server-1 1.a");
    registry.noteDiscarded("execution-server-1");
    expect(registry.server("execution-server-1")?.state).toBe("discarded");
    registry.takeReport("node-1", report(server({ incarnation: "1.b" })));
    registry.takeHealth(health({ incarnation: "1.b" }));
    expect(registry.server("execution-server-1")?.state).toBe("up");
  });

  test("marks a silent node as suspect, then as down, but waits longer for one that is joining", async () => {
    registry.expectNodes([{ name: "joining", address: "127.0.1.2" }, ...cluster.nodes]);
    registry.takeReport("node-1", report());
    reported = [];
    await waitUntil(() => reported.includes("node-1 suspect → down"), "the node to be down");
    expect(reported).toEqual(["node-1 up → suspect", "node-1 suspect → down"]);
    expect(registry.node("joining")?.state).toBe("unknown");
  });
});

describe("a health report of a server", () => {
  test("is dropped beyond the rate limit", () => {
    const gate = new HealthGate();
    const passed = Array.from({ length: 1_000 }, (_, index) => gate.mayPass("execution-server-1", index / 2));
    expect(passed.filter(Boolean)).toHaveLength(10);
    expect(gate.mayPass("execution-server-2", 500)).toBe(true);
    expect(gate.mayPass("execution-server-1", 1_600)).toBe(true);
  });

  test("is accepted only about its sender and within limits", () => {
    expect(parseServerHealth(health(), "execution-server-2")).toBeUndefined();
    expect(parseServerHealth({ ...health(), pid: "7" }, "execution-server-1")).toBeUndefined();
    const counters = Object.fromEntries(Array.from({ length: 201 }, (_, index) => [`c${index}`, 1]));
    expect(parseServerHealth(health({ counters }), "execution-server-1")).toBeUndefined();
    // A replica's disk report is trusted; an execution server's is not.
    expect(parseServerHealth(health({ condition: "disk-full" }), "execution-server-1")?.condition).toBeUndefined();
    const replica = { ...health({ condition: "disk-full" }), server: "state-replica-1" };
    expect(parseServerHealth(replica, "state-replica-1")).toMatchObject({ condition: "disk-full" });
  });

  test("from an execution server may list only its own workers and accuse nobody", () => {
    const processes = [
      { name: "execution-server-1/worker-1", pid: 8 },
      { name: "postgres-manager", pid: 1 },
    ];
    const violations = [{ at: 1, peer: "state-replica-1", reason: "lies" }];
    expect(parseServerHealth(health({ processes, violations }), "execution-server-1")).toMatchObject({
      processes: [{ name: "execution-server-1/worker-1", pid: 8 }],
      violations: [],
    });
  });
});
