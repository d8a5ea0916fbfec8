import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { NODE_REMOVED } from "@redoubt/protocol";
import type { CallMessage, CallReplyMessage, ServerComponent, ServerOrder } from "@redoubt/shared";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { generateEvidenceKeyPair } from "../../adapters/certificates/index.ts";
import { createLogger } from "../../adapters/logging/index.ts";
import { freePort } from "../../adapters/testing/free-port.ts";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { createTestAuthority, type TestAuthority } from "../../adapters/testing/test-authority.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import type { AuditRecord } from "../../configuration-manager/api/actor.ts";
import { Registry } from "../../configuration-manager/membership/registry.ts";
import { CertificateIssuer } from "../../configuration-manager/membership/certificates.ts";
import { Membership } from "../../configuration-manager/membership/membership.ts";
import { JOIN_CONNECTIONS_PER_ADDRESS_MAX } from "../../configuration-manager/cluster/nodes/join-listener.ts";
import { Joining } from "../../configuration-manager/cluster/nodes/joining.ts";
import { NodeRecords } from "../../configuration-manager/cluster/nodes/node-records.ts";
import { supplyAgents } from "../../configuration-manager/cluster/nodes/supplies.ts";
import { MemoryFile } from "../../configuration-manager/storage/memory.ts";
import type { ServerEnvironment } from "../../env.ts";
import { Supplies } from "../../node-agent/supplies.ts";
import { Calls } from "../../runtime/calls/calls.ts";
import { claimFirstStart, hostFiles } from "../../runtime/calls/supply-operations.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { certifyHere } from "../../runtime/identity-files.ts";
import { INVITATION, parseJoinToken } from "../../runtime/joining/protocol.ts";
import { portsOf } from "../../runtime/ports.ts";
import { joinCluster } from "./join-cluster.ts";

const MANAGER = "configuration-manager-1";
const ADMIN = { name: "local", role: "admin", via: "local" } as const;
const log = createLogger({ name: "test", level: "error" });

const scratch = useScratch();
let authority: TestAuthority;
let manager: Awaited<ReturnType<typeof startManager>>;

/** The manager's parts that deal with nodes, with a real join port. */
async function startManager(data: string) {
  const port = await freePort();
  const layout = dataLayout(data);
  const signingKey = (await generateEvidenceKeyPair()).privateKeyPem;
  writeFileSync(join(layout.authority, "membership-key.pem"), signingKey);
  await certifyHere(
    authority.authority,
    { component: "configuration-manager", server: MANAGER },
    layout.tls("a", MANAGER),
  );
  const cluster = {
    name: "test",
    portBase: port - portsOf(0).join,
    nodes: [{ name: "a", address: "127.0.0.1", port: 20_009 }],
    host: { address: "127.0.0.1", bind: "127.0.0.1", roles: ["configuration-manager"] },
    slotsPerNode: 8,
    degrees: { "state-master": 1, "traffic-regulator": 1 },
    settings: {},
  } as unknown as ClusterFile;
  const memory = new MemoryFile(data);
  const stops: (() => Promise<void>)[] = [];
  const environment = { data, node: "a", server: MANAGER, address: "127.0.0.1" } as ServerEnvironment;
  const quiet = { send: () => undefined, takeDirectory: () => undefined, isConnected: () => false };
  const server = { ...quiet, environment, layout, log, onStop: (stop: () => Promise<void>) => void stops.push(stop) };
  const certificates = new CertificateIssuer(authority.authority, memory);
  const membership = new Membership({ cluster, memory, server, certificates, signingKey, onPlaced: () => undefined });
  const [nodes, registry] = [new NodeRecords(cluster, memory, "a"), new Registry(cluster, memory)];
  registry.close();
  nodes.onChange(() => membership.resume());
  membership.want({ "configuration-manager": 1 });
  const closed: string[][] = [];
  const incidents = {
    report: async () => undefined,
    close: async (key: string, text: string) => void closed.push([key, text]),
  };
  const parts = { server, cluster, nodes, membership, registry, certificates, incidents };
  const joining = new Joining(parts, memory);
  const audited: string[] = [];
  joining.start({
    append: async ({ subject }: AuditRecord) => ({
      finish: async ({ outcome }) => void audited.push(`${subject} ${outcome}`),
    }),
  });
  await joining.open();
  return { closed, ...parts, data, layout, memory, joining, audited, port, stops };
}

