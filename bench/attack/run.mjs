/** `npm run bench:attack`: how Conduit with three planted defects serves its users under attack. bench/README.md has the method. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { LocalCluster } from "../../e2e/harness/local-cluster.ts";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { writeConduitWith } from "../../tooling/test/conduit/defects.mjs";
import { registerVisitors } from "../../tooling/test/conduit/visitors.mjs";
import { readFlags } from "../flags.mjs";
import { componentsOf } from "../processes.mjs";
import { HEAVY_LOADS, keepSending } from "./heavy-loads.mjs";
import { measureOverload, onSeparateCores } from "./overload.mjs";
import { figuresOf, heavyFiguresOf, reportOf } from "./report.mjs";
import { atRate, DESCRIPTION, failingRequest, honestRequest, isSuccess } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Visitor} Visitor */

const USERS = 50;
/** A user is established after 20. */
const WARM_UP_REQUESTS = 40;
const WARM_UP_ROUNDS = 3;
const CAPACITY_SECONDS = 10;
/** A heavy load alternates with its baseline, so that a slow minute of the machine affects both. */
const TURNS = 4;
const POISONED_ARTICLES = 7;
const LIST_MAX = 500;
const ARTICLES_PER_USER = 6;
/** Large articles come last, because they stay in the lists. */
const LOADS = ["lists", "logins", "accounts", "overload", "failing", "articles"];

const USAGE = `npm run bench:attack -- [flags]

Conduit with three planted defects serves ${USERS} established users at a third of its capacity, alone, beside heavy
callers, and while fresh accounts send failing requests. Exits with 1 if a target is missed.

  --seconds <n>    duration of the failing requests (default: 300); every other period is in proportion
  --only <loads>   some of ${LOADS.join(",")}
  --rate <n>       failing requests a second, each from an account and an address of its own (default: 5)
  --any-speed      report a missed speed target, but exit with 1 only for the others
  --data <folder>  --port-base <n>  --json  --help
`;
const { flags, refuse } = readFlags("bench:attack", USAGE, {
  seconds: { type: "string", default: "300" },
  only: { type: "string", default: LOADS.join() },
  rate: { type: "string", default: "5" },
  "any-speed": { type: "boolean", default: false },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});

/** @param {"seconds" | "rate"} name @param {number} min @param {number} max */
function whole(name, min, max) {
  const value = /^\d+$/.test(flags[name]) ? Number(flags[name]) : Number.NaN;
  return value >= min && value <= max ? value : refuse(`--${name}: expected a whole number from ${min} to ${max}`);
}

const [seconds, rate] = [whole("seconds", 10, 1_200), whole("rate", 1, 50)];
const loads = flags.only.split(",");
if (loads.some((name) => !LOADS.includes(name))) refuse(`--only: expected some of ${LOADS.join(", ")}`);
if (flags.data === "") refuse("--data: expected a folder");
const place = { data: join(flags.data, "cluster"), portBase: Number(flags["port-base"]) || (await freePortBlock()) };
const cluster = new LocalCluster(place);

/** @param {string} line */
const log = (line) => process.stderr.write(`${line}\n`);

/** Every user sends one request after another. @param {Visitor[]} users @param {string[]} slugs */
async function measureCapacity(users, slugs) {
  let number = 0;
  const warmUp = async (/** @type {Visitor} */ user) => {
    for (let count = 0; count < WARM_UP_REQUESTS; count++) await honestRequest(user, slugs, number++);
  };
  await Promise.all(users.map(warmUp));
  const endsAt = performance.now() + 1_000 * CAPACITY_SECONDS;
  let served = 0;
  const call = async (/** @type {Visitor} */ user) => {
    while (performance.now() < endsAt) if (isSuccess(await honestRequest(user, slugs, number++))) served++;
  };
  await Promise.all(users.map(call));
  return served / CAPACITY_SECONDS;
}

/** Any sanction follows a quarantined request, and is named in responses. @param {Visitor[]} users */
async function countSanctioned(users) {
  let count = 0;
  for (const user of users) {
    const { items } = await cluster.api.quarantine.list.query({ host: user.address, limit: 1 });
    const answer = await user.settle("PUT", "/api/user", { user: { bio: "Still here" } });
    if (items.length > 0 || !isSuccess(answer)) count++;
  }
  return count;
}

async function primaryRegulator() {
  /** @type {{ nodes: { servers: { name: string, component: string, role: string | null, pid: number | null }[] }[] }} */
  const { nodes } = await cluster.api.cluster.status.query();
  const servers = nodes.flatMap((node) => node.servers);
  const primary = servers.find(({ component, role }) => component === "traffic-regulator" && role === "primary");
  if (!primary?.pid) throw new Error("no regulator is the primary");
  return { data: place.data, name: primary.name, pid: primary.pid };
}

