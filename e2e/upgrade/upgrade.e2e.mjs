/**
 * Upgrades from an earlier release: a running cluster under load, one that was killed under load, a stopped one, and a backup.
 * Each takes one `up` and keeps all its data; E2E_UPGRADE chooses one of them. E2E_RELEASE names the commit, which is built from
 * this repository's history unless E2E_RELEASE_FOLDER names a built checkout.
 */
import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe } from "vitest";
import { assertAnswered, deposited, Load, repeatedCount, sumOfBalances } from "../load/bank.mjs";
import { checkMasters } from "../service/state-checks.mjs";
import { serversOf, start, status } from "../cluster/cluster.mjs";
import { check, step, usePlace } from "../cluster/harness.mjs";
import { callUntilAnswered, send } from "../cluster/http.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";
import { builtRelease } from "../harness/release.mjs";
import { incidents } from "../cluster/scenes.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */
/** @typedef {import("../load/bank.mjs").Asked} Asked */
/** @typedef {(...args: string[]) => Promise<any>} Command of the release */
/** @typedef {{ client: Caller, console: { url: string, email: string, password: string } }} Started */

/** This release had no backup command. */
const FIRST_RELEASE = "47233a7";
const run = promisify(execFile);
const CUSTOMERS = { first: 601, last: 660 };
const RATE_PER_SECOND = 20;
const CALM_ANSWERS = 60;
const EXECUTION_SERVERS = 4;
const PAUSE_MAX_MS = 15_000;
const COMMAND_LIMIT_MS = 300_000;
const SERVER_DOWN = /^(state-master|state-replica|execution-server|traffic-regulator)-\d+ is down$/;

const RELEASE = process.env.E2E_RELEASE ?? FIRST_RELEASE;
const root = usePlace();

/** @param {string} folder the release, built @param {Place} place @returns {Command} */
const commandOf =
  (folder, place) =>
  async (...args) => {
    const command = [join(folder, "apps/cli/bin/redoubt.mjs"), ...args, "--data", place.data, "--json"];
    const { stdout } = await run(process.execPath, command, { cwd: folder, timeout: COMMAND_LIMIT_MS });
    return JSON.parse(stdout);
  };

/**
 * What people see of the cluster besides its service: an attack that was caught and its sender, a degree that was changed.
 * @param {Command} redoubt
 */
const recordsOf = async (redoubt) => ({
  quarantine: await redoubt("quarantine", "list"),
  clients: (await redoubt("client", "list")).map(({ client, createdAt, blocked }) => ({ client, createdAt, blocked })),
  hosts: await redoubt("hosts"),
  degrees: Object.fromEntries((await redoubt("degree", "get")).map(({ component, wanted }) => [component, wanted])),
});

/** @param {Command} old @param {Caller} client */
async function makeRecords(old, client) {
  const { key } = await old("client", "add", "mallory");
  const body = readFileSync(`${projectRoot}examples/bank/attacks/import-statement.json`, "utf8");
  const attacker = { url: client.url, key, localAddress: "127.9.0.7" };
  const { status: answer } = await until("an answer other than 401", COMMAND_LIMIT_MS, async () => {
    const reply = await send(attacker, "/v1/operations/import-statement", { body });
    return reply.status === 401 ? undefined : reply;
  });
  assert.equal(answer, 403);
  await old("degree", "apply", "execution-server", "--count", String(EXECUTION_SERVERS));
  const records = await recordsOf(old);
  assert.deepEqual([records.quarantine.length, records.hosts.length], [1, 1]);
  return records;
}

/** @param {Asked[]} asked */
function longestGapMs(asked) {
  const times = asked.map(({ answeredAt = 0 }) => answeredAt).sort((left, right) => left - right);
  return times.reduce((longest, time, at) => Math.max(longest, time - (times[at - 1] ?? time)), 0);
}

/**
 * Every change that was acknowledged before is there, each key counts once.
 * @param {Caller} caller
 * @param {Asked[]} asked
 * @param {number} before
 */
async function checkKept(caller, asked, before) {
  const { first, last } = CUSTOMERS;
  assert.equal(await sumOfBalances(caller, first, last), before + deposited(asked));
  for (const { key, operation, input, reply } of asked) {
    const again = await callUntilAnswered(caller, operation, input, { idempotencyKey: key });
    assert.equal(again.text, reply?.text, `${operation} ${key}`);
  }
  const after = await sumOfBalances(caller, first, last);
  assert.equal(after, before + deposited(asked));
  return `${asked.length} changes, ${after} cents`;
}

