/** `npm run bench:state`: the replicas' share of `npm run bench -- --rows`, as one line of JSON. */
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { cpus } from "node:os";
import { join, resolve } from "node:path";
import { ascendingCounts, readFlags } from "../flags.mjs";
import { cpuBetween, cpuOf, memoryOf } from "../processes.mjs";
import { ROW_CALLERS, Table } from "./table.mjs";
import { Session } from "../session.mjs";
import { startRedoubt } from "../systems.mjs";

const USAGE = `npm run bench:state -- [--versions 1000000] [--objects 1000,1000000] [--requests 50000] [--folder DIR] [--json]
Measures one state replica of a cluster with the table of npm run bench -- --rows: the cost of a change, and a restart after kill -9.
  --versions  counts of row versions at which to measure a restart, ascending; uses the largest --objects
  --objects   row counts at which to measure the cost of a request, ascending
  --requests  requests per row count, each a change of a random row
  --folder    where to create the temporary folder (default: the system's)
  --json      print only the JSON result, without progress
`;
const REPLICA = "state-replica-1";

const { flags, refuse } = readFlags("bench:state", USAGE, {
  versions: { type: "string", default: "1000000" },
  objects: { type: "string", default: "1000,1000000" },
  requests: { type: "string", default: "50000" },
  folder: { type: "string", default: "" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
const versions = ascendingCounts("versions", flags.versions, refuse);
const objects = ascendingCounts("objects", flags.objects, refuse);
const [requests = 0, ...more] = ascendingCounts("requests", flags.requests, refuse);
if (more.length > 0) refuse(`--requests: one number expected, not "${flags.requests}"`);
if (!flags.data || !flags["port-base"]) refuse("--data and --port-base expected; npm run bench:state gives both");

const folder = flags.folder ? mkdtempSync(join(resolve(flags.folder), "redoubt-bench-state-")) : flags.data;
if (flags.folder) {
  // The databases' user must be able to enter it.
  chmodSync(folder, 0o755);
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
}
const session = new Session(folder, Number(flags["port-base"]));
if (flags.json) session.print = () => undefined;
const table = new Table(session, folder, "redoubt", (application, place) => startRedoubt(application, place, []));
const changed = { requests: 0, ms: 0 };

/** @param {number} count */
async function change(count) {
  if (count <= 0) return;
  changed.ms += await table.send("change", ROW_CALLERS, { requests: count });
  changed.requests += count;
}

/** Since the replica started. */
async function usage() {
  const servers = await table.servers();
  return {
    cpuSeconds: (cpuBetween(new Map(), cpuOf(servers))[REPLICA] ?? Number.NaN) / 1e6,
    rssMegabytes: Math.round((memoryOf(servers).resident[REPLICA] ?? Number.NaN) / 1e6),
  };
}

async function measure() {
  await table.start();
  const [costs, restarts] = [new Map(), new Map()];
  for (const rows of objects) {
    await Table.growTo([table], rows);
    const before = await usage();
    await change(requests);
    costs.set(rows, Math.round((1e6 * ((await usage()).cpuSeconds - before.cpuSeconds)) / requests));
  }
  const running = await usage();
  for (const count of versions) {
    await change(count - table.rows - changed.requests);
    restarts.set(count, {
      seconds: await table.restartAfterKill(),
      ...(await usage()),
      ...(await table.journalOf(REPLICA)).atStart,
    });
  }
  const journal = await table.journalOf(REPLICA);
  return {
    versionsPerSecond: Math.round((1_000 * changed.requests) / changed.ms),
    requests: changed.requests,
    cpuMicrosecondsPerRequest: Object.fromEntries(costs),
    restart: Object.fromEntries(restarts),
    objects: table.rows,
    versions: table.rows + changed.requests,
    rssMegabytesRunning: running.rssMegabytes,
    journalMegabytesAppended: Math.round(journal.bytes / 1e6),
    segmentsArchived: journal.archives,
    node: process.version,
    cpu: cpus()[0]?.model,
    cpus: cpus().length,
  };
}

try {
  process.stdout.write(`${JSON.stringify(await measure())}\n`);
} catch (error) {
  process.stderr.write(`bench:state: ${error instanceof Error ? error.message : error}\n`);
  process.exitCode = 1;
} finally {
  await session.close();
}
