/**
 * A single-machine folder that release 742ba4d has made grows to five hosts, with the commands of docs/operate/hosts.md. The grown cluster
 * is then backed up, also with a full disk and with a dead host.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Caller } from "../harness/http.ts";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { nodeOf } from "../harness/local-cluster.ts";
import { builtRelease } from "../harness/release.ts";
import { check, step } from "../harness/suite.ts";
import { type Asked, assertAnswered, deposited, Load, sumOfBalances } from "../load/bank.ts";
import { expectEqualMasters, expectReplayed } from "../load/kept-requests.ts";

const RELEASE = "742ba4d";
const CUSTOMERS = { first: 601, last: 620 };
const OLD_ANSWERS = 100;

const readOnly: string[] = [];

const network = useNetwork({ readOnly });
const cluster = useHostCluster(network);
const sum = (caller: Caller): Promise<number> => sumOfBalances(caller, CUSTOMERS.first, CUSTOMERS.last);

const oldFolder = step(async () => {
  const release = await builtRelease(RELEASE);
  readOnly.push(release);
  const { portBase } = await network();
  const first = await (await network()).host(1);
  // That release creates its databases with the npm build, whose major version Debian's may not have.
  first.environment.REDOUBT_POSTGRES = "npm";
  const old = async (...args: string[]) => {
    const words = [nodeOf(release), join(release, "apps/cli/bin/redoubt.mjs"), ...args];
    const { code, stdout, stderr } = await first.run([...words, "--data", first.data, "--json"]);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  };
  const { client } = await old("up", "--detach", "--port-base", String(portBase));
  const caller = { key: client.key, url: `http://127.0.0.1:${await first.forward(portBase)}` };
  const before = await sum(caller);
  const load = new Load(caller, { ...CUSTOMERS, ratePerSecond: 30 });
  await load.answers(OLD_ANSWERS).finally(() => load.finish());
  assertAnswered(load.asked);
  await old("client", "add", "early-client");
  await old("down");
  return { first, key: client.key as string, before, asked: load.asked };
});

const joined = check(`a folder of ${RELEASE} starts with an address, and four hosts join it`, async () => {
  const { first, key } = await oldFolder();
  await cluster.up(first);
  expect(cluster.caller.key).toBe(key);
  const [, ...others] = await cluster.network.hosts(5);
  const add = async (host: Host) => cluster.join(host, await cluster.invite(host.name));
  await Promise.all(others.map(add));
  await cluster.ready();
});

let duringMoves: Asked[] = [];
const spread = check("its replicas and masters are spread over the hosts under load", [joined], async () => {
  const { first } = await oldFolder();
  const load = new Load(cluster.caller, { ...CUSTOMERS, ratePerSecond: 4 });
  duringMoves = load.asked;
  const startedAt = performance.now();
  const { moves } = await first.redoubt<{ moves: unknown[] }>("node", "rebalance").finally(() => load.finish());
  const seconds = (performance.now() - startedAt) / 1_000;
  assertAnswered(duringMoves);
  const { servers } = await cluster.ready();
  const hostsOf = (pattern: RegExp): Set<string> =>
    new Set(servers.filter(({ name }) => pattern.test(name)).map(({ node }) => node.replace(/^node-\d$/, "host-1")));
  expect([/replica/, /master/, /./].map((pattern) => hostsOf(pattern).size)).toEqual([3, 3, 5]);
  return `${moves.length} moves in ${seconds.toFixed(1)} s, ${duringMoves.length} requests meanwhile`;
});

check("the moved servers have all of its data", [spread], async () => {
  const { first, before, asked } = await oldFolder();
  const { servers } = await cluster.ready();
  // Every reply now needs both of the replicas that have copied their data.
  const stayed = servers.filter(({ name, node }) => /replica/.test(name) && node.startsWith("node-"));
  for (const { name } of stayed) await first.redoubt("server", "stop", name);
  const all = [...asked, ...duringMoves];
  await expectReplayed(cluster.caller, all);
  expect(await sum(cluster.caller)).toBe(before + deposited(all));
  await expectEqualMasters(first);
  expect(JSON.stringify(await first.redoubt("client", "list"))).toContain("early-client");
  return `${asked.length} requests of ${RELEASE}`;
});

check("the grown cluster, whose manager has a bundled database, is backed up", [spread], async () => {
  const { first } = await oldFolder();
  const file = join(first.disk, "grown.backup");
  expect(await first.redoubt("backup", file)).toMatchObject({ warnings: [] });
  const verified = await first.redoubt<{ journals: string[]; databases: string[] }>("backup", "verify", file);
  expect([verified.journals.length, verified.databases.length]).toEqual([7, 5]);
});

check("a backup onto a full disk, or on a host without a manager, is refused", [joined], async () => {
  const [first, second] = (await cluster.network.hosts(2)) as [Host, Host];
  const small = join(first.disk, "small");
  await first.shell(`mkdir ${small}; mount -t tmpfs -o size=16k small ${small}`);
  expect(await first.refusal("backup", join(small, "full.backup"))).toContain("its disk is full");
  expect(await first.shell(`ls ${small}`)).toBe("");
  expect(await second.refusal("backup", join(second.disk, "x.backup"))).toContain("on a manager's host");
});

check("a backup names a dead host, and leaves it out only on request", [spread], async () => {
  const { first } = await oldFolder();
  const { servers } = await cluster.status();
  const { name = "", node = "" } = servers.find((each) => /master/.test(each.name) && /host/.test(each.node)) ?? {};
  await (await cluster.hostOf(node)).kill();
  const file = join(first.disk, "degraded.backup");
  expect(await first.refusal("backup", file)).toContain(`${name}: ${node} did not answer`);
  expect(readdirSync(first.disk).filter((entry) => entry.startsWith("degraded"))).toEqual([]);
  const { warnings } = await first.redoubt<{ warnings: string[] }>("backup", file, "--allow-degraded");
  expect(warnings.join()).toContain(`the journal of ${name} is not in the backup`);
});
