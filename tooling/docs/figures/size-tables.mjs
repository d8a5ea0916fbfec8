/** What a cluster needs: time, disk and memory. */
import { table } from "../reference/markdown.mjs";
import { count, figure, hardware, mebibytes, seconds, sumOf } from "./numbers.mjs";

const RATES = { get: "Get", list: "List", change: "Change" };
/** The command and what its time grows with, by task. */
const MAINTENANCE = {
  export: ["`redoubt data export`", "The state"],
  backup: ["`redoubt backup create`, which also verifies it", "The state and the history"],
  "restore and start": ["`redoubt restore` and `redoubt up`", "The state and the history"],
  "five replicas": ["Replicas from three to five", "The state"],
  "history of the new replicas": ["From then until they hold all history", "The history"],
  "five masters": ["Masters from three to five", "The state"],
  "history of the new masters": ["From then until their databases are filled", "The history"],
};
const WRITES_PER_SECOND = 100;
const DAYS = { "No limit, after a year": 365, "90 days": 90, "30 days": 30, "7 days": 7, "1 day": 1 };
/** History is dropped in steps of an eighth of its limit. */
const RETAINED_SHARE = 9 / 8;
const FIXED_GB = 5;

/** The largest size. @param {any} report @returns {[string, any]} */
function lastOf({ rows }) {
  const [size, figures] = /** @type {[string, any]} */ (Object.entries(rows).at(-1));
  return [`${count(Number(size))} rows`, figures];
}

/** @param {any} report */
function rowsTable(report) {
  const [size, { redoubt, express }] = lastOf(report);
  /** @param {string} title @param {(figures: any) => string} cellOf */
  const row = (title, cellOf) => [title, cellOf(redoubt), express ? cellOf(express) : "not measured"];
  return table(
    [size, "Redoubt", "Express and PostgreSQL"],
    [
      row("Load, rows per second", ({ loadedPerSecond }) => figure(loadedPerSecond)),
      ...Object.entries(RATES).map(([kind, title]) =>
        row(`${title}, requests per second`, ({ requests }) => figure(requests[kind].requestsPerSecond)),
      ),
      row("Failed requests", ({ failed }) => count(failed)),
      row("Anonymous memory", ({ anonymousBytes }) => mebibytes(sumOf(anonymousBytes))),
      row("Disk", ({ diskBytes }) => mebibytes(sumOf(diskBytes))),
    ],
  );
}

/** @param {any} report @param {import("./pages.mjs").Run} run */
function operationsTable(report, { machine }) {
  const [size, { redoubt }] = lastOf(report);
  const rows = Object.entries(MAINTENANCE).map(([task, [title = "", growsWith = ""]]) => [
    title,
    seconds(redoubt.maintenanceSeconds[task]),
    growsWith,
  ]);
  const start = [
    "`redoubt up` after `kill -9`",
    seconds(redoubt.startSeconds),
    "The records since the last checkpoint",
  ];
  return `${table(["Operation", `Time with ${size}`, "Grows with"], [start, ...rows])}\n\nAll servers shared ${hardware(machine)}.`;
}

/** @param {any} report */
function storesTable(report) {
  const [size, { redoubt }] = lastOf(report);
  const each = (/** @type {string} */ item) => mebibytes(redoubt.diskBytes[item] / 3);
  return table(
    [`Disk with ${size}`, "Size"],
    [
      ["One replica's store", each("replicas' stores")],
      ["One replica's journal", each("replicas' journals")],
      ["One master's store", each("masters' stores")],
      ["One master's journal", each("masters' journals")],
      ["One master's database", each("masters' databases")],
      ["The whole data folder", mebibytes(sumOf(redoubt.diskBytes))],
    ],
  );
}

/** The write-ahead logs stop growing, and are part of the fixed space. @param {any} growth */
const lastingBytes = ({ bytesPerTransfer, byItem }) => bytesPerTransfer - (byItem["write-ahead logs"] ?? 0);

/** @param {any} report */
function transferTable({ growth }) {
  const { from, to, byItem } = growth;
  const bytesPerTransfer = lastingBytes(growth);
  const { "replicas' journals": journals, "masters' databases": databases } = byItem;
  const rows = {
    "Three replicas' journals": journals,
    "Three masters' databases": databases,
    "Everything else": bytesPerTransfer - journals - databases,
    All: bytesPerTransfer,
  };
  return table(
    [`Growth from ${count(from)} to ${count(to)} transfers`, "kB per transfer, or GB per million"],
    Object.entries(rows).map(([title, bytes]) => [title, (bytes / 1_000).toFixed(1)]),
  );
}

/** @param {any} report */
function retentionTable({ growth }) {
  const cells = Object.values(DAYS).map((days) => {
    const writes = 86_400 * days * WRITES_PER_SECOND * (days < 365 ? RETAINED_SHARE : 1);
    const gigabytes = FIXED_GB + (writes * lastingBytes(growth)) / 1e9;
    return gigabytes < 1_000 ? `${figure(gigabytes, 2)} GB` : `${figure(gigabytes / 1_000, 2)} TB`;
  });
  return table([`At ${WRITES_PER_SECOND} writes a second`, ...Object.keys(DAYS)], [["Disk of the cluster", ...cells]]);
}

/** @type {import("./pages.mjs").Tables} */
export const SIZE_TABLES = {
  rows: { of: "rows", text: rowsTable },
  operations: { of: "rows", text: operationsTable },
  stores: { of: "rows", text: storesTable },
  "disk-per-transfer": { of: "disk", text: transferTable },
  retention: { of: "disk", text: retentionTable },
  idle: {
    of: "idle",
    text: ({ requests, cpuPercentOfOneCore, wakeUpsPerSecond, memoryAfterStart, memory }) =>
      table(
        ["An idle cluster", "Uses"],
        [
          ["CPU", `${figure(cpuPercentOfOneCore, 2)} % of one core`],
          ["Wake-ups", `${figure(wakeUpsPerSecond)} a second`],
          ["Memory after the start", `${figure(memoryAfterStart.megabytes)} MB`],
          [`Memory after ${count(requests)} requests`, `${figure(memory.megabytes)} MB`],
        ],
      ),
  },
};