beforeEach(async () => {
  const data = join(scratch.path, "a");
  authority = await createTestAuthority(dataLayout(data).authority);
  manager = await startManager(data);
});
afterEach(async () => {
  vi.useRealTimers();
  for (const stop of manager.stops) await stop();
  manager.memory.write();
});

const invite = (name: string, roles?: ServerComponent[]) => manager.joining.invite({ name, roles }, ADMIN).token;

function joinWith(token: string, folder = "b", address = "127.0.0.2") {
  const { pin = "", secret = "" } = parseJoinToken(token) ?? {};
  const [data, credential] = [join(scratch.path, folder), { method: INVITATION, secret }];
  return joinCluster({ data, manager: `127.0.0.1:${manager.port}`, pin, credential, address, bind: address });
}

describe("an invitation", () => {
  test("admits one key, repeatedly, and is stored only as a hash", async () => {
    const token = invite("b");
    const node = await joinWith(token);
    expect(await joinWith(token)).toEqual(node);
    await expect(joinWith(token, "c", "127.0.0.3")).rejects.toThrow("the token for b has already been used");
    await expect(joinWith(token, "c", "127.0.0.3")).rejects.toThrow("already been used");
    expect(manager.audited).toEqual(["b succeeded", "b refused"]);
    expect(new NodeRecords(manager.cluster, new MemoryFile(manager.data), "a").get("b")?.address).toBe("127.0.0.2");
    expect(readFileSync(join(manager.data, "memory.json"), "utf8")).not.toContain(token.slice(-43));
  });

  test("admits only one of two hosts that use it at the same time", async () => {
    const token = invite("b");
    const outcomes = await Promise.allSettled([joinWith(token), joinWith(token, "c", "127.0.0.3")]);
    expect(outcomes.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
  });

  test("is refused when it is replaced, unknown or older than 15 minutes", async () => {
    const [replaced, token] = [invite("b"), invite("b")];
    await expect(joinWith(replaced)).rejects.toThrow("the token for b was withdrawn");
    await expect(joinWith(`${token.slice(0, -43)}${"A".repeat(43)}`)).rejects.toThrow("does not know this token");
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 15 * 60_000 });
    await expect(joinWith(token)).rejects.toThrow("the token for b expired");
    expect(manager.nodes.get("b")).toBeUndefined();
  });

  test("is not sent to a peer with another authority, or one that is not a manager", async () => {
    const token = invite("b");
    await expect(joinWith(`rdj1.${"0".repeat(64)}.${token.slice(-43)}`)).rejects.toThrow(
      "another certificate authority",
    );
    const impostor = { component: "execution-server", server: "execution-server-1" } as const;
    await certifyHere(authority.authority, impostor, manager.layout.tls("a", MANAGER));
    await expect(joinWith(token)).rejects.toThrow("is not a configuration manager");
    expect([manager.audited, manager.joining.list().invitations.length]).toEqual([[], 1]);
  });

  test("lets a host return that a rotation has locked out, with its roles and a new node key", async () => {
    const node = await joinWith(invite("b", ["state-replica"]));
    const oldKey = manager.nodes.get("b")?.key;
    manager.joining.lockOut("b");
    const withoutToken = { ...node, data: join(scratch.path, "b"), manager: `127.0.0.1:${manager.port}` };
    await expect(joinCluster(withoutToken)).rejects.toThrow("run redoubt node invite b");
    expect(await joinWith(invite("b", ["traffic-regulator"]))).toEqual(node);
    expect([manager.nodes.isLockedOut("b"), manager.nodes.get("b")?.key === oldKey]).toEqual([false, false]);
    expect(() => invite("b")).toThrow("is taken");
  });

  test("stays valid when the address belongs to another node", async () => {
    const token = invite("b");
    await expect(joinWith(token, "b", "127.0.0.1")).rejects.toThrow("a has the same address");
    expect((await joinWith(token)).name).toBe("b");
  });
});

test("a revoked node loses all its certificates and its key, and its name can be used again", async () => {
  const token = invite("b");
  await joinWith(token);
  manager.certificates.giveTo("b", "state-replica-1", "4A");
  await manager.joining.revoke("b");
  expect(manager.closed).toEqual([["node-down:b", NODE_REMOVED]]);
  const { revokedSerials, peers } = manager.membership.directory;
  expect([revokedSerials.length, revokedSerials.includes("4A")]).toEqual([2, true]);
  expect(peers.map(({ server }) => server)).not.toContain("b");
  const again = invite("b");
  await expect(joinWith(again)).rejects.toMatchObject({ code: "removed" });
  expect((await joinWith(again, "empty")).name).toBe("b");
});

