/**
 * Supervises the database of one server: starts or adopts the bundled instance, and restarts it with exponential backoff when
 * it exits. For an external database it only provides the URL.
 *
 * A restart loses nothing that was acknowledged and keeps the URL. Queries in flight fail, and their callers decide whether to
 * retry them.
 */
import { join } from "node:path";
import { limitLog } from "../logging/log-files.ts";
import { LOG_FILE } from "./data-folder.ts";
import { type RunningPostgres, type StartPostgresOptions, startPostgres } from "./start-postgres.ts";

/** An adopted Postgres is not a child process, so its exit is detected by polling. */
const adoptedWatchMs = 250;
const ownWatchMs = 10_000;
const logIntervalMs = 60_000;
const restartPauseMsMin = 100;
const restartPauseMsMax = 10_000;
/** After this much uptime a database counts as healthy, and the back-off is reset. */
const healthyAfterMs = 30_000;

export type DatabaseState =
  | { readonly kind: "up"; readonly pid: number | undefined; readonly adopted: boolean }
  | { readonly kind: "down"; readonly cause: string }
  | { readonly kind: "stopped" };

export interface DatabaseKeeperOptions {
  /** Database on the instance that `url()` names. */
  readonly database: string;
  /** The URL of an external database; if set, `embedded` is ignored. */
  readonly externalUrl?: string | undefined;
  readonly embedded: Omit<StartPostgresOptions, "databases" | "onEnd">;
  /** A restart waits while this returns false. */
  readonly mayRestart?: () => boolean;
  /** Called on every state change, including the initial state. */
  readonly onState?: (state: DatabaseState) => void;
}

export class DatabaseKeeper {
  readonly #options: DatabaseKeeperOptions;
  #running: RunningPostgres | undefined;
  #state: DatabaseState = { kind: "stopped" };
  #watch: NodeJS.Timeout | undefined;
  #logWatch: NodeJS.Timeout | undefined;
  #wake: (() => void) | undefined;
  #restarting: Promise<void> | undefined;
  #failures = 0;
  #upSince = 0;
  #ended = false;

  constructor(options: DatabaseKeeperOptions) {
    this.#options = options;
  }

  get state(): DatabaseState {
    return this.#state;
  }

  /** Resolves when the database is first ready. @throws Error if it cannot be started */
  async start(): Promise<void> {
    if (this.#options.externalUrl !== undefined) {
      this.#enter({ kind: "up", pid: undefined, adopted: true });
      return;
    }
    await this.#startOnce();
    clearInterval(this.#logWatch);
    this.#logWatch = setInterval(() => this.#limitLog(), logIntervalMs);
    this.#logWatch.unref();
  }

  /** Connection URL; the same before and after a restart. @throws Error before `start()` has resolved */
  url(): string {
    if (this.#options.externalUrl !== undefined) return this.#options.externalUrl;
    if (this.#running === undefined) throw new Error(`database ${this.#options.database} has not been started`);
    return this.#running.url(this.#options.database);
  }

  /** Call when a query fails with a connection error: checks the instance now instead of at the next poll. */
  reportFailure(): void {
    this.#check();
  }

  /**
   * Stops supervising. With `leaveRunning` the instance keeps running for the next owner to adopt; otherwise it is
   * stopped. An external database is left alone.
   */
  async stop({ leaveRunning }: { leaveRunning: boolean }): Promise<void> {
    this.#ended = true;
    clearInterval(this.#watch);
    clearInterval(this.#logWatch);
    this.#wake?.();
    await this.#restarting;
    if (!leaveRunning) await this.#running?.stop();
    this.#enter({ kind: "stopped" });
  }

  /** Errors are ignored: a failed log rotation must not affect the database. */
  #limitLog(): void {
    if (this.#running) limitLog(join(this.#running.dataDirectory, LOG_FILE)).catch(() => undefined);
  }

  #check(): void {
    if (this.#running === undefined || this.#ended || this.#restarting !== undefined) return;
    if (this.#running.isAlive()) return;
    this.#enter({ kind: "down", cause: `Postgres (process ${this.#running.pid}) ended` });
    this.#restarting = this.#restart().finally(() => {
      this.#restarting = undefined;
    });
  }

  async #restart(): Promise<void> {
    if (performance.now() - this.#upSince > healthyAfterMs) this.#failures = 0;
    while (!this.#ended) {
      await this.#pause(Math.min(restartPauseMsMin * 2 ** this.#failures, restartPauseMsMax));
      while (!this.#ended && this.#options.mayRestart?.() === false) await this.#pause(restartPauseMsMin);
      if (this.#ended) return;
      this.#failures += 1;
      try {
        return await this.#startOnce();
      } catch (error) {
        this.#enter({ kind: "down", cause: error instanceof Error ? error.message : String(error) });
      }
    }
  }

  async #startOnce(): Promise<void> {
    const { embedded, database } = this.#options;
    // A port chosen by the system at the first start is kept, so that the URL stays the same.
    const port = this.#running?.port ?? embedded.port;
    const onEnd = (): void => this.#check();
    this.#running = await startPostgres({ ...embedded, port, databases: [database], onEnd });
    this.#upSince = performance.now();
    clearInterval(this.#watch);
    this.#watch = setInterval(onEnd, this.#running.adopted ? adoptedWatchMs : ownWatchMs).unref();
    this.#enter({ kind: "up", pid: this.#running.pid, adopted: this.#running.adopted });
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #enter(state: DatabaseState): void {
    this.#state = state;
    this.#options.onState?.(state);
  }
}
