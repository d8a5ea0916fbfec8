/** What a request costs. */
import { table } from "../reference/markdown.mjs";
import { figure, hardware, judged, ratio } from "./numbers.mjs";

/** @typedef {import("../../../bench/measure.mjs").Point} Point */

const CONDUIT = {
  "article list": "List of 20 articles",
  "one article": "One article",
  comment: "Comment",
  favorite: "Favorite",
  publish: "Publish",
  "mix, 80 % reads": "Mix, 80 % reads",
};
const SYSTEMS = { redoubt: "Redoubt", etcd: "etcd", postgres: "PostgreSQL", bare: "Unchecked", plain: "Unprotected" };
/** The first match names a process's row. @type {[RegExp, string][]} */
const COMPONENTS = [
  [/^state-replica/, "Three state replicas"],
  [/^state-master/, "Three state masters"],
  [/postgres.*master|master.*(postgres|database)/, "The masters' databases"],
  [/^traffic-regulator/, "Traffic regulator"],
  [/^execution-server/, "Execution servers and their workers"],
  [/./, "Manager, node agents and the rest"],
];
const CONFLICTS = { unique: "Duplicate unique value", key: "Existing key", invariant: "Violated predicate" };
const WORKER_RATIO_MAX = 0.5;

/** @param {Point | undefined} point @param {number} unit of CPU time, in microseconds */
const rateAndCpu = (point, unit) =>
  point ? `${figure(point.requestsPerSecond)} (${figure(Number(point.cpuMicrosecondsPerRequest.total) / unit)})` : "";

/** @param {any} report @param {(point: Point) => string} cellOf */
const conduitTable = ({ conduit: { redoubt, express } }, cellOf) =>
  table(
    ["Request to Conduit", "Redoubt", "Express and PostgreSQL"],
    Object.entries(CONDUIT).map(([load, title]) => [
      title,
      cellOf(redoubt[load]),
      express ? cellOf(express[load]) : "not measured",
    ]),
  );

/** @param {any} report */
function transfersTable({ transfer, work, workCallers, peers }) {
  const systems = Object.entries(SYSTEMS).filter(([name]) => name in transfer);
  /** @param {any} points @param {(at: string) => string} titleOf */
  const rowsOf = (points, titleOf) =>
    Object.keys(points.redoubt).map((at) => [
      titleOf(at),
      ...systems.map(([name]) => rateAndCpu(points[name]?.[at], 1)),
    ]);
  const medianOf = (/** @type {string} */ name) => `${figure(transfer[name][1].latencyMs.p50, 2)} ms`;
  return table(
    ["Callers", ...systems.map(([name, title]) => `${title} ${peers.versions[name] ?? ""}`.trim())],
    [
      ...rowsOf(transfer, String),
      ...rowsOf(work, (ms) => `${workCallers}, with ${ms} ms of computation`),
      ["Median latency of one caller", ...systems.map(([name]) => medianOf(name))],
    ],
  );
}

/** @param {any} report */
function componentsTable({ callers, cpuMicrosecondsPerRequest: { total, ...processes } }) {
  const rows = Object.fromEntries(COMPONENTS.map(([, title]) => [title, 0]));
  for (const [name, cpu] of Object.entries(processes)) {
    const title = COMPONENTS.find(([pattern]) => pattern.test(name))?.[1] ?? "";
    rows[title] += cpu;
  }
  const all = Object.entries({ ...rows, All: total });
  return table(
    ["Component", `CPU µs per transfer, with ${callers} callers`],
    all.map(([title, cpu]) => [title, figure(cpu)]),
  );
}

/** @param {{ costs: { way: string, kind: string, ratio: number }[], missed: string[] }} report */
function conflictsTable({ costs, missed }) {
  const cellOf = (/** @type {typeof costs[number]} */ { way, kind, ratio: cost }) =>
    judged(cost.toFixed(2), !missed.some((text) => text.startsWith(`${way}, ${kind}:`)));
  const rows = Object.entries(CONFLICTS).map(([kind, title]) => [
    title,
    ...costs.filter((each) => each.kind === kind).map(cellOf),
  ]);
  const others = missed.filter((text) => !text.includes(":")).map((text) => `**Missed: ${text}.**`);
  return [table(["Conflict", "With a `change`", "With a handler"], rows), ...others].join("\n\n");
}

/** @type {import("./pages.mjs").Tables} */
export const REQUEST_TABLES = {
  "conduit-rates": {
    of: "requests",
    text: (report, { machine }) =>
      `${conduitTable(report, (point) => `${figure(point.requestsPerSecond)} requests/s`)}\n\nAll processes and 20 callers shared ${hardware(machine)}.`,
  },
  conduit: { of: "requests", text: (report) => conduitTable(report, (point) => rateAndCpu(point, 1_000)) },
  transfers: { of: "requests", text: transfersTable },
  components: { of: "requests", text: componentsTable },
  conflicts: { of: "conflicts", text: conflictsTable },
  worker: {
    of: "worker",
    text: (/** @type {any[]} */ report, { against }) =>
      table(
        ["Application", "A fresh worker", "An empty Node.js", ...(against ? [`Ratio to ${against.slice(0, 8)}`] : [])],
        report.map(({ example, workerMs, emptyNodeMs, ratio: share }) => [
          example === "bank" ? "The bank" : "Conduit",
          `${figure(workerMs)} ms`,
          `${figure(emptyNodeMs, 2)} ms`,
          ...(against ? [judged(ratio(share), share <= WORKER_RATIO_MAX)] : []),
        ]),
      ),
  },
};
