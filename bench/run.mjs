/**
 * `npm run bench`: measures a request's cost per component and a cluster's speed, against servers that do the same work
 * without its protection, in the same run and under the same load. This folder has all the benchmarks. Progress goes to
 * standard error and tables to standard output; with `--json` the last line is JSON.
 */
import { writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePortBlock } from "../tooling/setup/ports.mjs";
import { currentCommit } from "../tooling/test/results.mjs";
import { measureConduit } from "./conduit.mjs";
import { assertEqualWork } from "./equal-work.mjs";
import { measureEvaluation } from "./evaluation/measure.mjs";
import { csvOf, pageOf } from "./evaluation/page.mjs";
import { fetchPeers } from "./fetch-peers.mjs";
import { measureGrowth } from "./growth.mjs";
import { measureIdle } from "./idle.mjs";
import { grownComponents, keepCosts } from "./kept-costs.mjs";
import { CONDUIT_CALLERS, readOptions } from "./options.mjs";
import { conduitRatiosOf, conduitText, growthText, idleText, printReport, ratiosOf } from "./report.mjs";
import { measureRows, rowsText } from "./rows/measure.mjs";
import { mediansOf, Session } from "./session.mjs";
import {
  startBare,
  startEtcd,
  startOtherVersion,
  startPlain,
  startPostgres,
  startRedoubt,
  startRestate,
} from "./systems.mjs";

const CUSTOMERS = 1_000;
const READERS = 100;
const MONEY = CUSTOMERS * 200_000;
const CALIBRATION_UNITS = 20_000_000;

const options = readOptions();
const { callers, works, seconds, warmUpSeconds, clusterWarmUpSeconds, rounds, profile } = options;
const mostCallers = Math.max(...callers);
const session = new Session(options.data, options.portBase);
const path = (/** @type {string} */ relative) => fileURLToPath(new URL(relative, import.meta.url));

const BANK = { folder: path("../examples/bank"), computes: false };

const isCluster = (/** @type {string} */ name) => name === "redoubt" || name === "other";
const warmUpOf = (/** @type {string} */ name) => (isCluster(name) ? clusterWarmUpSeconds : warmUpSeconds);

/** @param {string[]} names @returns {Record<string, import("./session.mjs").Start>} */
function startsOf(names) {
  /** @type {Record<string, import("./session.mjs").Start>} */
  const starts = {
    redoubt: (application, place) => startRedoubt(application, place, ["--profile", profile]),
    plain: startPlain,
    bare: startBare,
    postgres: startPostgres,
  };
  return Object.fromEntries(Object.entries(starts).filter(([name]) => names.includes(name)));
}

/** @typedef {Awaited<ReturnType<typeof fetchPeers>>} Peers */

/** @param {Peers["found"]} found @returns {Record<string, import("./session.mjs").Start>} */
const startsOfPeers = ({ restate, etcd }) => ({
  ...(restate && { restate: startRestate(restate) }),
  ...(etcd && { etcd: startEtcd(etcd) }),
});

/** One that does not start here is missed as one that cannot be had. @param {Peers} peers */
async function startPeers({ found, missing }) {
  for (const [name, start] of Object.entries(startsOfPeers(found)))
    try {
      await session.start("transfer", BANK, { [name]: start });
    } catch (error) {
      missing[name] = error instanceof Error ? error.message : String(error);
    }
}

/**
 * Loads the systems in short turns until each is warm. A cluster that is idle for 30 s releases memory, and is slow again afterwards.
 * @param {{ workload: string, options: object }} load
 */
async function warmUp(load) {
  // Code that runs once per batch gets hot only with few callers.
  const counts = new Set([mostCallers, Math.min(...callers)]);
  const requests = Object.fromEntries(session.names.filter(isCluster).map((name) => [name, 0]));
  const isCold = () => Object.values(requests).some((count) => count < options.clusterWarmUpRequests);
  let turns = 0;
  do {
    for (const name of session.names.filter((each) => turns === 0 || isCluster(each)))
      for (const count of counts) {
        const result = await session.load(name, { ...load, callers: count, seconds: warmUpSeconds });
        if (isCluster(name)) requests[name] = (requests[name] ?? 0) + result.requests;
      }
    turns += 1;
  } while (turns * warmUpSeconds < clusterWarmUpSeconds || isCold());
}

async function measureReads() {
  const load = { workload: "balance", options: { customers: CUSTOMERS }, callers: READERS, seconds };
  for (const name of session.names) await session.load(name, { ...load, seconds: 2 * warmUpSeconds });
  return session.measure("reads", { [READERS]: load }, rounds);
}

