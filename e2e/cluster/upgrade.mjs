/**
 * A data folder of an earlier release, a running cluster of it and a backup made by it: each goes over to this version with one `up`,
 * the running one while clients are served. Everything that people and clients had is there afterwards. The release is built from this
 * repository's history, which takes some minutes, unless `--old` names a folder where that is done.
 * Called with `--data <empty folder> --port-base <number> [--release <commit>] [--only running|stopped|backed-up] [--json]`.
 */
import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { assertAnswered, deposited, Load, repeatedCount, sumOfBalances } from "./bank.mjs";
import { Checks } from "./checks.mjs";
import { serversOf, start, status, stop } from "./cluster.mjs";
import { callUntilAnswered, closeConnections, send } from "./http.mjs";
import { endCommands, projectRoot, redoubtJson, until } from "./place.mjs";
import { checkMasters } from "./state-checks.mjs";

/** @typedef {import("./place.mjs").Place} Place */
/** @typedef {import("./http.mjs").Caller} Caller */
/** @typedef {import("./bank.mjs").Asked} Asked */
/** @typedef {(...args: string[]) => Promise<any>} Command of the release */
/** @typedef {{ client: Caller, console: { url: string, email: string, password: string } }} Started */

/** It had no backup command. */
const FIRST_RELEASE = "47233a7";
const run = promisify(execFile);
const CUSTOMERS = { first: 601, last: 660 };
const RATE_PER_SECOND = 20;
const CALM_ANSWERS = 60;
const EXECUTION_SERVERS = 4;
const BUILD_LIMIT_MS = 900_000;
const COMMAND_LIMIT_MS = 300_000;

const { values } = parseArgs({
  options: {
    data: { type: "string" },
    "port-base": { type: "string" },
    json: { type: "boolean" },
    release: { type: "string", default: FIRST_RELEASE },
    old: { type: "string" },
    only: { type: "string" },
  },
});
const data = /** @type {string} */ (values.data);
const portBase = Number(values["port-base"]);
const RELEASE = values.release;
const checks = new Checks();

async function buildRelease() {
  const folder = join(data, "release");
  await run("git", ["clone", "--quiet", "--shared", projectRoot, folder]);
  await run("git", ["checkout", "--quiet", RELEASE], { cwd: folder });
  await run("npm", ["run", "setup"], { cwd: folder, timeout: BUILD_LIMIT_MS, maxBuffer: 64_000_000 });
  return folder;
}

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
 * @param {string} folder the release, built
 * @param {string} name
 * @param {(old: Command, place: Place, load: Load) => Promise<void>} upgrade
 */
async function session(folder, name, upgrade) {
  const { first, last } = CUSTOMERS;
  const place = { data: join(data, name), portBase };
  const old = commandOf(folder, place);
  mkdirSync(place.data, { recursive: true });
  try {
    const started = await old("up", "--detach", "--port-base", String(portBase));
    const { client } = started;
    const before = await sumOfBalances(client, first, last);
    const records = await makeRecords(old, client);
    const load = new Load(client, { ...CUSTOMERS, ratePerSecond: RATE_PER_SECOND });
    await load.answers(CALM_ANSWERS);
    const isDone = await checks.check(`a ${name} cluster goes over to this version`, async () => {
      const startedAt = performance.now();
      await upgrade(old, place, load);
      return `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
    });
    const asked = await load.finish();
    if (!isDone) return;
    await checks.check(`no request failed (${name})`, async () => {
      assertAnswered(asked);
      return `${asked.length} requests, ${repeatedCount(asked)} repeated, none answered for at most ${longestGapMs(asked)} ms`;
    });
    await checks.check(`everything acknowledged is there, once (${name})`, () => checkKept(client, asked, before));
    await checks.check(`quarantine, clients, blocks, degrees and the administrator are there (${name})`, () =>
      checkRecords(place, started, records),
    );
    await checkMasters(checks, place, `(${name})`);
    await checks.check(`replicas can be added (${name})`, async () => {
      const flags = ["degree", "apply", "state-replica", "--count", "5"];
      const { value, seconds } = await redoubtJson(place, flags, { limitMs: COMMAND_LIMIT_MS });
      assert.equal(value.live, 5);
      return `${seconds.toFixed(1)} s`;
    });
  } finally {
    closeConnections();
    await stop(place);
  }
}

/** @type {Record<string, (old: Command, place: Place, load: Load) => Promise<void>>} by what the release's cluster is when `up` comes */
const upgrades = {
  async running(_old, place, load) {
    const pids = new Map(serversOf(await status(place)).map(({ name, pid }) => [name, pid]));
    await start(place);
    for (const { name, pid } of serversOf(await status(place))) assert.notEqual(pid, pids.get(name), name);
    await load.answers(CALM_ANSWERS);
  },
  async stopped(old, place, load) {
    await load.finish();
    await old("down");
    await start(place);
  },
  async "backed-up"(old, place, load) {
    await load.finish();
    const file = join(data, "release.backup");
    await old("backup", file);
    await old("down");
    rmSync(place.data, { recursive: true });
    await redoubtJson(place, ["restore", file], { limitMs: COMMAND_LIMIT_MS });
    await start(place);
  },
};

for (const signal of /** @type {const} */ (["SIGTERM", "SIGINT", "SIGHUP"])) {
  process.once(signal, () => {
    endCommands();
    const places = Object.keys(upgrades).map((name) => ({ data: join(data, name), portBase }));
    void Promise.all(places.map(stop)).finally(() => process.exit(1));
  });
}
try {
  let folder = values.old;
  await checks.check(`the release ${RELEASE} is built`, async () => {
    folder ??= await buildRelease();
  });
  for (const [name, upgrade] of Object.entries(upgrades)) {
    if (name === "backed-up" && RELEASE === FIRST_RELEASE) continue;
    if (folder !== undefined && (values.only ?? name) === name) await session(folder, name, upgrade);
  }
} catch (error) {
  await checks.check("the run itself", () => Promise.reject(error));
}
process.exitCode = checks.conclude();
