/** `npm run bench -- --rows N`: a table of each given size, in a cluster and on Express with PostgreSQL. */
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
 * @returns {AsyncGenerator<[rows: number, bySystem: Record<string, Figures>]>}
 */
export async function* measureRows(session, options, express) {
  const { data, profile } = options;
  const tables = [
    ...(express ? [new Table(session, data, "express", startExpress(express, "express-rows"))] : []),
    new Table(session, data, "redoubt", (application, place) =>
      startRedoubt(application, place, ["--profile", profile]),
    ),
  ];
  for (const each of tables) await each.start();
  for (const rows of options.rows) yield [rows, await measureSize(session, options, tables, rows)];
}

/** @param {Session} session @param {Options} options @param {Table[]} tables @param {number} rows */
async function measureSize(session, options, tables, rows) {
  const { seconds, rounds } = options;
  const callers = Math.max(...options.callers);
  const loads = Object.fromEntries(
    KINDS.map((kind) => [kind, { workload: `rows-${kind}`, options: { rows }, callers, seconds }]),
  );
  const loaded = new Map();
  for (const each of tables) loaded.set(each, await each.growTo(rows));
  for (const { name } of tables)
    for (const load of Object.values(loads))
      await session.load(name, { ...load, seconds: options.clusterWarmUpSeconds / KINDS.length });
  const runs = await session.measure(`${rows} rows:`, loads, rounds);
  /** @type {Record<string, Figures>} */
  const figures = {};
  // The cluster comes first, before it is idle and releases memory.
  for (const each of tables.toReversed()) {
    const points = Object.entries(runs[each.name] ?? {});
    figures[each.name] = {
      loadedPerSecond: loaded.get(each),
      requests: Object.fromEntries(points.map(([kind, all]) => [kind, medianOf(all)])),
      failed: sum(points.flatMap(([, all]) => all.map(({ failed = 0 }) => failed))),
      ...(await each.weigh()),
      startSeconds: await each.restartAfterKill(),
    };
  }
  const [cluster, { redoubt }] = [tables.at(-1), figures];
  if (options.maintenance && rows === options.rows.at(-1) && cluster && redoubt)
    redoubt.maintenanceSeconds = await timeMaintenance(session, cluster, options.data);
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
