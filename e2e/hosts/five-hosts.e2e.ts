/** Five hosts that joined by token: who is refused, who comes back, remote administration, and separation on a joined host. */
import { randomUUID, X509Certificate } from "node:crypto";
import { cpSync, existsSync, readFileSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { expect } from "vitest";
import { ApplicationFolders } from "../applications/application-folders.ts";
import type { Server } from "../harness/cluster.ts";
import { LocalCluster } from "../harness/local-cluster.ts";
import { ALL_ROLES, useHostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { recordedLoad } from "../load/recorded-load.ts";
import { probeOn, targetsOn } from "../sandbox/probe-on-host.ts";
import { daemonsOf } from "../sandbox/probe/in-server.ts";
import { seconds } from "./host-faults.ts";

const LIMIT_MS = 60_000;
/** These fix the places of masters and execution servers. The second host is a joined one with every secret. */
const ROLES = {
  1: "manager,master,replica",
  2: ALL_ROLES.replace("regulator,", ""),
  3: "regulator,master,replica",
  4: "regulator,replica,execution",
  5: "replica,execution",
};

const cluster = useHostCluster(useNetwork());
const { load, loadStarted, checkHistory } = recordedLoad(cluster, { first: 1, last: 10, callers: 2, ratePerSecond: 5 });
const host = (number: number): Promise<Host> => cluster.network.host(number);
const refusal = (cause: string) => ({ code: 1, stderr: expect.stringContaining(cause) });

async function serverOn(node: string, kind: string): Promise<Server> {
  const found = (await cluster.ready()).servers.find((server) => server.node === node && server.component === kind);
  if (!found) throw new Error(`${node} runs no ${kind}`);
  return found;
}

const joined = check("five hosts join by token, and only the managers' hosts have the authority", async () => {
  const hosts = await cluster.start({ hosts: 5, failover: true, roles: ROLES });
  const { servers } = await cluster.ready();
  expect(new Set(servers.map(({ node }) => node)).size).toBe(5);
  const withAuthority = hosts.filter(({ data }) => existsSync(join(data, "ca"))).map(({ name }) => name);
  expect(withAuthority).toEqual(["host-1", "host-2"]);
  await loadStarted();
  return `${servers.length} servers`;
});

const admitted = check("expired, wrongly pinned and used tokens are refused", [joined], async () => {
  const [spare, other] = [await host(6), await host(7)];
  const expiring = await cluster.api.nodes.invite.mutate({ name: "late", lifetimeMs: 1_000 });
  const invitation = await cluster.invite(spare.name, ["--roles", "acceptance"]);
  const [format, pin = "", secret] = invitation.token.split(".");
  const token = [format, [...pin].reverse().join(""), secret].join(".");
  expect(await cluster.tryJoin(other, { ...invitation, token })).toMatchObject(
    refusal("another certificate authority"),
  );
  await until("the token has expired", LIMIT_MS, () => Date.now() > Date.parse(expiring.expiresAt));
  expect(await cluster.tryJoin(other, expiring)).toMatchObject(refusal("expired at"));
  await cluster.join(spare, invitation);
  expect(await cluster.tryJoin(other, invitation)).toMatchObject(refusal("has already been used"));
  const { nodes } = await cluster.ready();
  expect(nodes).toHaveLength(6);
});

const remote = step([joined], () => cluster.remoteHost());
const remotely = async <Value>(...words: string[]): Promise<Value> => (await remote()).redoubt<Value>(...words);

const removed = check("a node that was removed while it was off is refused", [admitted], async () => {
  const spare = await host(6);
  const { joinAddress } = await cluster.api.nodes.list.query();
  await spare.kill();
  await remotely("node", "revoke", spare.name);
  await spare.boot();
  expect(await spare.command(["up", "--detach"])).toMatchObject(refusal("host-6 was removed from the cluster"));
  const again = await spare.command(["join", String(joinAddress), "--address", spare.address, "--detach"]);
  expect(again).toMatchObject(refusal("host-6 was removed from the cluster"));
  expect((await cluster.ready()).nodes).toHaveLength(5);
});

const returned = check("a host comes back after its certificates have expired", [joined], async () => {
  const off = await host(5);
  const file = join(off.data, "nodes", off.name, off.name, "tls", "certificate.pem");
  const endOfCertificate = (): number => Date.parse(new X509Certificate(readFileSync(file)).validTo);
  await off.kill();
  // All hosts share a clock, so the certificates on the disk are replaced by ones that have ended.
  await LocalCluster.expireCertificates(off.data, 1, join(cluster.managerHost.data, "ca"));
  expect(endOfCertificate()).toBeLessThanOrEqual(Date.now());
  await until("the node is down", LIMIT_MS, async () =>
    (await cluster.api.cluster.nodes.query()).find(({ state }: { state: string }) => state === "down"),
  );
  const startedAtMs = performance.now();
  await cluster.restart(off);
  await cluster.ready();
  expect(endOfCertificate()).toBeGreaterThan(Date.now());
  return `its servers were up ${seconds(performance.now() - startedAtMs)} after it booted`;
});

// From here on, the active manager is the one on the joined host.
const rejuvenated = check("an agent and the primary regulator and manager are rejuvenated", [remote], async () => {
  const before = await cluster.ready();
  const primaries = before.servers.filter(({ component, role }) => role === "primary" && component !== "state-master");
  const names = ["host-4", ...primaries.map(({ name }) => name)];
  expect(names).toHaveLength(3);
  load.startGap();
  await remotely("server", "rejuvenate", ...names);
  const now = await cluster.ready();
  const pidIn = ({ nodes, servers }: typeof now, name: string) =>
    [...nodes, ...servers].find((each) => each.name === name)?.pid;
  for (const name of names) expect(pidIn(now, name), name).not.toBe(pidIn(before, name));
  return `longest pause ${seconds(load.longestGapMs)}`;
});

const deployed = check("a version that is deployed remotely reaches every host", [remote], async () => {
  const [folders, folder] = [new ApplicationFolders(), join((await remote()).disk, "bank")];
  cpSync(folders.make(2, []), folder, { recursive: true });
  folders.remove();
  const version = await remotely<{ hash: string }>("app", "deploy", folder);
  expect(version).toMatchObject({ version: 2, state: "current", deployedBy: "token:ada" });
  for (const { data } of await cluster.network.hosts(5))
    expect(existsSync(join(data, "applications", version.hash, "execution.mjs")), data).toBe(true);
  await load.answers(10, LIMIT_MS);
});

const scaled = check("replicas grow to one on each host, and shrink again", [remote], async () => {
  expect(await remotely("degree", "apply", "state-replica", "--count", "5")).toMatchObject({ wanted: 5, live: 5 });
  const replicas = (await cluster.ready()).servers.filter(({ component }) => component === "state-replica");
  expect(new Set(replicas.map(({ node }) => node)).size).toBe(5);
  expect(await remotely("degree", "apply", "state-replica", "--count", "3")).toMatchObject({ wanted: 3, live: 3 });
});

const drilled = check("drills compromise an execution server and kill the regulator", [remote], async () => {
  await remotely("config", "set", "drills=true");
  expect(await remotely("test", "drill", "A1")).toMatchObject({ verdict: "detected" });
  expect(await remotely("test", "drill", "F4")).toMatchObject({ verdict: "survived" });
});

const SECRETS = [
  ...["ca/key.pem", "node-key.pem", "nodes/host-2/host-2/tls/private-key.pem"],
  ...["secrets/admin-token", "secrets/databases.json"],
];

/** Probes from the second host's execution server, and then has that server isolated. */
async function probeAndIsolate() {
  const [joinedHost, server] = [await host(2), await serverOn("host-2", "execution-server")];
  const marker = `redoubt-probe-${randomUUID()}`;
  const targets = await targetsOn(cluster, joinedHost, server, marker);
  const reached = await probeOn(joinedHost, server, targets);
  await until("the probe's daemon", LIMIT_MS, () => daemonsOf(marker)[0]);
  const archive = await remotely<{ archiveId: string; bytes: number }>("server", "isolate", server.name);
  const read = reached.read.map((file) => relative(joinedHost.data, file));
  const figures = `read ${read.length} of ${targets.files.length} files, wrote ${reached.written.length}`;
  return { server, targets, reached, read, archive, figures, daemons: daemonsOf(marker).length };
}

const firstProbe = step([remote], probeAndIsolate);

const separated = check(
  "a probe in a joined host's execution server reaches nothing, and does not survive",
  async () => {
    const { server, reached, read, daemons, figures } = await firstProbe();
    const own = `nodes/host-2/${server.name}/`;
    expect(read).toContain(`${own}tls/private-key.pem`);
    expect(read.filter((file) => !file.startsWith(own) && !file.startsWith("applications/"))).toEqual([]);
    expect(reached).toMatchObject({ written: [], signalled: [], administration: 401 });
    expect(reached.databases).toEqual(Array(2).fill(expect.stringContaining("password authentication failed")));
    expect(daemons).toBe(0);
    return figures;
  },
);

check("the archive of the isolated server is exported from its host", async () => {
  const { archive } = await firstProbe();
  const file = join((await remote()).disk, "archive.tar.gz");
  await remotely("server", "archive", "export", archive.archiveId, file);
  expect(statSync(file).size).toBe(archive.bytes);
  return `${(archive.bytes / 1e6).toFixed(1)} MB`;
});

const exposed = check("with separation off, the same probe reaches everything, and survives", [remote], async () => {
  const joinedHost = await host(2);
  await joinedHost.redoubt("down");
  joinedHost.environment.REDOUBT_SEPARATION = "off";
  await joinedHost.redoubt("up", "--detach", "--allow-unseparated");
  const { targets, reached, read, daemons, figures } = await probeAndIsolate();
  expect(read).toEqual(expect.arrayContaining([...SECRETS, expect.stringMatching(/state-master-\d\/journal\//)]));
  expect(reached).toMatchObject({
    signalled: targets.pids,
    administration: 200,
    databases: ["connected", "connected"],
  });
  expect(daemons).toBe(1);
  return figures;
});

checkHistory([removed, returned, rejuvenated, deployed, scaled, drilled, separated, exposed]);
