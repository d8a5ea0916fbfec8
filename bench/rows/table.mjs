/** One system that serves the table of shipments: it can be filled, weighed, and started again after `kill -9`. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { removeData } from "../../tooling/setup/scratch.mjs";
import { diskOf } from "../retention/disk.mjs";
import { killAll, memoryOf } from "../processes.mjs";

const APPLICATION = { folder: fileURLToPath(new URL("application", import.meta.url)), computes: false };
const PART = "rows";
const FOLDERS = { redoubt: "cluster", other: "other/cluster", express: "postgres" };
const LOADERS = 3;
/** Rows that a table loads in one turn. */
const TURN_ROWS = 20_000;
export const ROW_CALLERS = 20;

/** A command that must succeed, however long it takes. @param {import("../../e2e/harness/local-cluster.ts").LocalCluster} cluster @param {string[]} args */
export async function runToEnd(cluster, ...args) {
  const { code, stdout, stderr } = await cluster.command(args, { limitMs: 0 });
  if (code !== 0) throw new Error(`redoubt ${args.join(" ")}: ${stdout}${stderr}`);
}

export class Table {
  #session;
  #start;
  #folder;
  rows = 0;

  /**
   * @param {import("../session.mjs").Session} session
   * @param {string} folder of the session
   * @param {"redoubt" | "other" | "express"} name
   * @param {import("../session.mjs").Start} start
   */
  constructor(session, folder, name, start) {
    this.#session = session;
    this.#folder = join(folder, PART, FOLDERS[name]);
    this.#start = start;
    this.name = name;
  }

  start() {
    return this.#session.start(PART, APPLICATION, { [this.name]: this.#start });
  }

  /** Sends all of a workload's requests. A 503 is retried. @param {string} kind @param {number} callers @param {object} more */
  async send(kind, callers, more) {
    const load = {
      workload: `rows-${kind}`,
      options: { rows: this.rows, ...more },
      callers,
      seconds: 0,
      retries: true,
    };
    const { wrong, elapsedMs } = await this.#session.load(this.name, load);
    if (wrong.length > 0) throw new Error(`${this.name}: ${kind} failed: ${wrong[0]}`);
    return elapsedMs;
  }

  /** The tables take turns. @param {Table[]} tables of one size @param {number} total @returns {Promise<Map<Table, number>>} rows added per second */
  static async growTo(tables, total) {
    const first = tables[0]?.rows ?? total;
    const spentMs = new Map(tables.map((table) => [table, 0]));
    for (let from = first, order = tables; from < total; from += TURN_ROWS, order = order.toReversed())
      for (const table of order) {
        table.rows = Math.min(total, from + TURN_ROWS);
        const ms = await table.send("load", LOADERS, { from });
        spentMs.set(table, ms + (spentMs.get(table) ?? 0));
        const rate = Math.round((1_000 * (table.rows - from)) / ms);
        table.#session.print(`rows: ${table.name} has ${table.rows}, ${rate}/s`);
      }
    return new Map([...spentMs].map(([table, ms]) => [table, (1_000 * (total - first)) / ms]));
  }

  /** Each server and database under its own name. @returns {Promise<import("../processes.mjs").Components>} */
  async servers() {
    if (this.name === "express") return this.#session.system(this.name).components();
    const { processes, servers } = await this.#session.cluster(this.name).status();
    return new Map([...processes, ...servers].flatMap(({ pid, name }) => (pid ? [[pid, name]] : [])));
  }

  /** A replica's journal: its size now, and its records at the last start. @param {string} replica */
  async journalOf(replica) {
    const { replicas } = await this.#session.cluster(this.name).redoubt("history", "retention");
    const files = readdirSync(join(this.#folder, "nodes"), { recursive: true, encoding: "utf8" });
    const log = readFileSync(join(this.#folder, "logs", `${replica}.log`), "utf8").split("\n");
    const { records, replayed } = JSON.parse(log.findLast((line) => line.includes('"journal replayed"')) ?? "{}");
    return {
      atStart: { records, recordsReplayed: replayed },
      bytes: replicas.find((/** @type {any} */ { server }) => server === replica).historyBytes,
      archives: files.filter((path) => path.includes(`/${replica}/`) && path.endsWith(".archive")).length,
    };
  }

  async weigh() {
    return {
      anonymousBytes: memoryOf(await this.servers()).anonymous,
      diskBytes: diskOf(this.#folder, this.name === "express" ? "/postgres/express" : ""),
    };
  }

  /** Kills every process. @returns {Promise<number>} the seconds from the next start until a row has been read and one changed */
  async restartAfterKill() {
    await killAll(await this.servers());
    return this.#secondsUntilServed(performance.now());
  }

  /** Replaces the cluster. @param {string} backup @returns {Promise<number>} the seconds from the restore until a row has been read and one changed */
  async restore(backup) {
    const cluster = this.#session.cluster(this.name);
    await cluster.redoubt("down");
    removeData(this.#folder);
    const startedAt = performance.now();
    await runToEnd(cluster, "restore", backup, "--allow-revoked-credentials");
    return this.#secondsUntilServed(startedAt);
  }

  /** @param {number} since */
  async #secondsUntilServed(since) {
    await this.start();
    for (const kind of ["get", "change"]) await this.send(kind, 1, { requests: 1 });
    return (performance.now() - since) / 1_000;
  }
}
