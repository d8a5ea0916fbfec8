/**
 * The systems of one benchmark run. Each gets its own folder and ports, they are measured alternately, and all are
 * stopped at the end, however the run ends.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { freePortBlock } from "../tooling/setup/ports.mjs";
import { LoadGenerator, measurePoint, medianOf } from "./measure.mjs";

/** @typedef {import("./measure.mjs").Point} Point */
/** @typedef {import("./systems.mjs").System} System */
/** @typedef {Pick<import("./load-generator.mjs").Order, "callers" | "seconds" | "workload" | "options" | "retries"> & { key?: string }} Load */
/** @typedef {(application: import("./systems.mjs").Application, place: import("./systems.mjs").Place) => Promise<System>} Start */

export class Session {
  #generator = new LoadGenerator();
  /** @type {Map<string, System>} */
  #running = new Map();
  #folder;
  #portBase;
  #peerPortBase = freePortBlock();
  /** @type {Promise<unknown> | undefined} */
  #starting;
  /** @type {Promise<void> | undefined} */
  #closing;

  /** @param {string} folder that is empty @param {number} portBase of 100 free ports for a cluster */
  constructor(folder, portBase) {
    this.#folder = folder;
    this.#portBase = portBase;
    for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]))
      process.once(signal, () => void this.close().finally(() => process.exit(1)));
  }

  /** @param {string} name */
  system(name) {
    const system = this.#running.get(name);
    if (system === undefined) throw new Error(`${name} is not running`);
    return system;
  }

  /** @param {string} name */
  cluster(name) {
    const { cluster } = this.system(name);
    if (!cluster) throw new Error(`${name} is not a Redoubt cluster`);
    return cluster;
  }

  get names() {
    return [...this.#running.keys()];
  }

  /** @param {string} line */
  print(line) {
    process.stderr.write(`${line}\n`);
  }

  /**
   * @param {string} part of the run: a word for its folder
   * @param {import("./systems.mjs").Application} application
   * @param {Record<string, Start>} starts
   */
  async start(part, application, starts) {
    const place = {
      folder: join(this.#folder, part),
      portBase: this.#portBase,
      peerPortBase: await this.#peerPortBase,
    };
    mkdirSync(place.folder, { recursive: true });
    for (const [name, start] of Object.entries(starts)) {
      if (this.#closing) throw new Error("the benchmark was interrupted");
      this.print(`${part}: starting ${name}`);
      this.#starting = start(application, place).then((system) => this.#running.set(name, system));
      await this.#starting;
    }
  }

  /** Load that is not measured. @param {string} name @param {Load} load */
  async load(name, load) {
    const { url, key, paths } = this.system(name);
    return await this.#generator.run({ url, key, paths, ...load });
  }

  /** @param {string} name @param {Load} load */
  async point(name, load) {
    return await measurePoint(this.#generator, this.#running, name, load);
  }

  /**
   * Measures every system under every load, round by round. Even rounds take the systems in reverse order, so that none
   * always runs first.
   * @param {string} part
   * @param {Record<string, Load | ((name: string) => Load)>} loads by label; a function gives each system its own
   * @param {number} rounds
   * @returns {Promise<Record<string, Record<string, Point[]>>>} by system and label, a point for each round
   */
  async measure(part, loads, rounds) {
    /** @type {Record<string, Record<string, Point[]>>} */
    const runs = Object.fromEntries(this.names.map((name) => [name, {}]));
    for (let round = 1; round <= rounds; round++)
      for (const [label, load] of Object.entries(loads))
        for (const [name, byLabel] of round % 2 === 0 ? Object.entries(runs).reverse() : Object.entries(runs)) {
          const point = await this.point(name, typeof load === "function" ? load(name) : load);
          byLabel[label] = [...(byLabel[label] ?? []), point];
          const { requestsPerSecond, latencyMs, cpuMicrosecondsPerRequest } = point;
          this.print(
            `${part} ${label}, round ${round}: ${name} ${requestsPerSecond.toFixed(0)}/s, p50 ${latencyMs.p50.toFixed(2)} ms, ${cpuMicrosecondsPerRequest.total?.toFixed(0)} µs CPU`,
          );
        }
    return runs;
  }

  /** Ends the systems, not the session. */
  async stopSystems() {
    const stopping = [...this.#running.values()];
    this.#running.clear();
    for (const { stop } of stopping) await stop();
  }

  close() {
    this.#closing ??= this.#stopAll();
    return this.#closing;
  }

  /** Waits for a system that is starting, which would otherwise outlive an interrupted run. */
  async #stopAll() {
    this.#generator.stop();
    await this.#starting?.catch(() => undefined);
    await this.stopSystems();
  }
}

/** @param {Record<string, Record<string, Point[]>>} runs @returns {Record<string, Record<string, Point>>} */
export const mediansOf = (runs) =>
  Object.fromEntries(
    Object.entries(runs).map(([name, byLabel]) => [
      name,
      Object.fromEntries(Object.entries(byLabel).map(([label, points]) => [label, medianOf(points)])),
    ]),
  );
