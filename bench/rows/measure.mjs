/** `npm run bench -- --rows N`: a table of each given size, in a cluster, in another version's and on Express with PostgreSQL. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { medianOf } from "../measure.mjs";
import { short, table } from "../report.mjs";
import { startExpress, startRedoubt } from "../systems.mjs";
import { timeMaintenance } from "./maintenance.mjs";
import { Table } from "./table.mjs";

const KINDS = ["get", "list", "change"];

/**
 * @typedef {object} Figures of one system at one size
 * @property {number} loadedPerSecond rows, since the size before
 * @property {Record<string, import("../measure.mjs").Point>} requests medians, by kind
 * @property {number} failed requests of all rounds that were refused or answered wrongly
 * @property {Record<string, number>} anonymousBytes by server
 * @property {Record<string, number>} diskBytes by store
 * @property {number} startSeconds after `kill -9`
 * @property {Record<string, number>} [maintenanceSeconds] by task
 *
 * @typedef {ReturnType<typeof import("../options.mjs").readOptions>} Options
 * @typedef {import("../session.mjs").Session} Session
 */

const sum = (/** @type {number[]} */ values) => values.reduce((total, value) => total + value, 0);

/**
 * @param {Session} session @param {Options} options @param {import("../fetch-peers.mjs").Peer | undefined} express
 * @param {{ checkout: string, portBase: number }} [other]
 * @returns {AsyncGenerator<[rows: number, bySystem: Record<string, Figures>]>}
 */
export async function* measureRows(session, options, express, other) {
  const { data } = options;
  const flags = ["--profile", options.profile];
  const tables = [
    ...(express ? [new Table(session, data, "express", startExpress(express, "express-rows"))] : []),
    ...(other ? [new Table(session, data, "other", startOther(other, flags))] : []),
    new Table(session, data, "redoubt", (application, place) => startRedoubt(application, place, flags)),
  ];
  for (const each of tables) await each.start();
  for (const rows of options.rows) yield [rows, await measureSize(session, options, tables, rows)];
}

/** With that version's own copy of the table. @param {{ checkout: string, portBase: number }} other @param {string[]} flags @returns {import("../session.mjs").Start} */
const startOther =
  ({ checkout, portBase }, flags) =>
  (application, place) => {
    const own = { ...place, folder: join(place.folder, "other"), portBase };
    mkdirSync(own.folder, { recursive: true });
    return startRedoubt({ ...application, folder: join(checkout, "bench/rows/application") }, own, flags, checkout);
  };

/** @param {Session} session @param {Options} options @param {Table[]} tables @param {number} rows */
async function measureSize(session, options, tables, rows) {
  const { seconds, rounds } = options;
  const callers = Math.max(...options.callers);
  const loads = Object.fromEntries(
    KINDS.map((kind) => [kind, { workload: `rows-${kind}`, options: { rows }, callers, seconds }]),
  );
  const loaded = await Table.growTo(tables, rows);
  for (const load of Object.values(loads))
    for (const { name } of tables)
      await session.load(name, { ...load, seconds: options.clusterWarmUpSeconds / KINDS.length });
  const runs = await session.measure(`${rows} rows:`, loads, rounds);
  /** @type {Record<string, Figures>} */
  const figures = {};
  // All are weighed at once, before a cluster is idle and releases memory.
  const weighed = await Promise.all(tables.toReversed().map(async (each) => ({ each, weights: await each.weigh() })));
  for (const { each, weights } of weighed) {
    const points = Object.entries(runs[each.name] ?? {});
    figures[each.name] = {
      loadedPerSecond: loaded.get(each) ?? 0,
      requests: Object.fromEntries(points.map(([kind, all]) => [kind, medianOf(all)])),
      failed: sum(points.flatMap(([, all]) => all.map(({ failed = 0 }) => failed))),
      ...weights,
      startSeconds: await each.restartAfterKill(),
    };
  }
  if (!(options.maintenance || options.joining) || rows !== options.rows.at(-1)) return figures;
  const folder = options.maintenance ? options.data : undefined;
  for (const each of tables.filter(({ name }) => name !== "express"))
    Object.assign(figures[each.name] ?? {}, { maintenanceSeconds: await timeMaintenance(session, each, folder) });
  return figures;
}

/** @param {number} rows @param {Record<string, Figures>} figures */
export function rowsText(rows, figures) {
  const systems = Object.values(figures);
  /** @param {string} label @param {(figures: Figures) => number | undefined} figureOf */
  const line = (label, figureOf) => {
    const values = systems.map(figureOf);
    const [own, other] = values;
    return [label, ...values.map(short), own && other ? short(own / other) : ""];
  };
  /** @param {string} label @param {"anonymousBytes" | "diskBytes"} field */
  const megabytes = (label, field) => [
    line(`${label}, MB`, (each) => sum(Object.values(each[field])) / 1e6),
    ...[...new Set(systems.flatMap((each) => Object.keys(each[field])))]
      .sort()
      .map((part) => line(`  ${part}`, ({ [field]: { [part]: bytes } }) => bytes && bytes / 1e6)),
  ];
  return table([
    [`${rows} rows`, ...Object.keys(figures), systems.length > 1 ? "ratio" : ""],
    line("rows loaded per second", (each) => each.loadedPerSecond),
    ...KINDS.map((kind) => line(`${kind} per second`, (each) => each.requests[kind]?.requestsPerSecond)),
    line("failed requests", (each) => each.failed),
    line("start after kill -9, s", (each) => each.startSeconds),
    ...Object.keys(systems[0]?.maintenanceSeconds ?? {}).map((task) =>
      line(`${task}, s`, (each) => each.maintenanceSeconds?.[task]),
    ),
    ...megabytes("anonymous memory", "anonymousBytes"),
    ...megabytes("disk", "diskBytes"),
  ]);
}
