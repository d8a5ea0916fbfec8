/**
 * Restores the stored backup of each release, starts it without a deployment, and compares it with what the release had
 * stored. If E2E_STORED_FOLDERS names the folder in which `make-backup.ts` has left its clusters, copies of those are
 * checked too.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { Pseudonyms } from "../../apps/cluster/fixtures/pseudonyms.ts";
import { call, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, type Need, scratch, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { checkMasters } from "../service/state-checks.ts";
import { attack, reworded } from "../support/attack.ts";
import { postLogin } from "../support/log-in.ts";
import { openWebhookReceiver, type WebhookReceiver } from "../support/webhook-receiver.ts";
import {
  BLOCKED_ADDRESS,
  type Contents,
  contentsOf,
  REJECTED_AMOUNT,
  RELEASES,
  unpackBackup,
  WEBHOOK_PORT,
} from "./releases.ts";

const LIMIT_MS = 60_000;
/** Well within the time for which a key gives its first reply. */
const RETRY_MS = 12 * 3_600_000;
const { E2E_STORED_FOLDERS: folders } = process.env;

let receiver: WebhookReceiver;
beforeAll(async () => {
  receiver = await openWebhookReceiver(WEBHOOK_PORT);
});
afterAll(() => receiver.close());

const clusterFileOf = ({ data }: LocalCluster) => JSON.parse(readFileSync(join(data, "cluster.json"), "utf8"));

function checkData(cluster: LocalCluster, stored: Contents, started: Need): Need {
  const { api, caller } = cluster;
  return check("its objects, their history and the answered requests are there", [started], async () => {
    if (Date.now() - Date.parse(stored.madeAt) < RETRY_MS)
      for (const { key, input, reply } of stored.answered)
        expect((await callUntilAnswered(caller, "transfer", input, { idempotencyKey: key })).text).toBe(reply);
    expect(await Promise.all(stored.balances.map((_, index) => balance(caller, index + 1)))).toEqual(stored.balances);
    const { versions } = await api.state.show.query({ object: "account/1" });
    const verified = versions.filter(({ status }) => status === "verified");
    // These releases showed plain checksums.
    expect(verified).toMatchObject(new Pseudonyms(cluster.secret("webhook-key")).conceal(stored.history));
    for (const { c1, replicas } of verified) expect(replicas.map((each) => each.c1)).toEqual([c1, c1, c1]);
    return `${verified.length} versions of one account`;
  });
}

function checkRecords(cluster: LocalCluster, stored: Contents, format: number, started: Need): void {
  const { api, caller } = cluster;
  check("the regulator and the manager have its quarantined requests", [started], async () => {
    const { entries } = await api.requests.log.query({ log: "L1" });
    const rejected = stored.quarantined.filter((requestId) => requestId !== stored.released);
    expect(entries.map(({ requestId }) => requestId)).toEqual(expect.arrayContaining(rejected));
    const items = await cluster.quarantine();
    expect(items.map(({ requestId }) => requestId)).toEqual(stored.quarantined);
    expect(items.map(({ finding }) => finding)).toEqual([...(stored.rules ? ["rule", "rule"] : []), "attack"]);
    for (const { requestId } of items) await api.quarantine.item.query({ requestId });
    if (stored.released)
      expect((await api.quarantine.item.query({ requestId: stored.released })).state).toBe("released");
    // The first release did not group incidents.
    if (format > 1) expect(await api.incidents.groups.query({ limit: 100 })).not.toEqual([]);
  });
  check("its clients, blocks and rules apply", [started], async () => {
    expect((await api.clients.list.query()).map(({ client }) => client).sort()).toEqual(stored.clients.toSorted());
    const blocked = await call({ ...caller, localAddress: BLOCKED_ADDRESS }, "balance", { customer: 1 });
    expect(blocked.status).toBe(stored.hasBlock ? 403 : 200);
    expect((await api.rules.list.query()).rules.map(({ name }) => name).sort()).toEqual(stored.rules?.toSorted() ?? []);
    const deposit = await call(caller, "deposit", { customer: 20, account: "savings", amount: REJECTED_AMOUNT });
    expect(deposit.status).toBe(stored.rules ? 403 : 200);
  });
  check("its users log in, its subscriber is reached, and its audit log is intact", [started], async () => {
    for (const user of stored.users) expect((await postLogin({ ...cluster.access, ...user })).status).toBe(200);
    const tests = () => receiver.received.filter(({ purpose }) => purpose === "test").length;
    const before = tests();
    await api.subscriptions.testSend.mutate({ subscriptionId: stored.subscriptionId });
    await until("the test message", LIMIT_MS, () => tests() > before);
    expect(await api.audit.verify.mutate()).toMatchObject({ intact: true });
    expect((await api.audit.list.query({ limit: 1 })).total).toBeGreaterThan(stored.auditEntries);
  });
}

