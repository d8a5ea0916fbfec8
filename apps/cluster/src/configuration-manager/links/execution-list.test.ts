import type { ServerReport } from "@redoubt/shared";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { loadedBy } from "../application/versions/loading.ts";
import { Registry } from "../membership/registry.ts";
import { MemoryFile } from "../storage/memory.ts";
import { ExecutionList } from "./execution-list.ts";

const ALL = [1, 2, 3];
const NODES = ALL.map((n) => ({ name: `node-${n}`, address: `127.0.1.${n}`, port: 1 }));
const BOOTED = ["e-1 a", "e-2 a", "e-3 a"];

const scratch = useScratch();
let memory: MemoryFile;
let registry: Registry;
let list: ExecutionList;
let down: string[];

function startManager(): void {
  registry?.close();
  memory = new MemoryFile(scratch.path);
  registry = new Registry({ nodes: NODES } as unknown as ClusterFile, memory);
  registry.expect(ALL.map((n) => ({ server: `e-${n}`, component: "execution-server", node: `node-${n}` })));
  list = new ExecutionList(registry, memory);
  down = [];
  const ignore = (): void => undefined;
  registry.listen({
    onServerState: ({ server, state }) => void (state === "down" && down.push(server)),
    onNodeState: ({ name, state }) => void (state === "down" && down.push(name)),
    onEnded: ignore,
    onNewProcess: ignore,
    onAttempts: ignore,
    onViolations: ignore,
    onCondition: ignore,
  });
}

function agentReports(n: number, change: Partial<ServerReport> = {}): void {
  const process = { incarnation: "a", state: "running", pid: 7, serial: "", evidenceKeyPem: "key", since: 0 } as const;
  registry.takeReport(`node-${n}`, {
    kind: "healthReport",
    startedAt: 1,
    sequence: 1,
    version: "",
    node: `node-${n}`,
    pid: 5,
    at: 0,
    membershipVersion: 1,
    processes: [],
    servers: [{ server: `e-${n}`, component: "execution-server", ...process, ...change }],
    host: { load: 1, memoryFreeBytes: 1, memoryTotalBytes: 2 },
  });
}

const serverReports = (n: number, incarnation = "a"): void =>
  registry.takeHealth({
    kind: "serverHealth",
    server: `e-${n}`,
    incarnation,
    pid: 7,
    ready: true,
    role: "executor",
    counters: {},
    processes: [],
    violations: [],
    applications: n === 1 ? ["new"] : [],
  });

const listed = (...drained: string[]): string[] | undefined =>
  list.update(new Set(drained))?.map(({ server, incarnation }) => `${server} ${incarnation}`);

function pass(seconds: number, { agents = [], servers = [] }: { agents?: number[]; servers?: number[] }): void {
  for (let second = 0; second < seconds; second++) {
    for (const n of agents) agentReports(n);
    for (const n of servers) serverReports(n);
    vi.advanceTimersByTime(1_000);
    listed();
  }
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"] });
  startManager();
  pass(1, { agents: ALL, servers: ALL });
  startManager();
});
afterEach(() => {
  registry.close();
  vi.useRealTimers();
});

test("a new manager keeps all servers and blames no node while only the agents are silent", () => {
  pass(50, { servers: ALL });
  expect(listed()).toEqual(BOOTED);
  expect(down).toEqual([]);
  expect(registry.live("execution-server")).toBe(3);
});

test("a node whose agent hangs is down after a minute, and its server stays listed", () => {
  pass(55, { agents: [1, 2], servers: ALL });
  expect(registry.node("node-3")).toMatchObject({ state: "suspect", cause: expect.stringContaining("servers report") });
  pass(10, { agents: [1, 2], servers: ALL });
  expect(down).toEqual(["node-3"]);
  expect(listed()).toEqual(BOOTED);
});

test.each([[[]], [ALL]])("a manager that hears no server keeps them all (reporting agents: %j)", (agents) => {
  pass(90, { agents });
  expect(listed()).toEqual(BOOTED);
});

test("a manager that is cut off from all servers keeps them all", () => {
  pass(2, { agents: ALL, servers: ALL });
  pass(1, { agents: ALL, servers: [2, 3] });
  pass(20, {});
  expect(listed()).toEqual(BOOTED);
});

test("the server of a lost node is removed within seven seconds while others report", () => {
  pass(7, { agents: [1, 2], servers: [1, 2] });
  expect(listed()).toEqual(["e-1 a", "e-2 a"]);
  expect(down).toEqual(["node-3", "e-3"]);
});

test("a server that is too busy to report keeps its requests for two minutes", () => {
  pass(2, { agents: ALL, servers: ALL });
  pass(120, { agents: ALL, servers: [2, 3] });
  expect(listed()).toEqual(BOOTED);
  pass(10, { agents: ALL, servers: [2, 3] });
  expect(listed()).toEqual(["e-2 a", "e-3 a"]);
});

test("evidence removes even the last servers: an exit, a discard, a drain, a successor and a revocation", () => {
  agentReports(1, { state: "exited" });
  memory.value.discarded.push("e-2 a");
  expect(listed("e-3")).toEqual([]);
  for (const n of ALL) agentReports(n, { incarnation: "b" });
  for (const n of ALL) serverReports(n, "b");
  expect(listed()).toEqual(["e-1 b", "e-2 b", "e-3 b"]);
  startManager();
  serverReports(1, "c");
  registry.expectNodes(NODES.slice(0, 2));
  expect(listed()).toEqual(["e-2 b"]);
});

test("a manager without a saved list sends none until it knows a server that works", () => {
  delete memory.value.executionServers;
  pass(30, { servers: ALL });
  expect(listed()).toBeUndefined();
  pass(1, { agents: ALL, servers: ALL });
  expect(listed()).toEqual(BOOTED);
});

test("a deploy waits for the servers whose agent has not reported", () => {
  pass(1, { servers: [1, 2] });
  expect(loadedBy({ registry, membership: { version: 1 } }, "new")).toEqual({
    loaded: ["e-1"],
    missing: ["e-2", "e-3"],
  });
});
