/** `npm run bench:erasure`: how long it takes to erase one person and then a hundred from a large table, under load. */
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { readFlags } from "../flags.mjs";
import { ROW_CALLERS } from "../rows/table.mjs";
import { Session } from "../session.mjs";
import { startRedoubt } from "../systems.mjs";

const USAGE = `npm run bench:erasure -- [--rows 100000] [--json]
Fills a table, and erases one person and then 100 while ${ROW_CALLERS} callers change other rows. A person is a row with index entries.
  --rows  of the table, among which the people are spread evenly
  --json  end with the result as one line of JSON
Exits with 1 if a request fails, or if 100 people take more than twice as long as one. Fewer than 100000 rows have no such target.
`;
const APPLICATION = { folder: fileURLToPath(new URL("application", import.meta.url)), computes: false };
const PEOPLE = 100;
const JUDGED_FROM = 100_000;
const RATIO_MAX = 2;
/** The load never names these. */
const FIRST_PERSON = 100_000_000;
const WARM_UP_SECONDS = 5;
const POLL_MS = 50;

const { flags, refuse } = readFlags("bench:erasure", USAGE, {
  rows: { type: "string", default: "100000" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
const rows = Number(flags.rows);
if (!/^\d+$/.test(flags.rows) || rows < 1_000 || rows > 10_000_000)
  refuse("--rows: a whole number from 1000 to 10000000 expected");
const session = new Session(flags.data, Number(flags["port-base"]));
const people = Array.from({ length: PEOPLE + 1 }, (_, at) => FIRST_PERSON + at);
const changes = { workload: "rows-change", options: { rows }, callers: ROW_CALLERS };

/** @param {string} workload @param {object} options @param {number} callers */
async function send(workload, options, callers) {
  const { wrong } = await session.load("redoubt", { workload, options, callers, seconds: 0, retries: true });
  if (wrong.length > 0) throw new Error(`${workload} failed: ${wrong[0]}`);
}

async function fill() {
  const rowsBefore = (/** @type {number} */ person) => Math.round((rows * person) / people.length);
  for (const [at, person] of people.entries()) {
    await send("rows-load", { from: person, rows: person + 1 }, 1);
    await send("rows-load", { from: rowsBefore(at), rows: rowsBefore(at + 1) }, 3);
    if (at % 20 === 0) session.print(`erasure: ${rowsBefore(at + 1)} rows`);
  }
}

/** So many deletions place a hold, which an administrator lifts. */
async function deletePeople() {
  await send("rows-remove", { numbers: people }, 1);
  const { api } = session.cluster("redoubt");
  const { total } = await api.erasures.waiting.query({});
  if (total !== people.length) throw new Error(`${total} deletions wait instead of ${people.length}`);
  for (const { id } of await api.holds.list.query())
    if (id !== null) await api.holds.lift.mutate({ id, reason: "the benchmark deleted them" });
}

/** From the order to the receipt. No request is retried. @param {number[]} numbers */
async function erase(numbers) {
  const { erasures } = session.cluster("redoubt").api;
  const load = { requests: 0, failed: 0, slowestMs: 0 };
  let isErasing = true;
  const loading = (async () => {
    while (isErasing) {
      const { requests, failed, latencyMs } = await session.load("redoubt", { ...changes, seconds: 1 });
      load.requests += requests;
      load.failed += failed;
      load.slowestMs = Math.max(load.slowestMs, Math.round(latencyMs.max));
    }
  })();
  try {
    const startedAt = performance.now();
    const selection = { objects: numbers.map((number) => `shipment/${number}`) };
    const { id } = await erasures.run.mutate({ selection, reason: "benchmark" });
    for (; ; await pause(POLL_MS)) {
      const [{ state, receipt, objectCount, notice } = {}] = (await erasures.list.query({})).filter(
        (each) => each.id === id,
      );
      if (state === "queued" || state === "running") continue;
      if (!receipt || objectCount !== numbers.length) throw new Error(`the erasure is ${state}: ${notice}`);
      const ms = Math.round(performance.now() - startedAt);
      isErasing = false;
      await loading;
      return { people: numbers.length, ms, versions: receipt.versions, ...load };
    }
  } finally {
    isErasing = false;
  }
}

try {
  await session.start("erasure", APPLICATION, {
    redoubt: (application, place) => startRedoubt(application, place, ["--production"]),
  });
  await fill();
  const { cpuMicrosecondsPerRequest: cpu } = await session.point("redoubt", { ...changes, seconds: WARM_UP_SECONDS });
  await deletePeople();
  const middle = people.splice(PEOPLE / 2, 1);
  const [one, many] = [await erase(middle), await erase(people)];
  const ratio = Math.round((100 * many.ms) / one.ms) / 100;
  const lines = [one, many].map(
    (each) =>
      `Erasing ${each.people} took ${each.ms} ms (${each.versions} versions). Meanwhile ${each.failed} of ${each.requests} requests failed, and the slowest took ${each.slowestMs} ms.`,
  );
  lines.push(`With ${rows} rows, ${PEOPLE} people take ${ratio} times as long as one. The target is ${RATIO_MAX}.`);
  if (flags.json) lines.push(JSON.stringify({ rows, one, many, ratio, cpuMicrosecondsWithoutDeletions: cpu }));
  process.stdout.write(`${lines.join("\n")}\n`);
  if (one.failed + many.failed > 0 || (rows >= JUDGED_FROM && ratio > RATIO_MAX)) process.exitCode = 1;
} finally {
  await session.close();
}