/** @param {string} url */
async function prepare(url) {
  const [poisoner] = await registerVisitors(url, "poisoner", 1, 29);
  const users = await registerVisitors(url, "user", USERS, 30);
  /** @type {{ honest: string[], poisoned: string[] }} */
  const slugs = { honest: [], poisoned: [] };
  for (let index = 0; poisoner && index < POISONED_ARTICLES; index++)
    slugs.poisoned.push(await poisoner.publish(`Offer ${index}`, "Just for {{email}}"));
  for (let round = 0; round < ARTICLES_PER_USER; round++)
    slugs.honest.push(
      ...(await Promise.all(users.map((user) => user.publish(`Notes ${round} of ${user.name}`, DESCRIPTION)))),
    );
  log("measuring the capacity");
  // A cold cluster would give a low rate and a slow baseline, which flatter every ratio.
  for (let round = 0; round < WARM_UP_ROUNDS; round++) await measureCapacity(users, slugs.honest);
  return { url, users, slugs };
}

/** Each load leaves more data, which lowers the capacity. @param {Awaited<ReturnType<typeof prepare>>} service */
async function calibrate({ users, slugs }) {
  const capacity = await measureCapacity(users, slugs.honest);
  /** @param {number} duration */
  const serve = (duration) =>
    atRate(capacity / 3, duration, (number) =>
      honestRequest(/** @type {Visitor} */ (users[number % USERS]), slugs.honest, number),
    );
  log(`${(capacity / 3).toFixed(0)} honest requests a second`);
  return { capacity, serve };
}

/** @param {string} url */
async function measure(url) {
  const service = await prepare(url);
  const { users, slugs } = service;
  /** @type {import("./report.mjs").Results} */
  const results = { capacity: await measureCapacity(users, slugs.honest), heavy: [] };
  for (const name of LOADS.filter((each) => loads.includes(each))) {
    const load = HEAVY_LOADS[name];
    if (load) {
      log(`the same beside ${load.title}`);
      results.heavy.push(await measureHeavy(service, load));
    } else if (name === "failing") results.failing = await measureFailing(service);
    else {
      log("ten times the callers that saturate the cluster, and ten times its rate");
      const run = { regulator: await primaryRegulator(), url, users, slugs: slugs.honest, seconds: seconds / 5 };
      results.overload = await onSeparateCores(componentsOf(await cluster.status()), () => measureOverload(run));
    }
  }
  return results;
}

/** @param {Awaited<ReturnType<typeof prepare>>} service @param {import("./heavy-loads.mjs").HeavyLoad} load */
async function measureHeavy(service, load) {
  const connections = await load.prepare(service.url, service.slugs.honest);
  const { serve } = await calibrate(service);
  const turns = [];
  for (const duration of load.isContinuous ? [seconds / 5] : Array(TURNS).fill(seconds / 10)) {
    const quiet = await serve(duration);
    const [beside, own] = await Promise.all([serve(duration), keepSending(connections, duration)]);
    turns.push({ quiet, beside, own });
  }
  return heavyFiguresOf(load.title, turns);
}

/** @param {Awaited<ReturnType<typeof prepare>>} service */
async function measureFailing({ url, users, slugs }) {
  log(`registering ${rate * seconds} accounts for the attack`);
  const attackers = await registerVisitors(url, "fresh", rate * seconds, 31);
  const { capacity, serve } = await calibrate({ url, users, slugs });
  const quiet = await serve(seconds);
  log(`${rate} failing requests a second for ${seconds} s`);
  const attack = atRate(rate, seconds, (number) =>
    failingRequest(/** @type {Visitor} */ (attackers[number]), slugs, number),
  );
  const [attacked, failing] = await Promise.all([serve(seconds), attack]);
  const sanctioned = await countSanctioned(users);
  /** @type {{ title: string }[]} */
  const incidents = await cluster.api.incidents.list.query({ limit: LIST_MAX });
  const discarded = incidents.filter(({ title }) => title.includes(" was discarded")).length;
  return figuresOf({ capacity, quiet, attacked, failing, sanctioned, discarded });
}

for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]))
  process.once(signal, () => void cluster.stop().finally(() => process.exit(1)));

try {
  const application = join(flags.data, "application");
  mkdirSync(place.data, { recursive: true, mode: 0o755 });
  writeConduitWith(application, ["template in a comment", "template in a bio", "template in a stored article"]);
  const { started } = await cluster.start(["--production", "--app", application]);
  const results = await measure(started.client.url);
  const { lines, missed, faults } = reportOf(results);
  const { failing, ...others } = results;
  for (const line of lines) process.stdout.write(`${line}\n`);
  const failed = (flags["any-speed"] ? faults : missed).length;
  const counts = { passed: failed === 0 ? 1 : 0, failed };
  if (flags.json) process.stdout.write(`${JSON.stringify({ ...failing, ...others, missed, faults, ...counts })}\n`);
  process.exitCode = failed === 0 ? 0 : 1;
} catch (error) {
  const { message } = /** @type {Error} */ (error);
  log(`bench:attack: ${message}`);
  if (flags.json) process.stdout.write(`${JSON.stringify({ error: message })}\n`);
  process.exitCode = 1;
} finally {
  await cluster.stop();
}
