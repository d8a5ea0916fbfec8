/** Starts all systems of the evaluation side by side and measures them in turn, round by round. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { medianOf } from "../measure.mjs";
import { startOrdered, startPlain, startRedoubt } from "../systems.mjs";
import { workloads } from "../workloads.mjs";
import { measureHops } from "./hops.mjs";
import { SIZES, settings } from "./plan.mjs";

/** @typedef {import("./plan.mjs").Setting} Setting */
/** @typedef {Setting & { runs: number, spread: number, point: import("../measure.mjs").Point }} Measured `spread`: of requests a second, (most − least) ÷ median */
/** @typedef {{ requestLength: number, replyLength: number, hops: import("./hops.mjs").Hops }} MeasuredHops */

const CALIBRATION_UNITS = 20_000_000;
const HOPS_REQUESTS = 15;
const application = { folder: fileURLToPath(new URL("application", import.meta.url)), computes: false };

/** Each system has a folder and ports of its own; what its processes are is asked once a round, since asking costs more than a short measurement. */
const apart =
  (/** @type {string} */ name, /** @type {import("../session.mjs").Start} */ start) =>
  async (
    /** @type {import("../systems.mjs").Application} */ given,
    /** @type {import("../systems.mjs").Place} */ place,
  ) => {
    const folder = join(place.folder, name);
    mkdirSync(folder);
    const system = await start(given, { folder, portBase: await freePortBlock(), peerPortBase: await freePortBlock() });
    let known = await system.components();
    const refresh = async () => {
      known = await system.components();
    };
    return { ...system, components: async () => known, refresh };
  };

/** @param {import("../session.mjs").Session} session @returns {Promise<number>} units of work that take a millisecond of CPU time */
async function unitsPerMs(session) {
  const cpuOf = async (/** @type {number} */ units) => {
    const load = { callers: 1, seconds: 0.5, workload: "count", options: optionsOf({ units }) };
    await session.load("plain", load);
    return (await session.point("plain", load)).cpuMicrosecondsPerRequest.total ?? 0;
  };
  return (CALIBRATION_UNITS * 1_000) / ((await cpuOf(CALIBRATION_UNITS)) - (await cpuOf(0)));
}

const optionsOf = (/** @type {object} */ options) => ({
  records: 1,
  requestLength: 100,
  replyLength: 100,
  units: 0,
  ...options,
});

/**
 * @param {import("../session.mjs").Session} session
 * @param {{ seconds: number, rounds: number, warmUpSeconds: number, clusterWarmUpSeconds: number }} options
 * @returns {Promise<{ measured: Measured[], hops: MeasuredHops[] }>}
 */
export async function measureEvaluation(session, { seconds, rounds, warmUpSeconds, clusterWarmUpSeconds }) {
  const cluster = (/** @type {string} */ profile) => (/** @type {any} */ given, /** @type {any} */ place) =>
    startRedoubt(given, place, ["--profile", profile]);
  await session.start("evaluation", application, {
    basic: apart("basic", cluster("basic")),
    optimized: apart("optimized", cluster("optimized")),
    ordered: apart("ordered", startOrdered),
    plain: apart("plain", startPlain),
    threads: apart("threads", (given, place) => startPlain({ ...given, computes: true }, place)),
  });
  const units = await unitsPerMs(session);
  const loadOf = (/** @type {Setting} */ { callers, objects, workMs, requestLength, replyLength }) => ({
    callers,
    seconds,
    workload: "count",
    options: optionsOf({ records: objects, requestLength, replyLength, units: Math.round(workMs * units) }),
  });
  for (const name of session.names)
    for (const records of [1, 200])
      await session.load(name, {
        callers: 10,
        seconds: name === "basic" || name === "optimized" ? clusterWarmUpSeconds : warmUpSeconds,
        workload: "count",
        options: optionsOf({ records }),
      });

  const points = settings().map((setting) => ({
    setting,
    points: /** @type {import("../measure.mjs").Point[]} */ ([]),
  }));
  for (let round = 1; round <= rounds; round++) {
    for (const name of session.names) await /** @type {any} */ (session.system(name)).refresh();
    for (const [index, { setting, points: taken }] of points.entries()) {
      const point = await session.point(setting.system, loadOf(setting));
      taken.push(point);
      const { figure, system, callers, objects, workMs } = setting;
      session.print(
        `round ${round}, ${index + 1} of ${points.length}: ${figure}, ${system}, ${callers} callers, ${objects} objects, ${workMs} ms: ${point.requestsPerSecond.toFixed(0)}/s, p50 ${point.latencyMs.p50.toFixed(2)} ms`,
      );
    }
  }
  const hops = [];
  for (const [requestLength, replyLength] of SIZES) {
    const workload = workloads.count?.(optionsOf({ requestLength, replyLength }));
    if (!workload) throw new Error("no workload");
    hops.push({
      requestLength,
      replyLength,
      hops: await measureHops(session.cluster("optimized"), workload, HOPS_REQUESTS),
    });
  }
  const measured = points.map(({ setting, points: taken }) => {
    const rates = taken.map(({ requestsPerSecond }) => requestsPerSecond);
    const point = medianOf(taken);
    const spread = Number(((Math.max(...rates) - Math.min(...rates)) / point.requestsPerSecond).toFixed(3));
    return { ...setting, runs: taken.length, spread, point };
  });
  return { measured, hops };
}