function checkService(cluster: LocalCluster, { versions, repairs }: Contents, needs: Need[]): void {
  const { api, caller } = cluster;
  check("its history passes the tests of its own bundle", needs, async () => {
    await cluster.redoubt("history", "check");
  });
  if (repairs)
    check("its planned repair can be applied, and its applied one undone", needs, async () => {
      const { planned, applied } = repairs;
      const savings = () =>
        Promise.all([planned, applied].map(async ({ customer }) => (await balance(caller, customer)).savings));
      const apply = (id: number) =>
        cluster.redoubt("repair", "apply", `${id}`, "--reason", "a test", "--include-later");
      const [plannedBefore, appliedBefore] = await savings();
      await apply(planned.id);
      await apply((await cluster.redoubt("repair", "undo", `${applied.id}`)).id);
      expect(await savings()).toEqual([plannedBefore - planned.amount, appliedBefore + applied.amount]);
    });
  check("both of its versions serve, and stop an attack", needs, async () => {
    const transfer = async () => {
      const { checking } = await balance(caller, 20);
      expect((await callUntilAnswered(caller, "transfer", { from: 20, to: 2, amount: 3 })).status).toBe(200);
      expect((await balance(caller, 20)).checking).toBe(checking - 3);
    };
    const current = async () => (await api.applications.status.query()).current;
    expect(await current()).toBe(versions[1]);
    await transfer();
    await api.applications.rollback.mutate({ to: versions[0], reason: "a test" });
    expect(await current()).toBe(versions[0]);
    await transfer();
    const { status } = await attack(cluster, { client: "oscar", address: "127.9.0.20", body: reworded("Another") });
    expect(status).toBe(403);
  });
}

function checkRelease(commit: string, source: "backup" | "folder"): void {
  const stored = contentsOf(commit);
  const cluster = useStoppedCluster(`${commit}-${source}`);
  const started = check("it starts in the current format", async () => {
    if (source === "backup") {
      const file = join(scratch.data, `${commit}.backup`);
      unpackBackup(commit, file);
      await cluster.redoubt("restore", file, "--port-base", `${cluster.portBase}`, "--allow-revoked-credentials");
    } else execFileSync("cp", ["-a", `${folders}/${commit}/.`, cluster.data]);
    cluster.portBase = clusterFileOf(cluster).portBase;
    cluster.caller.key = stored.clientKey;
    // By default, the masters reduce the history that is compared here once it is 30 days old.
    const { seconds } = await cluster.start(["--setting", "metadataRetentionMs=0"]);
    expect(clusterFileOf(cluster).dataFormat).toBe((await cluster.status()).dataFormat);
    return `${seconds.toFixed(1)} s`;
  });
  const compared = checkData(cluster, stored, started);
  checkRecords(cluster, stored, RELEASES[commit] as number, started);
  checkService(cluster, stored, [started, after([compared])]);
  checkMasters(cluster, "afterwards", [started]);
}

for (const commit of Object.keys(RELEASES)) {
  describe(`the backup of ${commit}`, () => checkRelease(commit, "backup"));
  if (folders) describe(`the folder of ${commit}`, () => checkRelease(commit, "folder"));
}
