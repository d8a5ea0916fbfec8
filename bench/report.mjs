/** The figures of `npm run bench` as ratios and as text. */
import { CONDUIT_CALLERS } from "./options.mjs";

/** @typedef {Record<string, Record<string, import("./measure.mjs").Point>>} Points by system, then by callers or CPU milliseconds */

/** @param {number | undefined} part @param {number | undefined} whole */
const ratio = (part, whole) =>
  part === undefined || whole === undefined || whole === 0 ? undefined : Number((part / whole).toPrecision(3));

/**
 * What throughput would be as a part of another's if both had the whole machine to themselves and used all of it: from the CPU time
 * of a request, the load generator's with it. Neighbours on the machine spoil it less than what the clock says.
 * @param {import("./measure.mjs").Point | undefined} part
 * @param {import("./measure.mjs").Point | undefined} whole
 */
const ratioByCpu = (part, whole) => ratio(cpuWithLoad(whole), cpuWithLoad(part));

const cpuWithLoad = (/** @type {import("./measure.mjs").Point | undefined} */ point) =>
  point && (point.cpuMicrosecondsPerRequest.total ?? 0) + point.loadCpuMicrosecondsPerRequest;

/**
 * What the cluster is judged by, by the clock and by CPU time; undefined what this run did not measure.
 * @param {Points} transfer
 * @param {Points | undefined} work
 * @param {Points} [reads]
 */
export function ratiosOf({ redoubt, plain, postgres, restate, etcd, bare, other }, work, reads) {
  const both = (
    /** @type {string} */ name,
    /** @type {number} */ at,
    /** @type {any} */ ours,
    /** @type {any} */ theirs,
  ) => ({
    [name]: ratio(ours?.[at]?.requestsPerSecond, theirs?.[at]?.requestsPerSecond),
    [`${name}ByCpu`]: ratioByCpu(ours?.[at], theirs?.[at]),
  });
  return {
    ...both("throughputOfPlainAt100", 100, redoubt, plain),
    ...both("throughputOfPlainAt10", 10, redoubt, plain),
    ...both("throughputOfPostgresAt100", 100, redoubt, postgres),
    ...both("throughputOfPostgresAt10", 10, redoubt, postgres),
    ...both("throughputOfRestateAt100", 100, redoubt, restate),
    ...both("throughputOfRestateAt10", 10, redoubt, restate),
    ...both("throughputOfEtcdAt100", 100, redoubt, etcd),
    ...both("throughputOfEtcdAt10", 10, redoubt, etcd),
    ...both("throughputOfOtherVersionAt100", 100, redoubt, other),
    ...both("throughputOfOtherVersionAt10", 10, redoubt, other),
    ...both("throughputOfOtherVersionAt1", 1, redoubt, other),
    ...both("readsOfOtherVersionAt100", 100, reads?.redoubt, reads?.other),
    ...both("throughputAt1000Of100", 100, { 100: redoubt?.[1000] }, redoubt),
    ...both("throughputOfPlainWith1MsOfWork", 1, work?.redoubt, work?.plain),
    ...both("throughputOfPlainWith10MsOfWork", 10, work?.redoubt, work?.plain),
    ...both("bareOfPlainAt100", 100, bare, plain),
    ...both("bareOfPlainAt10", 10, bare, plain),
    ...both("bareOfPlainWith1MsOfWork", 1, work?.bare, work?.plain),
    ...both("bareOfPlainWith10MsOfWork", 10, work?.bare, work?.plain),
    p50MsAt1: redoubt?.[1]?.latencyMs.p50,
    p50OfPlainMsAt1: plain?.[1]?.latencyMs.p50,
  };
}

