/**
 * Three data folders with real journals, agents' backup sessions, the manager's relay and a real PostgreSQL. Messages between
 * manager and agents pass through the wire format. A server is a process that does nothing.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, renameSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { CallMessage, CallReplyMessage } from "@redoubt/shared";
import { isStopped } from "../../adapters/supervisor/process-identity.ts";
import { relayBackupCall } from "../../configuration-manager/cluster/backups/backup-relay.ts";
import { answerBackups } from "../../node-agent/requests/backup-session.ts";
import { Calls } from "../../runtime/calls/calls.ts";
import type { Operation } from "../../runtime/calls/operation.ts";
import { recordProcess } from "../../runtime/record-process.ts";
import { decodeMessage, encodeMessage } from "../../runtime/wire.ts";
import { MEMORY, put, writeStoredCluster } from "../stored-cluster.test-support.ts";

type Message = CallMessage | CallReplyMessage;
type Placed = { server: string; component: string; node: string };

/** The stored cluster's nodes, as hosts. The master is on the first, the regulator on the second. */
const HOSTS = { "node-1": "node-1", "node-2": "host-b", "node-3": "host-c" } as const;
export type HostName = (typeof HOSTS)[keyof typeof HOSTS];

function carried(message: Message): Message {
  const decoded = decodeMessage(Buffer.from(encodeMessage(message)), "node-agent", "configuration-manager");
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.message as Message;
}

export class TestAgent {
  readonly data: string;
  readonly calls: Calls;
  readonly endBackup: () => void;
  /** It neither receives nor sends. */
  isDead = false;
  readonly #honest = new Map<string, (input: never, from: string) => unknown>();

  constructor(data: string, node: string, toManager: (message: Message) => void) {
    this.data = data;
    this.calls = new Calls({ send: (_to, message) => this.isDead || toManager(carried(message)) });
    const answer: Calls["answer"] = (operation, handler) => {
      this.#honest.set(operation.name, handler);
      this.calls.answer(operation, handler);
    };
    const orderOf = () => ({ settings: { postgres: "master-1", postgresPort: "0" } });
    this.endBackup = answerBackups({ answer }, { data, node, orderOf });
  }

  /** Replaces the agent's answer to one operation. */
  intercept<Input, Output>(
    operation: Operation<Input, Output>,
    handler: (honest: () => Promise<Output>, input: Input) => Output | Promise<Output>,
  ): void {
    const honest = this.#honest.get(operation.name) as (input: Input, from: string) => Output;
    this.calls.answer(operation, (input, from) => handler(async () => honest(input, from), input));
  }
}

export async function startHosts(root: string, urls: Readonly<Record<string, string>>) {
  const data = join(root, "node-1");
  await writeStoredCluster(data);
  put(data, "secrets/databases.json", JSON.stringify(urls));
  const agents = {} as Record<HostName, TestAgent>;
  const manager = new Calls({
    send(to, message) {
      const agent = agents[to as HostName];
      if (!agent.isDead) agent.calls.take("manager", carried(message));
    },
  });
  for (const [node, host] of Object.entries(HOSTS)) {
    for (const folder of ["nodes", "run"]) mkdirSync(join(root, host, folder), { recursive: true });
    renameSync(join(data, "nodes", node), join(root, host, "nodes", host));
    agents[host] = new TestAgent(join(root, host), host, (message) => manager.take(host, message));
  }
  const memory = JSON.parse(readFileSync(join(data, MEMORY), "utf8")) as { placement: Placed[] };
  const processes = new Map<string, ChildProcess>();
  for (const placed of memory.placement) {
    placed.node = HOSTS[placed.node as keyof typeof HOSTS];
    const child = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
    processes.set(placed.server, child);
    recordProcess(join(root, placed.node, "run"), placed.server, child.pid as number);
  }
  memory.placement.push({ server: "configuration-manager-2", component: "configuration-manager", node: "host-b" });
  const memoryText = JSON.stringify({ ...memory, joinedNodes: [{ state: "active" }], isCopy: true });
  put(data, MEMORY, memoryText);
  const relay = { agents: manager, memoryText: () => memoryText, takeRun: () => false };
  const server = createServer((request, response) => {
    const via = request.headers.authorization === "Bearer admin-token" ? "local" : "token";
    void relayBackupCall({ name: "caller", role: "admin", via }, request, response, relay);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const cluster = JSON.parse(readFileSync(join(data, "cluster.json"), "utf8")) as { nodes: unknown[] };
  const host = { address: "127.0.0.1", bind: "127.0.0.1" };
  const portBase = (server.address() as AddressInfo).port - 2;
  put(data, "cluster.json", JSON.stringify({ ...cluster, nodes: cluster.nodes.slice(0, 1), host, portBase }));
  const stopManager = (): void => void server.close().closeAllConnections();
  return {
    data,
    agents,
    relay,
    stopManager,
    pidOf: (name: string): number => processes.get(name)?.pid as number,
    paused: (): string[] => [...processes].flatMap(([name, { pid }]) => (isStopped(pid as number) ? [name] : [])),
    async close(): Promise<void> {
      stopManager();
      for (const agent of Object.values(agents)) agent.endBackup();
      await Promise.all([...processes.values()].map((child) => child.kill("SIGKILL") && once(child, "exit")));
    },
  };
}