/** @param {Place} place @param {Started} started by the release @param {object} records */
async function checkRecords(place, started, records) {
  const redoubt = async (/** @type {string[]} */ ...args) => (await redoubtJson(place, args)).value;
  assert.deepEqual(await recordsOf(redoubt), records);
  const { degrees } = await status(place);
  assert.equal(degrees["execution-server"].live, EXECUTION_SERVERS);
  const { url, email, password } = started.console;
  const login = await fetch(`${url}/api/auth/sign-in/email`, {
    method: "POST",
    headers: { "content-type": "application/json", origin: url },
    body: JSON.stringify({ email, password }),
  });
  const answer = await login.text();
  assert.equal(login.status, 200, answer);
  assert.equal(typeof JSON.parse(answer).token, "string", `a password is enough, as before: ${answer}`);
}

/**
 * @param {string} name
 * @param {() => Promise<string>} release gives the folder of the built release
 * @param {(old: Command, place: Place, load: Load) => Promise<void>} upgrade
 */
function checkUpgrade(name, release, upgrade) {
  const place = usePlace(name);
  const prepared = step(async () => {
    const old = commandOf(await release(), place);
    /** @type {Started} */
    const started = await old("up", "--detach", "--port-base", String(place.portBase));
    const before = await sumOfBalances(started.client, CUSTOMERS.first, CUSTOMERS.last);
    const records = await makeRecords(old, started.client);
    // A killed cluster answers nothing until `up` has started it, so requests are retried for as long as that may take.
    const load = new Load(started.client, {
      ...CUSTOMERS,
      ratePerSecond: RATE_PER_SECOND,
      deadlineMs: COMMAND_LIMIT_MS,
    });
    await load.answers(CALM_ANSWERS);
    return { old, started, before, records, load };
  });
  /** @type {Asked[]} */
  let asked = [];
  const upgraded = check("it is upgraded to this version", async () => {
    const { old, load } = await prepared();
    const startedAt = performance.now();
    try {
      await upgrade(old, place, load);
      return `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
    } finally {
      asked = await load.finish();
    }
  });
  check("no request failed", [upgraded], async () => {
    assertAnswered(asked);
    if (name === "running") assert.ok(longestGapMs(asked) <= PAUSE_MAX_MS, `no reply for ${longestGapMs(asked)} ms`);
    return `${asked.length} requests, ${repeatedCount(asked)} retried, none answered for at most ${longestGapMs(asked)} ms`;
  });
  check("every acknowledged change is there exactly once", [upgraded], async () => {
    const { started, before } = await prepared();
    return checkKept(started.client, asked, before);
  });
  check("the quarantine, clients, blocks, degrees and administrator are kept", [upgraded], async () => {
    const { started, records } = await prepared();
    await checkRecords(place, started, records);
  });
  checkMasters(place, "after the upgrade", [upgraded]);
  check("replicas can be added", [upgraded], async () => {
    const flags = ["degree", "apply", "state-replica", "--count", "5"];
    const { value, seconds } = await redoubtJson(place, flags, { limitMs: COMMAND_LIMIT_MS });
    assert.equal(value.live, 5);
    return `${seconds.toFixed(1)} s`;
  });
}

/** @param {number} pid @param {string} signal */
function signalIfAlive(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== "ESRCH") throw error;
  }
}

/** @type {Record<string, (old: Command, place: Place, load: Load) => Promise<void>>} by what the release's cluster is when `up` comes */
const upgrades = {
  async running(_old, place, load) {
    const pids = new Map(serversOf(await status(place)).map(({ name, pid }) => [name, pid]));
    const since = Date.now();
    await start(place);
    for (const { name, pid } of serversOf(await status(place))) assert.notEqual(pid, pids.get(name), name);
    await load.answers(CALM_ANSWERS);
    const opened = (await incidents(place)).filter(({ openedAt }) => Date.parse(openedAt) >= since);
    const falseAlarms = opened.filter(({ title }) => SERVER_DOWN.test(title));
    assert.deepEqual(falseAlarms, []);
  },
  async killed(old, place, load) {
    const before = await old("status");
    const pids = [...before.processes, ...serversOf(before)].flatMap(({ pid }) => pid ?? []);
    // Frozen first, so that no agent restarts what is killed before it.
    for (const signal of ["SIGSTOP", "SIGKILL"]) for (const pid of new Set(pids)) signalIfAlive(pid, signal);
    await start(place);
    await load.answers(CALM_ANSWERS);
  },
  async stopped(old, place, load) {
    await load.finish();
    await old("down");
    await start(place);
  },
  async "backed-up"(old, place, load) {
    await load.finish();
    const file = join(root.data, "release.backup");
    await old("backup", file);
    await old("down");
    rmSync(place.data, { recursive: true });
    await redoubtJson(place, ["restore", file], { limitMs: COMMAND_LIMIT_MS });
    await start(place);
  },
};

const release = step(async () => builtRelease(RELEASE, join(root.data, "release")));
check(`the release ${RELEASE} builds`, release);
for (const [name, upgrade] of Object.entries(upgrades)) {
  if (name === "backed-up" && RELEASE === FIRST_RELEASE) continue;
  if (name !== (process.env.E2E_UPGRADE ?? name)) continue;
  describe(`a ${name} cluster`, () => checkUpgrade(name, release, upgrade));
}
