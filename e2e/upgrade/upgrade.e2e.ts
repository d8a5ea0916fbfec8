/**
 * Upgrades from an earlier release: a running cluster under load, one that was killed under load, a stopped one, and a backup.
 * Each takes one `up` and keeps all its data; E2E_UPGRADE chooses one of them. E2E_RELEASE names the commit, which is built from
 * this repository's history unless E2E_RELEASE_FOLDER names a built checkout.
 */
import { strict as assert } from "node:assert";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect } from "vitest";
import type { Cluster } from "../harness/cluster.ts";
import { type Caller, callUntilAnswered, type Json, send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { signalAll } from "../harness/processes.ts";
import { builtRelease } from "../harness/release.ts";
import { check, scratch, step, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { type Asked, assertAnswered, deposited, Load, repeatedCount, sumOfBalances } from "../load/bank.ts";
import { checkMasters } from "../service/state-checks.ts";
import { craftedBody } from "../support/attack.ts";
import { postLogin } from "../support/log-in.ts";
import { makeConsoleUsers } from "./console-users.ts";

/** This release had no backup command. */
const FIRST_RELEASE = "47233a7";

const CUSTOMERS = { first: 601, last: 660 };
const RATE_PER_SECOND = 20;
const CALM_ANSWERS = 60;
const EXECUTION_SERVERS = 4;
const PAUSE_MAX_MS = 15_000;
const COMMAND_LIMIT_MS = 300_000;
const SERVER_DOWN = /^(state-master|state-replica|execution-server|traffic-regulator)-\d+ is down$/;

const RELEASE = process.env.E2E_RELEASE ?? FIRST_RELEASE;
const CHECKS_CONSOLE_USERS = ![FIRST_RELEASE, "742ba4d", "ff5652bd"].includes(RELEASE);

/** Releases before 0.3.0 have other names for these commands. */
const HAS_FORMER_NAMES = !CHECKS_CONSOLE_USERS || RELEASE === "740c09da";

/** What people see of the cluster besides its service: an attack that was caught and its sender, a degree that was changed. */
const recordsOf = async (cluster: Cluster, hasFormerNames = false) => ({
  quarantine: await cluster.redoubt("quarantine", "list"),
  clients: (await cluster.redoubt("client", "list")).map(({ client, createdAt, blocked }: Json) => ({
    client,
    createdAt,
    blocked,
  })),
  hosts: await cluster.redoubt(hasFormerNames ? "hosts" : "block", "list"),
  degrees: Object.fromEntries(
    (await cluster.redoubt("degree", hasFormerNames ? "get" : "show")).map(({ component, wanted }: Json) => [
      component,
      wanted,
    ]),
  ),
});

async function makeRecords(old: Cluster, client: Caller) {
  const { key } = await old.redoubt("client", "add", "mallory");

  const attacker = { url: client.url, key, localAddress: "127.9.0.7" };
  const options = { body: craftedBody, headers: { "idempotency-key": "attack" } };
  const { status: answer } = await until("a final answer", COMMAND_LIMIT_MS, async () => {
    const reply = await send(attacker, "/v1/operations/import-statement", options);
    return reply.status === 401 || reply.status === 504 ? undefined : reply;
  });
  expect(answer).toBe(403);
  await old.redoubt("degree", "apply", "execution-server", "--count", String(EXECUTION_SERVERS));
  const records = await recordsOf(old, HAS_FORMER_NAMES);
  expect([records.quarantine.length, records.hosts.length]).toStrictEqual([1, 1]);
  return records;
}

function longestGapMs(asked: Asked[]) {
  const times = asked.map(({ answeredAt = 0 }) => answeredAt).sort((left, right) => left - right);
  return times.reduce((longest, time, at) => Math.max(longest, time - (times[at - 1] ?? time)), 0);
}

/** Every change that was acknowledged before is there, each key counts once. */
async function checkKept(caller: Caller, asked: Asked[], before: number) {
  const { first, last } = CUSTOMERS;
  expect(await sumOfBalances(caller, first, last)).toBe(before + deposited(asked));
  for (const { key, operation, input, reply } of asked) {
    const again = await callUntilAnswered(caller, operation, input, { idempotencyKey: key });
    expect(again.text, `${operation} ${key}`).toBe(reply?.text);
  }
  const after = await sumOfBalances(caller, first, last);
  expect(after).toBe(before + deposited(asked));
  return `${asked.length} changes, ${after} cents`;
}

async function checkRecords(cluster: LocalCluster, records: object) {
  expect(await recordsOf(cluster)).toStrictEqual(records);
  const { degrees } = await cluster.status();
  expect(degrees["execution-server"].live).toBe(EXECUTION_SERVERS);
  const login = await postLogin(cluster.access);
  const answer = await login.text();
  expect(login.status, answer).toBe(200);
  expect(typeof JSON.parse(answer).token, `a password is enough, as before: ${answer}`).toBe("string");
}

/** @param release gives the folder of the built release */
function checkUpgrade(
  name: string,
  release: () => Promise<string>,
  upgrade: (old: Cluster, cluster: LocalCluster, load: Load) => Promise<void>,
) {
  const cluster = useStoppedCluster(name);
  const prepared = step(async () => {
    const old = cluster.with({ checkout: await release() });
    const { started } = await old.start();
    const before = await sumOfBalances(started.client, CUSTOMERS.first, CUSTOMERS.last);
    const records = await makeRecords(old, started.client);
    const users = CHECKS_CONSOLE_USERS ? await makeConsoleUsers(old) : undefined;
    // A killed cluster answers nothing until `up` has started it, so requests are retried for as long as that may take.
    const load = new Load(started.client, {
      ...CUSTOMERS,
      ratePerSecond: RATE_PER_SECOND,
      deadlineMs: COMMAND_LIMIT_MS,
    });
    await load.answers(CALM_ANSWERS);
    return { old, started, before, records, users, load };
  });
  let asked: Asked[] = [];
  const upgraded = check("it is upgraded to this version", async () => {
    const { old, load } = await prepared();
    const startedAt = performance.now();
    try {
      await upgrade(old, cluster, load);
      return `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
    } finally {
      asked = await load.finish();
    }
  });
  check("no request failed", [upgraded], async () => {
    assertAnswered(asked);
    if (name === "running" && process.env.E2E_TIMED === "yes")
      assert.ok(longestGapMs(asked) <= PAUSE_MAX_MS, `no reply for ${longestGapMs(asked)} ms`);
    return `${asked.length} requests, ${repeatedCount(asked)} retried, none answered for at most ${longestGapMs(asked)} ms`;
  });
  check("every acknowledged change is there exactly once", [upgraded], async () => {
    const { started, before } = await prepared();
    return checkKept(started.client, asked, before);
  });
  check("the quarantine, clients, blocks, degrees and administrator are kept", [upgraded], async () => {
    const { records } = await prepared();
    await checkRecords(cluster, records);
  });
  if (CHECKS_CONSOLE_USERS)
    check(
      "console passwords and second factors work, and only a restore ends sessions and invitations",
      [upgraded],
      async () => {
        const { users } = await prepared();
        await users?.check(name === "backed-up");
      },
    );
  checkMasters(cluster, "after the upgrade", [upgraded]);
  check("replicas can be added", [upgraded], async () => {
    const flags = ["degree", "apply", "state-replica", "--count", "5"];
    const { value, seconds } = await cluster.timed(...flags);
    expect(value.live).toBe(5);
    return `${seconds.toFixed(1)} s`;
  });
}

/** by what the release's cluster is when `up` comes */
const upgrades: Record<string, (old: Cluster, cluster: LocalCluster, load: Load) => Promise<void>> = {
  async running(_old, cluster, load) {
    const pids = new Map((await cluster.servers()).map(({ name, pid }) => [name, pid]));
    const since = Date.now();
    await cluster.start();
    for (const { name, pid } of await cluster.servers()) expect(pid, name).not.toBe(pids.get(name));
    await load.answers(CALM_ANSWERS);
    const opened = (await cluster.incidents()).filter(({ openedAt }) => Date.parse(openedAt) >= since);
    const falseAlarms = opened.filter(({ title }) => SERVER_DOWN.test(title));
    expect(falseAlarms).toStrictEqual([]);
  },
  async killed(old, cluster, load) {
    const before = await old.redoubt("status");
    const pids = [...before.processes, ...before.nodes.flatMap((node: Json) => node.servers)].flatMap(
      ({ pid }) => pid ?? [],
    );
    // Frozen first, so that no agent restarts what is killed before it.
    for (const signal of ["SIGSTOP", "SIGKILL"] as const) signalAll(pids, signal);
    await cluster.start();
    await load.answers(CALM_ANSWERS);
  },
  async stopped(old, cluster, load) {
    await load.finish();
    await old.redoubt("down");
    await cluster.start();
  },
  async "backed-up"(old, cluster, load) {
    await load.finish();
    const file = join(scratch.data, "release.backup");
    await old.redoubt("backup", file);
    await old.redoubt("down");
    rmSync(cluster.data, { recursive: true });
    await cluster.redoubt("restore", file, "--allow-revoked-credentials");
    await cluster.start();
  },
};

const release = step(() => builtRelease(RELEASE));
check(`the release ${RELEASE} builds`, release);
for (const [name, upgrade] of Object.entries(upgrades)) {
  if (name === "backed-up" && RELEASE === FIRST_RELEASE) continue;
  if (name !== (process.env.E2E_UPGRADE ?? name)) continue;
  describe(`a ${name} cluster`, () => checkUpgrade(name, release, upgrade));
}
