/**
 * `npm run bench:retention`: how much disk a transfer takes without retention, and whether disk and memory stay level with it. The
 * second cluster then loses a replica's journal, and gets flipped bits in another's journal and snapshot.
 */
import { mkdirSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { readFlags } from "./flags.mjs";
import { memoryOf } from "./processes.mjs";
import { diskOf } from "./retention/disk.mjs";
import { flipBits, wipeReplica } from "./retention/faults.mjs";
import { Session } from "./session.mjs";
import { startRedoubt } from "./systems.mjs";

const USAGE = `npm run bench:retention -- [--requests 1000000] [--only growth|level] [--json]
Measures the disk space per transfer without retention, and disk and memory with it. Then wipes a replica and flips bits.
  --requests  transfers with retention on; the first point, and the run without retention, have 30 % of them
  --only      growth: only the run without retention; level: only the run with it
  --json      end with the result as one line of JSON
Exits with 1 if a request, the rebuild or a repair fails, or if a target is missed. Runs of fewer than 1000000 requests have no
targets, because logs and caches are still filling.
`;
const BANK = fileURLToPath(new URL("../examples/bank", import.meta.url));
const CUSTOMERS = 1_000;
const JUDGED_FROM = 1_000_000;
const FIRST_SHARE = 0.3;
const BYTES_PER_TRANSFER_MAX = 5_000;
const GROWTH_MAX = 0.2;
const MIB = 1024 * 1024;
/** The size limit is reached after about a tenth of the requests, long before the first point. */
const LIMIT_BYTES_PER_REQUEST = 100;
const PRINT_EVERY = 50_000;
const SAMPLE_MS = 3_000;

const { flags, refuse } = readFlags("bench:retention", USAGE, {
  requests: { type: "string", default: "1000000" },
  only: { type: "string", default: "" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
const requests = Number(flags.requests);
if (!/^\d+$/.test(flags.requests) || requests < 40_000 || requests > 15_000_000)
  refuse("--requests: a whole number from 40000 to 15000000 expected");
if (!["", "growth", "level"].includes(flags.only)) refuse("--only: growth or level expected");
const first = Math.round(requests * FIRST_SHARE);
const limitMib = Math.max(16, Math.round((requests * LIMIT_BYTES_PER_REQUEST) / MIB));
const scrubPeriodMs = limitMib * 1_000;
const recoveryLimitMs = 60_000 + 3 * scrubPeriodMs;
const session = new Session(flags.data, Number(flags["port-base"]));

/** @typedef {Record<string, number>} Sizes bytes by item */

/** @param {string} name @param {string[]} settings @returns {Promise<string>} the data folder */
async function start(name, settings) {
  const folder = join(flags.data, "retention", name);
  /** @type {import("./session.mjs").Start} */
  const up = (application, place) => {
    mkdirSync(folder);
    const given = settings.flatMap((setting) => ["--setting", setting]);
    return startRedoubt(application, { ...place, folder }, ["--production", ...given]);
  };
  await session.start("retention", { folder: BANK, computes: false }, { [name]: up });
  return join(folder, "cluster");
}

/** @param {string} name @param {string} workload @param {number} [count] */
async function load(name, workload, count) {
  const options = { customers: CUSTOMERS, requests: count };
  const result = await session.load(name, { workload, options, callers: 100, seconds: 0, retries: true });
  if (result.wrong.length > 0) throw new Error(`${workload}: ${JSON.stringify(result.statuses)}, ${result.wrong[0]}`);
  return result;
}

/** @param {string} name @param {number} from @param {number} to */
async function transfers(name, from, to) {
  for (let done = from; done < to; done += PRINT_EVERY) {
    const count = Math.min(PRINT_EVERY, to - done);
    const { elapsedMs, latencyMs } = await load(name, "transfer", count);
    const rate = Math.round((count * 1_000) / elapsedMs);
    session.print(`${name}: ${done + count} transfers, ${rate}/s, slowest ${Math.round(latencyMs.max)} ms`);
  }
}

/** @param {Sizes} sizes */
const sumOf = (sizes) => Object.values(sizes).reduce((sum, bytes) => sum + bytes, 0);

/** @param {Sizes[]} samples @returns {Sizes} */
function meanOf(samples) {
  const items = [...new Set(samples.flatMap(Object.keys))];
  const mean = (/** @type {string} */ item) =>
    samples.reduce((sum, each) => sum + (each[item] ?? 0), 0) / samples.length;
  return Object.fromEntries(items.map((item) => [item, Math.round(mean(item))]));
}

/** Over the second half of the run, when most of the bounded files have reached their size. */
async function measureGrowth() {
  const data = await start("unlimited", []);
  const half = Math.round(first / 2);
  await transfers("unlimited", 0, half);
  const before = diskOf(data);
  await transfers("unlimited", half, first);
  const after = diskOf(data);
  await session.stopSystems();
  const each = Object.entries(after).map(([item, bytes]) => [item, (bytes - (before[item] ?? 0)) / (first - half)]);
  const byItem = meanOf([Object.fromEntries(each)]);
  const bytesPerTransfer = sumOf(byItem);
  return {
    from: half,
    to: first,
    bytesPerTransfer,
    byItem,
    disk: after,
    isMet: bytesPerTransfer <= BYTES_PER_TRANSFER_MAX,
  };
}

/**
 * History is dropped in steps and garbage is collected in cycles, so a point is the mean over the last requests before it.
 * @param {string} data @param {number} from @param {number} to
 */
async function pointAt(data, from, to) {
  const sampledFrom = to - Math.round(first / 5);
  await transfers("limited", from, sampledFrom);
  const components = await session.system("limited").components();
  /** @type {{ disk: Sizes[], memory: Sizes[] }} */
  const samples = { disk: [], memory: [] };
  const sample = () => {
    samples.disk.push(diskOf(data));
    samples.memory.push(memoryOf(components).proportional);
  };
  const timer = setInterval(sample, SAMPLE_MS);
  await transfers("limited", sampledFrom, to).finally(() => clearInterval(timer));
  sample();
  const { horizon, hold } = await session.cluster("limited").redoubt("history", "retention", "show");
  if (hold !== null) session.print(`limited: history is kept beyond its limit. ${hold.text}`);
  return { requests: to, horizonSlot: horizon?.slot ?? 0, disk: meanOf(samples.disk), memory: meanOf(samples.memory) };
}

async function measureLevel() {
  // With the default window of a day nothing would be dropped, and with the default period nothing scrubbed.
  const data = await start("limited", ["idempotencyWindowMs=10000", `scrubPeriodMs=${scrubPeriodMs}`]);
  await session.cluster("limited").redoubt("history", "retention", "set", "--max-size", `${limitMib}MiB`);
  const money = (await load("limited", "money")).outcome;
  const early = await pointAt(data, 0, first);
  const late = await pointAt(data, first, requests);
  if (late.horizonSlot <= early.horizonSlot) throw new Error("the horizon did not move between the two points");
  const ratio = (/** @type {"disk" | "memory"} */ of) => Number((sumOf(late[of]) / sumOf(early[of])).toFixed(3));
  const ratios = { disk: ratio("disk"), memory: ratio("memory") };
  const isMet = Object.values(ratios).every((each) => each <= 1 + GROWTH_MAX);
  return { money, level: { limitMib, early, late, ratios, isMet } };
}

/** @param {string} line */
const print = (line) => process.stdout.write(`${line}\n`);

/** @param {string} target @param {boolean} isMet */
async function judge(target, isMet) {
  if (requests < JUDGED_FROM) return void print(`This run is too short to be held to the target of ${target}.`);
  await attempt("target", async () => {
    if (!isMet) throw new Error(`${target} was missed`);
    print(`The target of ${target} was met.`);
  });
}

/** @param {string} title @param {Sizes[]} columns @param {number} unit */
function printSizes(title, columns, unit) {
  const row = (/** @type {string} */ item, /** @type {number[]} */ values) =>
    print(`  ${item.padEnd(34)}${values.map((value) => (value / unit).toFixed(0).padStart(8)).join("")}`);
  print(title);
  for (const [item] of Object.entries(columns.at(-1) ?? {}).sort(([, one], [, other]) => other - one))
    row(
      item,
      columns.map((sizes) => sizes[item] ?? 0),
    );
  row("total", columns.map(sumOf));
}

/** @type {Record<string, unknown> & { passed: number, failed: number }} */
const report = { requests, cpu: cpus()[0]?.model, cpus: cpus().length, passed: 0, failed: 0 };

/** @param {string} name @param {() => Promise<void>} work */
async function attempt(name, work) {
  try {
    await work();
    report.passed += 1;
  } catch (error) {
    report.failed += 1;
    process.exitCode = 1;
    process.stderr.write(`bench:retention: ${name}: ${error instanceof Error ? error.message : error}\n`);
  }
}

async function growthPart() {
  const growth = await measureGrowth();
  report.growth = growth;
  printSizes(`Without retention, bytes per transfer from ${growth.from} to ${growth.to}:`, [growth.byItem], 1);
  await judge(`at most ${BYTES_PER_TRANSFER_MAX} bytes`, growth.isMet);
}

async function levelPart() {
  await session.stopSystems();
  const { money, level } = await measureLevel();
  const { early, late, ratios } = level;
  report.level = level;
  for (const of of /** @type {const} */ (["disk", "memory"]))
    printSizes(
      `With a limit of ${limitMib} MiB, ${of} in MiB at ${first} and ${requests}:`,
      [early[of], late[of]],
      MIB,
    );
  print(`Disk ×${ratios.disk}, memory ×${ratios.memory}.`);
  await judge(`at most ×${1 + GROWTH_MAX}`, level.isMet);
  await attempt("rebuild", async () => {
    const rebuild = await wipeReplica(session.cluster("limited"), "state-replica-2", recoveryLimitMs);
    report.rebuild = rebuild;
    print(
      `A wiped replica was a member again after ${rebuild.ms} ms, from the snapshot of slot ${rebuild.horizonSlot}.`,
    );
  });
  await attempt("repair", async () => {
    const repairs = await flipBits(session.cluster("limited"), "state-replica-3", recoveryLimitMs);
    report.repairs = repairs;
    print(
      `Flipped bits were repaired after ${repairs.snapshotMs} ms (snapshot) and ${repairs.journalMs} ms (journal).`,
    );
  });
  await attempt("balances", async () => {
    await load("limited", "transfer", CUSTOMERS);
    const { outcome } = await load("limited", "money");
    if (outcome !== money) throw new Error(`the customers have ${outcome} cents instead of ${money}`);
    print("The sum of all balances is unchanged.");
  });
}

try {
  if (flags.only !== "level") await attempt("without retention", growthPart);
  if (flags.only !== "growth") await attempt("with retention", levelPart);
  if (flags.json) print(JSON.stringify(report));
} finally {
  await session.close();
}
