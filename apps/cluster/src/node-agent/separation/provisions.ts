/**
 * What the agent does for one process of a separated master, regulator or console, which lacks the rights to do it
 * itself: it keeps the server's copies of files current, and runs its bundled PostgreSQL.
 */
import { type FSWatcher, watch } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import type { ServerOrder } from "@redoubt/shared";
import type { Logger } from "pino";
import { readCertificate } from "../../adapters/certificates/certificate-files.ts";
import type { DatabaseKeeper } from "../../adapters/postgres/index.ts";
import { processFamily } from "../../adapters/supervisor/index.ts";
import { isStopped } from "../../adapters/supervisor/process-identity.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { recordProcess } from "../../runtime/record-process.ts";
import { databaseOf, externalUrlOf, GivenFiles, isConsole } from "./given-files.ts";

const RETRY_MS = 2_000;
const CERTIFICATE_CHECK_MS = 5_000;

export interface ProvisionsOptions {
  readonly data: string;
  readonly node: string;
  readonly log: Pick<Logger, "info" | "error">;
}

export class Provisions {
  readonly files: GivenFiles;
  /** The server's process, once it has one. */
  pid: number | null = null;
  readonly #options: ProvisionsOptions;
  readonly #order: ServerOrder;
  readonly #watchers: FSWatcher[] = [];
  readonly #started: Promise<void> | undefined;
  #keeper: DatabaseKeeper | undefined;
  #url: string | undefined;
  #certificateCheckedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  /** @param previous resolves when the database of the server's previous process is no longer supervised */
  constructor(options: ProvisionsOptions, order: ServerOrder, previous?: Promise<void>) {
    this.#options = options;
    this.#order = order;
    this.files = new GivenFiles(options.data, options.node, order);
    const [name, externalUrl] = [databaseOf(order), externalUrlOf(options.data, order)];
    if (externalUrl !== undefined) this.#url = this.files.addFilesOf(externalUrl);
    else if (name !== undefined) this.#started = Promise.resolve(previous).then(() => this.#keepDatabase(name));
    if (isConsole(order)) this.#watchOriginals();
    this.refresh();
  }

  /** The processes that the server cannot report itself. */
  get processes(): { name: string; pid: number }[] {
    if (!isConsole(this.#order)) {
      const pid = this.#databasePid;
      return pid === undefined ? [] : [{ name: `postgres-${databaseOf(this.#order)}`, pid }];
    }
    const [, pid] = this.pid === null ? [] : processFamily(this.pid);
    return pid === undefined ? [] : [{ name: "console-web", pid }];
  }

  refresh(): void {
    if (this.#isClosed) return;
    this.#keepLastGoodCertificate();
    this.files.refresh();
    if (this.#url === undefined) return;
    const database = JSON.stringify({ url: this.#url, pid: this.#databasePid });
    this.files.write(dataLayout(this.files.folder).givenDatabase, database);
  }

  /** The database keeps running, for the next process. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const watcher of this.#watchers) watcher.close();
    await this.#started;
    await this.#keeper?.stop({ leaveRunning: true });
  }

  get #databasePid(): number | undefined {
    const state = this.#keeper?.state;
    return state?.kind === "up" ? state.pid : undefined;
  }

  /** A new console address must apply at once. Without inotify, it applies at the next periodic refresh. */
  #watchOriginals(): void {
    const { run, secrets } = dataLayout(this.#options.data);
    try {
      for (const folder of [run, secrets])
        this.#watchers.push(watch(folder, { persistent: false }, () => this.refresh()).on("error", () => undefined));
    } catch (error) {
      this.#options.log.info({ error: String(error) }, "the console's files are polled");
    }
  }

  #keepLastGoodCertificate(): void {
    const { clientCertificate: certificate, clientKey: key } = this.#order.settings;
    if (!certificate || !key || performance.now() - this.#certificateCheckedAt < CERTIFICATE_CHECK_MS) return;
    this.#certificateCheckedAt = performance.now();
    try {
      readCertificate({ certificate, key, lastGood: dataLayout(this.#options.data).lastGoodCertificate });
    } catch {
      // The regulator finds the same fault in its copies, and logs it.
    }
  }

  async #keepDatabase(name: string): Promise<void> {
    const { log } = this.#options;
    while (!this.#isClosed) {
      try {
        this.#keeper ??= await this.#newKeeper(name);
        await this.#keeper.start();
        return;
      } catch (error) {
        const reason = error instanceof Error ? error.message : error;
        log.error({ postgres: name, error: reason }, "the database did not start; trying again");
        await pause(RETRY_MS);
      }
    }
  }

  async #newKeeper(name: string): Promise<DatabaseKeeper> {
    // Most agents have no database, and need not load the client library.
    const { DatabaseKeeper } = await import("../../adapters/postgres/database-keeper.ts");
    const { data, log } = this.#options;
    const { postgresPort, authPostgresPort } = this.#order.settings;
    const layout = dataLayout(data);
    return new DatabaseKeeper({
      database: isConsole(this.#order) ? "auth" : "redoubt",
      embedded: {
        dataDirectory: layout.postgres(name),
        port: Number(postgresPort ?? authPostgresPort),
        onPid: (pid) => recordProcess(layout.run, `postgres-${name}`, pid),
        onLog: (line) => log.info({ postgres: name }, line),
      },
      // Backups and drills freeze a server to keep its files still.
      mayRestart: () => this.pid !== null && !isStopped(this.pid),
      onState: (state) => {
        log.info({ postgres: name, state }, "database");
        if (state.kind === "up") this.#url = this.#keeper?.url();
        this.refresh();
      },
    });
  }
}
