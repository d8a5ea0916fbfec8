/**
 * `npm run bench:execution`: measures whether CPU-bound handlers use all cores, first with the workers alone, then
 * through HTTP on a dedicated cluster. Work is an amount of computation, not a duration: it is calibrated once against
 * the kernel's CPU accounting, and is the same in both parts.
 *
 * `shareOfIdeal` is throughput relative to what all cores could do of the bare work in that time, so on a shared
 * machine it also reflects other load. `shareOfReceived` instead divides by the CPU time that this run received.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createClient, runLoad } from "@redoubt/client";
import { readFlags } from "./flags.mjs";
import { LocalCluster } from "../e2e/harness/local-cluster.ts";
import { cpuMicroseconds } from "./processes.mjs";

const USAGE = `npm run bench:execution -- [--work 1,10] [--seconds 5] [--callers 100] [--no-live] [--json]
Measures how well CPU-bound handlers use all cores.
  --work     CPU milliseconds of computation in the handler
  --seconds  duration of each measurement
  --callers  concurrent clients of the cluster
  --no-live  measure only the workers, without a cluster
`;
const RECORDS = 1_000;
const path = (/** @type {string} */ relative) => fileURLToPath(new URL(relative, import.meta.url));
const APPLICATION = path("../e2e/applications/workbench");

const { flags: values, refuse } = readFlags("bench:execution", USAGE, {
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  work: { type: "string", default: "1,10" },
  seconds: { type: "string", default: "5" },
  callers: { type: "string", default: "100" },
  "no-live": { type: "boolean", default: false },
  json: { type: "boolean", default: false },
});
const { data } = values;
const portBase = Number(values["port-base"]);
if (data === "" || !Number.isInteger(portBase)) refuse("--data <empty folder> and --port-base <number> expected");
if (!/^\d+(\.\d+)?(,\d+(\.\d+)?)*$/.test(values.work)) refuse("--work: expected numbers separated by commas");
const print = (/** @type {string} */ line) => process.stderr.write(`${line}\n`);
const rounded = (/** @type {number} */ value, /** @type {number} */ digits) => Number(value.toFixed(digits));

const cluster = new LocalCluster({ data, portBase });
const cpuMs = (/** @type {number} */ pid) => (cpuMicroseconds(pid) ?? 0) / 1_000;

function measureWorkers() {
  print("the workers alone");
  const run = path("./dist/execution-run.js");
  const args = [run, APPLICATION, join(data, "bundles"), values.work, values.seconds];
  const { stdout, status } = spawnSync(process.execPath, args, {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  if (status !== 0) throw new Error(`the workers alone could not be measured (code ${status})`);
  return JSON.parse(stdout);
}

/** @param {Record<string, number>} units of work by milliseconds */
async function measureLive(units) {
  print("the whole path");
  const { started } = await cluster.start(["--app", APPLICATION]);
  try {
    const client = createClient({ url: started.client.url, key: started.client.key });
    const points = [];
    for (const [workMs, count] of Object.entries(units)) {
      const load = (/** @type {number} */ seconds) =>
        runLoad({
          kind: "closed",
          clients: [client],
          callers: Number(values.callers),
          durationMs: seconds * 1_000,
          deadlineMs: 30_000,
          makeOperation: (index) => ({
            operation: "work",
            input: { name: `record-${1 + (index % RECORDS)}`, units: count },
          }),
        });
      await load(3);
      const { processes } = await cluster.status();
      const total = () =>
        processes.reduce((/** @type {number} */ sum, /** @type {{ pid: number }} */ { pid }) => sum + cpuMs(pid), 0);
      const before = total();
      const summary = await load(Number(values.seconds));
      const cpu = total() - before;
      const answered = summary.statuses["200"] ?? 0;
      const work = answered * Number(workMs);
      const point = {
        workMs: Number(workMs),
        callers: Number(values.callers),
        requestsPerSecond: rounded(answered / (summary.elapsedMs / 1_000), 1),
        statuses: summary.statuses,
        latencyMs: summary.latencyMs,
        cpuMsPerRequest: rounded(cpu / answered, 3),
        shareOfIdeal: rounded(work / (availableParallelism() * summary.elapsedMs), 3),
        shareOfReceived: rounded(work / cpu, 3),
      };
      print(
        `${workMs} ms: ${point.requestsPerSecond}/s, ${point.shareOfIdeal} of ideal, ${point.shareOfReceived} of received`,
      );
      points.push(point);
    }
    return points;
  } finally {
    await cluster.redoubt("down");
  }
}

const load = () => Number(readFileSync("/proc/loadavg", "latin1").split(" ")[0]);
const loadBefore = load();
const workers = measureWorkers();
const live = values["no-live"] ? [] : await measureLive(workers.units);
const result = { ...workers, live, machineLoad: { before: loadBefore, after: load() } };
process.stdout.write(`${JSON.stringify(result, undefined, values.json ? undefined : 2)}\n`);