test("another credential can replace a node's key", async () => {
  const admission = { name: "b", roles: [], domain: "x", slots: 1, by: "a test", replacesKey: true };
  manager.joining.admitBy("test", async () => admission);
  const { pin = "" } = parseJoinToken(invite("c")) ?? {};
  const common = { manager: `127.0.0.1:${manager.port}`, pin, address: "b.example", bind: "0.0.0.0" };
  for (const folder of ["old", "new"])
    await joinCluster({ ...common, data: join(scratch.path, folder), credential: { method: "test", secret: "" } });
  expect(manager.certificates.revokedSerials).toHaveLength(1);
  await expect(joinCluster({ ...common, data: join(scratch.path, "old") })).rejects.toThrow("does not know this node");
});

test("one address cannot fill the join port", async () => {
  const open = (): Socket => connect({ port: manager.port, host: "127.0.0.1", localAddress: "127.0.0.9" });
  const sockets = Array.from({ length: 40 }, () =>
    open()
      .on("error", () => undefined)
      .resume(),
  );
  const held = (): number => sockets.filter(({ destroyed }) => !destroyed).length;
  await waitUntil(() => held() === JOIN_CONNECTIONS_PER_ADDRESS_MAX, "the surplus is closed");
  expect((await joinWith(invite("b"))).name).toBe("b");
  for (const socket of sockets) socket.destroy();
});

describe("what a joined host is given", () => {
  const master = { server: "state-master-1", component: "state-master", settings: {} } as ServerOrder;
  let agent: (node: string) => Calls;

  beforeEach(async () => {
    await joinWith(invite("b", ["state-master"]));
    await joinWith(invite("c", ["traffic-regulator"]), "c", "127.0.0.3");
    manager.membership.want({ "configuration-manager": 1, "state-master": 1, "traffic-regulator": 1 });
    const { layout } = manager;
    for (const folder of ["secrets", "first-start"]) mkdirSync(join(manager.data, folder));
    writeFileSync(layout.userKey, "user key");
    writeFileSync(layout.databases, JSON.stringify({ "master-1": "own", "master-2": "other", manager: "other" }));
    writeFileSync(layout.ungrantedFirstStarts, JSON.stringify([master.server]));
    const all = new Map<string, Calls>();
    const agents = new Calls({
      send: (to, message: CallMessage | CallReplyMessage) => all.get(to)?.take(MANAGER, message),
    });
    supplyAgents({ ...manager, agents }, manager.memory);
    agent = (node) =>
      all.set(node, new Calls({ send: (_to, message) => agents.take(node, message) })).get(node) as Calls;
  });

  test("are the secrets of its own servers only", async () => {
    expect(await agent("b").ask(MANAGER, hostFiles, null)).toEqual({ "secrets/databases.json": '{"master-1":"own"}' });
    expect(await agent("c").ask(MANAGER, hostFiles, null)).toEqual({ "secrets/user-key": "user key" });
  });

  test("is a master's first start, once: not again after its disk was emptied", async () => {
    const data = join(scratch.path, "b");
    const layout = dataLayout(data);
    const server = { environment: { data, node: "b" } as ServerEnvironment, layout, log, manager: MANAGER };
    const host = { isJoined: true, hasOthers: true };
    const supplies = new Supplies({ server, host, calls: agent("b"), onBundle: () => undefined });
    const claim = { server: master.server, claim: "x".repeat(16) };
    await expect(agent("c").ask(MANAGER, claimFirstStart, claim)).rejects.toThrow("is not placed on c");
    await supplies.prepare(master, () => true);
    expect(existsSync(layout.firstStart(master.server))).toBe(true);
    rmSync(layout.firstStart(master.server));
    await supplies.prepare(master, () => true);
    expect(existsSync(layout.firstStart(master.server))).toBe(false);
    expect(new MemoryFile(manager.data).value.firstStarts?.[master.server]).toEqual(expect.any(String));
    expect(existsSync(manager.layout.ungrantedFirstStarts)).toBe(false);
  });
});