const RATIO_TEXTS = {
  throughputOfPlainAt100: "of the unprotected server, 100 callers",
  throughputOfPlainAt10: "of the unprotected server, 10 callers",
  throughputOfPlainWith1MsOfWork: "of the unprotected server, 1 ms of computation",
  throughputOfPlainWith10MsOfWork: "of the unprotected server, 10 ms of computation",
  throughputOfPostgresAt100: "of Postgres with a synchronous standby, 100 callers",
  throughputOfPostgresAt10: "of Postgres with a synchronous standby, 10 callers",
  throughputOfRestateAt100: "of Restate, 100 callers",
  throughputOfRestateAt10: "of Restate, 10 callers",
  throughputOfEtcdAt100: "of three nodes of etcd, 100 callers",
  throughputOfEtcdAt10: "of three nodes of etcd, 10 callers",
  throughputOfOtherVersionAt100: "of the other version, 100 callers",
  throughputOfOtherVersionAt10: "of the other version, 10 callers",
  throughputOfOtherVersionAt1: "of the other version, 1 caller",
  readsOfOtherVersionAt100: "of the other version, reads of 100 callers",
  throughputAt1000Of100: "of itself with 100 callers, 1 000 callers",
  bareOfPlainAt100: "unchecked: of the unprotected server, 100 callers",
  bareOfPlainAt10: "unchecked: of the unprotected server, 10 callers",
  bareOfPlainWith1MsOfWork: "unchecked: of the unprotected server, 1 ms of computation",
  bareOfPlainWith10MsOfWork: "unchecked: of the unprotected server, 10 ms of computation",
};
/** @param {string[][]} rows the first is the heading; columns after the first are right-aligned @returns {string} */
export function table(rows) {
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0))) ?? [];
  const line = (/** @type {string[]} */ row) =>
    row.map((cell, column) => (column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart(widths[column] ?? 0)));
  return `${rows.map((row) => line(row).join("  ")).join("\n")}\n`;
}

export const short = (/** @type {number | undefined} */ value) =>
  value === undefined ? "–" : value >= 100 ? String(Math.round(value)) : String(Number(value.toPrecision(3)));

/** @param {string} label @param {Points} points */
function speeds(label, points) {
  const rows = [["system", label, "requests/s", "p50 ms", "p99 ms", "CPU µs/request", "load's own", "others' share"]];
  for (const [system, byLabel] of Object.entries(points))
    for (const [at, point] of Object.entries(byLabel)) {
      const { requestsPerSecond, latencyMs, cpuMicrosecondsPerRequest, loadCpuMicrosecondsPerRequest } = point;
      const cpu = [cpuMicrosecondsPerRequest.total, loadCpuMicrosecondsPerRequest].map(short);
      const speed = [requestsPerSecond, latencyMs.p50, latencyMs.p99].map(short);
      rows.push([system, at, ...speed, ...cpu, short(point.othersCpuShare)]);
    }
  return table(rows);
}

/** @param {Record<string, import("./measure.mjs").Point>} points */
function costs(points) {
  const columns = Object.keys(points);
  const last = columns.at(-1) ?? "";
  const of = (/** @type {string} */ at, /** @type {string} */ component) =>
    points[at]?.cpuMicrosecondsPerRequest[component];
  const components = Object.keys(points[last]?.cpuMicrosecondsPerRequest ?? {}).sort(
    (left, right) => (of(last, right) ?? 0) - (of(last, left) ?? 0),
  );
  const rows = components.map((component) => [component, ...columns.map((at) => short(of(at, component)))]);
  return table([["CPU µs a request, by callers", ...columns], ...rows]);
}

/**
 * This version's rate as a multiple of each other system's, by the clock and by CPU time, and its median latency likewise.
 * @param {Points} conduit
 */
export function conduitRatiosOf({ redoubt = {}, ...others }) {
  /** @param {import("./measure.mjs").Point} ours @param {import("./measure.mjs").Point | undefined} theirs */
  const ratios = (ours, theirs) => ({
    rate: ratio(ours.requestsPerSecond, theirs?.requestsPerSecond),
    rateByCpu: ratioByCpu(ours, theirs),
    p50: ratio(ours.latencyMs.p50, theirs?.latencyMs.p50),
  });
  return Object.fromEntries(
    Object.entries(others).map(([name, theirs]) => [
      name,
      Object.fromEntries(Object.entries(redoubt).map(([label, ours]) => [label, ratios(ours, theirs[label])])),
    ]),
  );
}

