/**
 * Five hosts, whose managers use an external database, are backed up under load. The first host is then lost, and the backup is
 * restored onto a new machine with its address, while the second host still runs.
 */
import { X509Certificate } from "node:crypto";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Caller } from "../harness/http.ts";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { after, check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { type Asked, assertAnswered, deposited, Load, sumOfBalances } from "../load/bank.ts";
import { directCaller, expectEqualMasters, expectReplayed, repeatAll } from "../load/kept-requests.ts";

const CUSTOMERS = { first: 501, last: 520 };
const CALM_ANSWERS = 40;
const LIMIT_MS = 120_000;

interface Saved {
  readonly file: string;
  readonly bytes: number;
  readonly moment: string;
  readonly stillMs: number;
  readonly warnings: string[];
}

const cluster = useHostCluster(useNetwork());
const sum = (caller: Caller): Promise<number> => sumOfBalances(caller, CUSTOMERS.first, CUSTOMERS.last);
const started = step(async () => {
  const hosts = (await cluster.start({ hosts: 5, failover: true })) as [Host, Host, Host, Host, Host];
  return { hosts, before: await sum(cluster.caller) };
});

const underLoad = step(async () => {
  const [, standby] = (await started()).hosts;
  const load = new Load(cluster.caller, { ...CUSTOMERS, ratePerSecond: 15 });
  try {
    await load.answers(CALM_ANSWERS);
    const startedAt = performance.now();
    const saved = await standby.redoubt<Saved>("backup", "create", join(standby.disk, "saved.backup"));
    const seconds = (performance.now() - startedAt) / 1_000;
    await load.answers(CALM_ANSWERS);
    const asked = await load.finish();
    const isBefore = ({ answeredAt = Number.POSITIVE_INFINITY }: Asked) => answeredAt < Date.parse(saved.moment);
    return { saved, seconds, asked, acknowledged: asked.filter(isBefore) };
  } finally {
    await load.abandon();
  }
});

const backedUp = check("the backup manager's host backs up five hosts under load, and that is audited", async () => {
  const { saved, seconds, asked, acknowledged } = await underLoad();
  assertAnswered(asked);
  expect(saved.warnings).toEqual([]);
  expect(acknowledged.length).toBeGreaterThanOrEqual(CALM_ANSWERS);
  const lastGood = async () => (await cluster.api.backups.show.query()).lastGood?.file;
  expect(await until("the active manager has the record", LIMIT_MS, lastGood)).toBe(saved.file);
  return `${(saved.bytes / 1e6).toFixed(1)} MB in ${seconds.toFixed(1)} s, paused for at most ${saved.stillMs} ms`;
});

const scheduled = check("a scheduled backup succeeds, and both managers have the schedule", async () => {
  const [first, second] = (await started()).hosts;
  await first.redoubt("backup", "schedule", "--every", "1d", "--folder", join(first.disk, "backups"));
  const run = await until("a scheduled backup", LIMIT_MS, async () => {
    const { history } = await cluster.api.backups.show.query();
    return history.find(({ isScheduled }: { isScheduled: boolean }) => isScheduled);
  });
  expect(run.error).toBeNull();
  expect(run.warnings).toEqual([]);
  const copied = () => readFileSync(join(second.data, "backups.json"), "utf8");
  await expect.poll(copied, { timeout: LIMIT_MS }).toContain(run.file);
});

const restored = check(
  "it is restored onto one machine, but not into the old databases",
  [backedUp, after([scheduled])],
  async () => {
    const [first, , ...others] = (await started()).hosts;
    for (const host of others) if (host.isUp) await host.kill();
    await first.wipe();
    await first.boot();
    const file = join(first.disk, "saved.backup");
    copyFileSync((await underLoad()).saved.file, file);
    expect(await first.refusal("restore", file)).toContain("the hosts of the original cluster have this URL");
    for (const name of ["MANAGER", "AUTH"]) delete first.environment[`REDOUBT_DATABASE_URL_${name}`];
    const startedAt = performance.now();
    await first.redoubt("restore", file, "--allow-revoked-credentials");
    const seconds = (performance.now() - startedAt) / 1_000;
    const up = await first.redoubt<{ client: Caller; console: { password: string | null } }>("up", "--detach");
    expect([up.client.key, up.console.password]).toEqual([cluster.caller.key, null]);
    const { servers } = await cluster.ready();
    expect(servers).toHaveLength(13);
    return `${seconds.toFixed(1)} s`;
  },
);

const kept = check(
  "every request acknowledged before the backup is there, and each counts once",
  [restored],
  async () => {
    const { hosts, before } = await started();
    const { asked, acknowledged } = await underLoad();
    const caller = await directCaller(cluster, hosts[0]);
    expect(await sum(caller)).toBeGreaterThanOrEqual(before + deposited(acknowledged));
    await expectReplayed(caller, acknowledged);
    await repeatAll(caller, asked);
    expect(await sum(caller)).toBe(before + deposited(asked));
    await expectEqualMasters(hosts[0]);
    return `${acknowledged.length} of ${asked.length} requests were acknowledged before the snapshot`;
  },
);

check("the restored cluster grows again at the old address, and refuses the old hosts", [kept], async () => {
  const { hosts, before } = await started();
  const [first, second, third] = hosts;
  await first.redoubt("down");
  await cluster.up(first);
  const invitation = await cluster.invite("host-6");
  await cluster.join(await cluster.network.host(6), invitation);
  await third.boot();
  expect(await third.refusal("join", invitation.joinAddress, "--detach")).toContain("another certificate authority");
  const certificate = (...path: string[]) => new X509Certificate(readFileSync(join(...path, "certificate.pem")));
  const ofOldAgent = certificate(second.data, "nodes", second.name, second.name, "tls");
  const isSignedBy = ({ data }: Host): boolean => ofOldAgent.verify(certificate(data, "ca").publicKey);
  expect([isSignedBy(second), isSignedBy(first)]).toEqual([true, false]);
  const { nodes } = await cluster.ready();
  expect(nodes.map(({ name }) => name).filter((name) => name.startsWith("host-"))).toEqual(["host-6"]);
  expect(await sum(await directCaller(cluster, first))).toBe(before + deposited((await underLoad()).asked));
});