/** @param {Peers} peers */
async function measureTransfers(peers) {
  await session.start("transfer", BANK, startsOf(options.only));
  const { against } = options;
  if (against !== undefined)
    await session.start("transfer", BANK, {
      other: (_, place) => startOtherVersion(against, "bank", place, ["--profile", profile]),
    });
  await startPeers(peers);
  const load = { workload: "transfer", options: { customers: CUSTOMERS } };
  await warmUp(load);
  const loads = Object.fromEntries(callers.map((count) => [count, { ...load, callers: count, seconds }]));
  const runs = await session.measure("transfer", loads, rounds);
  const reads = options.reads ? await measureReads() : undefined;
  for (const name of session.names) {
    await session.system(name).settle?.();
    const { outcome, wrong } = await session.load(name, { ...load, workload: "money", callers: 10, seconds: 0 });
    if (outcome !== MONEY || wrong.length > 0)
      throw new Error(
        `${name}: there were ${MONEY} cents before the transfers and are ${outcome} after; ${wrong.join()}`,
      );
  }
  await session.stopSystems();
  return { runs, reads };
}

/** How many units of work take a millisecond of CPU time in the unprotected server. */
async function unitsPerMs() {
  const cpuOfUnits = async (/** @type {number} */ units) => {
    const load = { callers: 1, seconds: 0.5, workload: "work", options: { units } };
    await session.load("plain", load);
    return (await session.point("plain", load)).cpuMicrosecondsPerRequest.total ?? 0;
  };
  const withWork = await cpuOfUnits(CALIBRATION_UNITS);
  return (CALIBRATION_UNITS * 1_000) / (withWork - (await cpuOfUnits(0)));
}

async function measureWork() {
  const names = options.only.filter((name) => name !== "postgres");
  if (works.length === 0 || names.length === 0) return undefined;
  const application = { folder: path("../e2e/applications/workbench"), computes: true };
  await session.start("work", application, startsOf([...names, "plain"]));
  const units = await unitsPerMs();
  const load = (/** @type {number} */ ms) => ({
    callers: options.workCallers,
    seconds,
    workload: "work",
    options: { units: Math.round(units * ms) },
  });
  for (const name of session.names) await session.load(name, { ...load(1), seconds: warmUpOf(name) });
  const runs = await session.measure("work", Object.fromEntries(works.map((ms) => [ms, load(ms)])), rounds);
  for (const [ms, point] of Object.entries(mediansOf(runs).plain ?? {})) assertEqualWork(Number(ms), point);
  await session.stopSystems();
  return runs;
}

/** @param {Awaited<ReturnType<typeof measureTransfers>>["runs"]} runs @returns {import("./kept-costs.mjs").Costs} */
function costsOf({ redoubt, plain }) {
  const points = redoubt?.[mostCallers] ?? [];
  const names = Object.keys(points[0]?.cpuMicrosecondsPerRequest ?? {});
  const median = plain && mediansOf({ plain }).plain?.[mostCallers]?.cpuMicrosecondsPerRequest.total;
  return {
    commit: currentCommit(),
    callers: mostCallers,
    profile,
    plain: median ?? null,
    components: Object.fromEntries(
      names.map((name) => [name, points.map((point) => point.cpuMicrosecondsPerRequest[name] ?? 0)]),
    ),
  };
}

/** The cluster under the most callers, where readers of the JSON have always found it. @param {import("./measure.mjs").Point | undefined} point */
function topOf(point) {
  if (point === undefined) return {};
  const { requests, requestsPerSecond, statuses, latencyMs, cpuMicrosecondsPerRequest } = point;
  return {
    profile,
    callers: mostCallers,
    requests,
    requestsPerSecond,
    statuses,
    latencyMs,
    cpuMicrosecondsPerRequest,
  };
}

const machine = { cpu: cpus()[0]?.model, cores: cpus().length, node: process.version };

async function reportIdle() {
  const report = { ...(await measureIdle(session, options)), commit: currentCommit(), machine };
  process.stdout.write(idleText(report));
  if (options.json) process.stdout.write(`${JSON.stringify(report)}\n`);
}

async function reportGrowth() {
  const report = { ...(await measureGrowth(session, options)), commit: currentCommit(), machine };
  const { young, old } = report.cpuMicrosecondsPerRequest;
  process.stdout.write(
    `\nCPU of a request after ${report.youngRequests} requests: ${young.total?.toFixed(0)} µs, after ${report.requests}: ${old.total?.toFixed(0)} µs (${report.growthOfCost} of it; by the means of all rounds ${report.growthOfMeanCost})\n`,
  );
  if (options.json) process.stdout.write(`${JSON.stringify(report)}\n`);
}