/** @param {Points} conduit @param {number} callers of the loads whose label names none */
export function conduitText(conduit, callers) {
  const rows = [[`Conduit, ${callers} callers`, "system", "requests/s", "p50 ms", "CPU ms", "of which replicas"]];
  for (const label of Object.keys(conduit.redoubt ?? {}))
    for (const [system, { [label]: point }] of Object.entries(conduit)) {
      const { total, "state-replica": replicas } = point?.cpuMicrosecondsPerRequest ?? {};
      const cpuMs = [total, replicas].map((cpu) => cpu && cpu / 1_000);
      rows.push([label, system, ...[point?.requestsPerSecond, point?.latencyMs.p50, ...cpuMs].map(short)]);
    }
  const compared = Object.entries(conduitRatiosOf(conduit)).map(([name, byLabel]) =>
    table([
      [`redoubt as a multiple of ${name}`, "rate", "rate by CPU time", "p50"],
      ...Object.entries(byLabel).map(([label, { rate, rateByCpu, p50 }]) => [
        label,
        ...[rate, rateByCpu, p50].map(short),
      ]),
    ]),
  );
  return [table(rows), ...compared].join("\n");
}

/**
 * @param {object} report
 * @param {Points} report.transfer
 * @param {Points} [report.reads]
 * @param {Points} [report.conduit]
 * @param {Points | undefined} report.work
 * @param {Record<string, number | undefined>} report.ratios
 * @param {{ versions: Record<string, string>, missing: Record<string, string> } | undefined} report.peers
 */
export function printReport({ transfer, reads, conduit, work, ratios, peers }) {
  const parts = [speeds("callers", transfer)];
  if (transfer.redoubt) parts.push(costs(transfer.redoubt));
  if (transfer.other) parts.push(`The other version:\n${costs(transfer.other)}`);
  if (reads) parts.push(speeds("callers that read", reads));
  if (conduit) parts.push(conduitText(conduit, Math.max(...CONDUIT_CALLERS)));
  if (work) parts.push(speeds("CPU ms of work", work));
  const shown = Object.entries(RATIO_TEXTS).flatMap(([name, text]) =>
    ratios[name] === undefined ? [] : [[text, short(ratios[name]), short(ratios[`${name}ByCpu`])]],
  );
  if (shown.length > 0)
    parts.push(table([["throughput as a fraction of that", "by the clock", "by CPU time"], ...shown]));
  if (ratios.p50MsAt1 !== undefined)
    parts.push(`p50 of one caller: ${short(ratios.p50MsAt1)} ms; unprotected ${short(ratios.p50OfPlainMsAt1)} ms\n`);
  for (const [name, version] of Object.entries(peers?.versions ?? {})) parts.push(`${name} is version ${version}\n`);
  for (const [name, reason] of Object.entries(peers?.missing ?? {})) parts.push(`skipped: ${name}, ${reason}\n`);
  process.stdout.write(`\n${parts.join("\n")}\n`);
}

/** @param {import("./kept-costs.mjs").Costs} kept @param {import("./kept-costs.mjs").Growth[]} grown @returns {string} */
export function growthText({ commit }, grown) {
  if (grown.length === 0) return `no component costs over 15 % more than at ${commit}\n`;
  const rows = grown.map(({ component, kept, now }) => [component, short(kept), short(now)]);
  return table([["CPU µs a request, over 15 % more", `at ${commit}`, "now"], ...rows]);
}

/** @param {Awaited<ReturnType<typeof import("./idle.mjs").measureIdle>>} report @returns {string} */
export function idleText(report) {
  const { cpuPercentByComponent: cpu, memory, memoryAfterStart: atStart } = report;
  const names = Object.keys(memory.megabytesByComponent).sort((left, right) => (cpu[right] ?? 0) - (cpu[left] ?? 0));
  const rows = names.map((name) => [
    name,
    ...[cpu[name], atStart.megabytesByComponent[name], memory.megabytesByComponent[name]].map(short),
  ]);
  const total = ["all", ...[report.cpuPercentOfOneCore, atStart.megabytes, memory.megabytes].map(short)];
  const head = ["idle", "% of a core", "MB after the start", "MB now"];
  return `\n${table([head, total, ...rows])}\nafter ${report.requests} requests, over ${report.seconds} s; ${report.wakeUpsPerSecond} wake-ups a second; a replica's journal has ${report.journalMegabytes} MB\n`;
}
