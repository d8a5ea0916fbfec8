import type { HealthReportMessage, ServerReport } from "@redoubt/shared";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { type AgentMessageParts, takeAgentMessage } from "../../agent-messages.ts";
import { CertificateIssuer } from "../../membership/certificates.ts";
import { Registry } from "../../membership/registry.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { ProcessControl, type ProcessControlParts } from "./process-control.ts";

const SERVER = "execution-server-1";
const ignore = () => undefined;

const scratch = useScratch();
let memory: MemoryFile;
let parts: AgentMessageParts;
let orders: unknown[];
let logged: unknown[];

beforeEach(() => {
  vi.useFakeTimers();
  memory = new MemoryFile(scratch.path);
  orders = [];
  logged = [];
  const log = (fields: object, message: string) => logged.push({ message, ...fields });
  const registry = new Registry(
    { nodes: [{ name: "node-1", address: "127.0.1.1" }] } as unknown as ClusterFile,
    memory,
  );
  const shared = {
    memory,
    registry,
    certificates: new CertificateIssuer(undefined as never, memory),
    server: { log: { info: log, warn: log }, send: (_node: string, order: unknown) => orders.push(order) },
    membership: { nodeOf: () => "node-1", publishDirectory: ignore, bringUpToDate: ignore },
    regulator: { serverGone: ignore, configureSoon: ignore },
    nodes: { isLockedOut: () => false, isHere: () => false, isLocal: () => true },
    history: { takeReport: ignore },
    detectors: { take: ignore },
  };
  const control = new ProcessControl(shared as unknown as ProcessControlParts);
  parts = { ...shared, control } as unknown as AgentMessageParts;
  registry.listen({
    onEnded: (view, ended) => control.ended(view, ended),
    onServerState: ignore,
    onNodeState: ignore,
    onNewProcess: ignore,
    onAttempts: ignore,
    onViolations: ignore,
    onCondition: ignore,
  });
  registry.expect([{ server: SERVER, component: "execution-server", node: "node-1" }]);
});
afterEach(() => {
  parts.registry.close();
  memory.write();
  vi.useRealTimers();
});

function report(
  serial: string,
  agent: Pick<HealthReportMessage, "startedAt" | "sequence">,
  lastExit?: ServerReport["lastExit"],
): void {
  const server: ServerReport = {
    server: SERVER,
    component: "execution-server",
    incarnation: `1.${serial}`,
    state: "running",
    pid: 7,
    serial,
    evidenceKeyPem: "",
    since: 1,
    ...(lastExit && { lastExit }),
  };
  const host = { load: 1, memoryFreeBytes: 1, memoryTotalBytes: 2 };
  const rest = { node: "node-1", pid: 5, version: "", at: 1, membershipVersion: 1, processes: [], host };
  takeAgentMessage(parts, "node-1", { kind: "healthReport", ...rest, ...agent, servers: [server] });
}

test("a report that arrives after a later one does not revoke the running process", () => {
  report("AA", { startedAt: 1, sequence: 1 });
  report("BB", { startedAt: 1, sequence: 9 });
  report("AA", { startedAt: 1, sequence: 2 });
  expect(parts.certificates.revokedSerials).toEqual(["AA"]);
  parts.control.repeatDiscards();
  expect(orders).toEqual([]);
});

test("a new agent counts its reports from the start", () => {
  report("AA", { startedAt: 1, sequence: 9 });
  report("BB", { startedAt: 2, sequence: 1 });
  expect(parts.registry.server(SERVER)?.report?.serial).toBe("BB");
});

test("a running process whose certificate is revoked is replaced", () => {
  report("BB", { startedAt: 2, sequence: 1 });
  report("AA", { startedAt: 1, sequence: 9 });
  report("BB", { startedAt: 2, sequence: 2 });
  parts.control.repeatDiscards();
  parts.control.repeatDiscards();
  expect(orders).toEqual([{ kind: "processOrder", server: SERVER, incarnation: "1.BB", action: "shutDown" }]);
});

test.each([
  ["is restarted after 45 s", true, 1],
  ["is left alone while its agent is silent too", false, 0],
])("a server that falls silent %s", (_, isAgentHeard, restarts) => {
  let sequence = 1;
  const pass = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) {
      vi.advanceTimersByTime(1_000);
      if (isAgentHeard) report("AA", { startedAt: 1, sequence: ++sequence });
      parts.control.repeatDiscards();
    }
  };
  report("AA", { startedAt: 1, sequence });
  const state = { pid: 7, ready: true, role: "executor", counters: {}, processes: [], violations: [] };
  parts.registry.takeHealth({ kind: "serverHealth", server: SERVER, incarnation: "1.AA", ...state });
  pass(45);
  expect(orders).toEqual([]);
  pass(10);
  expect(orders).toHaveLength(restarts);
});

const EARLIER_EXIT = { incarnation: "1.AA", at: Date.UTC(2026, 0, 2), cause: "signal SIGKILL", isOrdered: true };

test("a new manager logs when an earlier process exited, and that it was stopped on purpose", () => {
  report("BB", { startedAt: 1, sequence: 1 }, EARLIER_EXIT);
  expect(logged).toMatchObject([{ message: "process exited", isOrdered: true, exitedAt: "2026-01-02T00:00:00.000Z" }]);
});

test.each([
  ["at", 9e15],
  ["isOrdered", { text: "yes" }],
])("a report whose last exit has an invalid %s is ignored", (field, value) => {
  report("BB", { startedAt: 1, sequence: 1 }, { ...EARLIER_EXIT, [field]: value });
  expect(logged).toMatchObject([{ message: "ignoring an invalid message", field: `servers.0.lastExit.${field}` }]);
  expect(parts.registry.server(SERVER)?.report).toBeUndefined();
});
