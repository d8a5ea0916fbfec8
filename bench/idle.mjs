/**
 * `npm run bench -- --idle`: measures the cost of an idle cluster after a given number of requests: CPU time per
 * component, read from the kernel over an interval, memory, and process wake-ups.
 */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { cpuBetween, cpuOf, memoryOf, switchesOf } from "./processes.mjs";
import { startRedoubt } from "./systems.mjs";

const CUSTOMERS = 1_000;
const CALLERS = 50;
/** What the last requests leave to do is done by then: rows for the databases, garbage (after 30 s), closed connections. */
const SETTLING_MS = 40_000;
const BANK = fileURLToPath(new URL("../examples/bank", import.meta.url));

const sum = (/** @type {Record<string, number>} */ parts) =>
  Object.values(parts).reduce((total, part) => total + part, 0);
const rounded = (/** @type {number} */ value) => Number(value.toFixed(value < 10 ? 2 : 0));
const mapped = (/** @type {Record<string, number>} */ parts, /** @type {(value: number) => number} */ change) =>
  Object.fromEntries(Object.entries(parts).map(([name, part]) => [name, rounded(change(part))]));

/** Bytes on the disk; a segment that is not full yet counts with what is in it. @param {string} folder @returns {number} */
function bytesBelow(folder) {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .reduce(
      (total, entry) =>
        total + 512 * (statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.blocks ?? 0),
      0,
    );
}

/** Of one state replica. @param {string} data folder of the cluster */
function journalMegabytes(data) {
  const folder = readdirSync(join(data, "nodes"), { withFileTypes: true, recursive: true }).find(
    (entry) => entry.name === "journal" && entry.parentPath.endsWith("state-replica-1"),
  );
  return folder ? rounded(bytesBelow(join(folder.parentPath, folder.name)) / 1e6) : 0;
}

/** @param {import("./processes.mjs").Components} components */
const memoryNow = (components) => {
  const { proportional, resident } = memoryOf(components);
  const megabytes = (/** @type {number} */ bytes) => bytes / 1e6;
  return {
    megabytes: rounded(megabytes(sum(proportional))),
    residentMegabytes: rounded(megabytes(sum(resident))),
    megabytesByComponent: mapped(proportional, megabytes),
  };
};

/**
 * @param {import("./session.mjs").Session} session
 * @param {{ data: string, seconds: number, requests: number, profile: string }} options
 */
export async function measureIdle(session, { data, seconds, requests, profile }) {
  await session.start(
    "idle",
    { folder: BANK, computes: false },
    {
      redoubt: (application, place) => startRedoubt(application, place, ["--profile", profile]),
    },
  );
  const { components: find } = session.system("redoubt");
  const components = await find();
  const memoryAfterStart = memoryNow(components);
  if (requests > 0) {
    const load = { workload: "transfer", options: { customers: CUSTOMERS, requests }, callers: CALLERS, seconds: 0 };
    session.print(`idle: ${requests} requests first`);
    await session.load("redoubt", load);
  }
  await pause(SETTLING_MS);
  session.print(`idle: measuring for ${seconds} s`);
  const [before, switchesBefore, startedAt] = [cpuOf(components), switchesOf(components), performance.now()];
  await pause(seconds * 1_000);
  const elapsedMs = performance.now() - startedAt;
  const spent = cpuBetween(before, cpuOf(components));
  const percent = (/** @type {number} */ microseconds) => microseconds / 10 / elapsedMs;
  return {
    profile,
    seconds,
    requests,
    journalMegabytes: journalMegabytes(join(data, "idle", "cluster")),
    cpuPercentOfOneCore: rounded(percent(sum(spent))),
    cpuPercentByComponent: mapped(spent, percent),
    wakeUpsPerSecond: rounded(((switchesOf(components) - switchesBefore) * 1_000) / elapsedMs),
    memoryAfterStart,
    memory: memoryNow(components),
  };
}
