/**
 * Measures systems alternately under the same load, for several rounds, so that other load on the machine affects all
 * of them.
 */
import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { cpuBetween, cpuOf } from "./processes.mjs";

const GENERATOR = fileURLToPath(new URL("load-generator.mjs", import.meta.url));

/**
 * @typedef {object} Point of one system
 * @property {number} requests answered with 200 or 201
 * @property {number} requestsPerSecond
 * @property {import("./load-generator.mjs").Result["latencyMs"]} latencyMs
 * @property {Record<string, number>} statuses
 * @property {number} [failed] requests that were refused or answered wrongly
 * @property {number} [refusalMs] the longest wait for a 429 or 503
 * @property {Record<string, number>} cpuMicrosecondsPerRequest by component, and their total
 * @property {number} loadCpuMicrosecondsPerRequest of the load generator
 * @property {number} othersCpuShare of one core, taken by the systems that were not measured at that moment
 */

export class LoadGenerator {
  #child = fork(GENERATOR);

  /** @param {import("./load-generator.mjs").Order} order @returns {Promise<import("./load-generator.mjs").Result>} */
  run(order) {
    return new Promise((resolve, reject) => {
      const onExit = () => reject(new Error("the load generator exited"));
      this.#child.once("exit", onExit);
      this.#child.once("message", (/** @type {any} */ answer) => {
        this.#child.off("exit", onExit);
        if (answer.failure === undefined) resolve(answer);
        else reject(new Error(answer.failure));
      });
      this.#child.send(order);
    });
  }

  stop() {
    this.#child.kill();
  }
}

/**
 * One system under load for a while.
 * @param {LoadGenerator} generator
 * @param {Map<string, import("./systems.mjs").System>} systems all that run
 * @param {string} name of the measured one
 * @param {Pick<import("./load-generator.mjs").Order, "callers" | "seconds" | "workload" | "options">} load
 * @returns {Promise<Point>}
 */
export async function measurePoint(generator, systems, name, load) {
  const components = new Map();
  for (const [system, { components: find }] of systems)
    for (const [pid, component] of await find()) components.set(pid, `${system}:${component}`);
  const { url, key, paths } = /** @type {import("./systems.mjs").System} */ (systems.get(name));
  const before = cpuOf(components);
  const result = await generator.run({ url, key, paths, ...load });
  const spent = Object.entries(cpuBetween(before, cpuOf(components)));
  const answered = (result.statuses["200"] ?? 0) + (result.statuses["201"] ?? 0);
  if (answered === 0) throw new Error(`${name} answered no request correctly: ${JSON.stringify(result.statuses)}`);
  if (result.wrong.length > 0) process.stderr.write(`${name}, not as expected: ${result.wrong.join("\n  ")}\n`);
  const own = spent.filter(([component]) => component.startsWith(`${name}:`));
  const sum = (/** @type {[string, number][]} */ parts) => parts.reduce((total, [, part]) => total + part, 0);
  const each = own.map(([component, cpu]) => [component.slice(name.length + 1), cpu / answered]);
  return {
    requests: answered,
    requestsPerSecond: answered / (result.elapsedMs / 1_000),
    latencyMs: result.latencyMs,
    statuses: result.statuses,
    failed: result.failed,
    refusalMs: result.refusalMs,
    cpuMicrosecondsPerRequest: { total: sum(own) / answered, ...Object.fromEntries(each) },
    loadCpuMicrosecondsPerRequest: result.cpuMicroseconds / result.requests,
    othersCpuShare: (sum(spent) - sum(own)) / 1_000 / result.elapsedMs,
  };
}

/** @param {number[]} values @returns {number} */
export function median(values) {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  return sorted.length % 2 === 1 ? (sorted[middle] ?? 0) : ((sorted[middle - 1] ?? 0) + (sorted[middle] ?? 0)) / 2;
}

/** Of numbers, and of records of them by name: what is missing in one run counts as 0. @param {any[]} runs @returns {any} */
export function medianOf(runs) {
  const [first] = runs;
  if (typeof first === "number") return Number(median(runs).toPrecision(4));
  const names = new Set(runs.flatMap((run) => Object.keys(run)));
  const isRecord = (/** @type {string} */ name) => runs.some((run) => typeof run[name] === "object");
  return Object.fromEntries(
    [...names].map((name) => [name, medianOf(runs.map((run) => run[name] ?? (isRecord(name) ? {} : 0)))]),
  );
}