async function reportEvaluation() {
  const { out, json } = options;
  const measured = await measureEvaluation(session, { seconds, rounds, warmUpSeconds, clusterWarmUpSeconds });
  for (const { system, workMs, point } of measured.measured) if (system === "threads") assertEqualWork(workMs, point);
  const evaluation = { ...measured, commit: currentCommit(), machine, seconds, rounds };
  const files = { json: `${JSON.stringify(evaluation, null, 1)}\n`, csv: csvOf(evaluation), svg: pageOf(evaluation) };
  for (const [ending, text] of Object.entries(files)) writeFileSync(join(out, `evaluation.${ending}`), text);
  process.stdout.write(`written: ${join(out, "evaluation")}.json, .csv and .svg\n`);
  if (json) process.stdout.write(`${JSON.stringify(evaluation)}\n`);
}

/** @param {Peers} peers */
const reportOfPeers = ({ found, missing }) => ({
  versions: Object.fromEntries(
    Object.entries(found).flatMap(([name, { version }]) => (name in missing ? [] : [[name, version]])),
  ),
  missing,
});

const fetchWantedPeers = () => fetchPeers((line) => session.print(line), options.peers);

async function reportConduit() {
  const peers = await fetchWantedPeers();
  const conduit = mediansOf(await measureConduit(session, options, peers.found.express));
  const ratios = conduitRatiosOf(conduit);
  const report = { conduit, ratios, callers: mostCallers, peers: reportOfPeers(peers), commit: currentCommit() };
  process.stdout.write(`\n${conduitText(conduit, mostCallers)}`);
  if (options.json) process.stdout.write(`${JSON.stringify({ ...report, seconds, rounds, machine })}\n`);
}

async function reportRows() {
  const peers = await fetchWantedPeers();
  /** @type {Record<number, object>} */
  const rows = {};
  const other = options.against ? { checkout: options.against, portBase: await freePortBlock() } : undefined;
  for await (const [count, figures] of measureRows(session, options, peers.found.express, other)) {
    rows[count] = figures;
    process.stdout.write(`\n${rowsText(count, figures)}`);
  }
  const report = { rows, callers: mostCallers, peers: reportOfPeers(peers), commit: currentCommit() };
  if (options.json) process.stdout.write(`${JSON.stringify({ ...report, seconds, rounds, machine })}\n`);
}

async function main() {
  const peers = await fetchWantedPeers();
  const { runs: transferRuns, reads: readRuns } = await measureTransfers(peers);
  const hasConduit = options.peers.length > 0 && options.only.includes("redoubt");
  const ofConduit = { ...options, callers: CONDUIT_CALLERS };
  const conduit = hasConduit ? mediansOf(await measureConduit(session, ofConduit, peers.found.express)) : undefined;
  const reads = readRuns && mediansOf(readRuns);
  const workRuns = await measureWork();
  const transfer = mediansOf(transferRuns);
  const work = workRuns && mediansOf(workRuns);
  const costs = costsOf(transferRuns);
  if (options.keep !== "") keepCosts(options.keep, costs);
  const grown = options.kept && grownComponents(options.kept, costs);
  const report = {
    ...topOf(transfer.redoubt?.[mostCallers]),
    transfer,
    reads,
    conduit,
    work,
    workCallers: work && options.workCallers,
    ratios: ratiosOf(transfer, work, reads),
    peers: options.peers.length > 0 ? reportOfPeers(peers) : undefined,
    grown,
    commit: costs.commit,
    seconds,
    rounds,
    machine,
  };
  printReport(report);
  if (options.kept && grown) process.stdout.write(growthText(options.kept, grown));
  if (options.json) process.stdout.write(`${JSON.stringify(report)}\n`);
  if (grown && grown.length > 0) process.exitCode = 1;
}

try {
  if (options.rows.length > 0) await reportRows();
  else if (options.conduit) await reportConduit();
  else if (options.idle) await reportIdle();
  else if (options.paper) await reportEvaluation();
  else if (options.growth) await reportGrowth();
  else await main();
} catch (error) {
  const message = error instanceof Error ? error.message : String(error);
  process.stderr.write(`bench: ${message}\n`);
  if (options.json) process.stdout.write(`${JSON.stringify({ error: message })}\n`);
  process.exitCode = 1;
} finally {
  await session.close();
}
