/**
 * The application versions that one server can serve: the cluster's initial version, those in the node's stored
 * directory, and those deployed while it runs. Each bundle is loaded by its hash and verified against it, so it cannot
 * be substituted. Versions are never unloaded, because requests and objects may refer to any of them.
 */
import { join } from "node:path";
import type { ApplicationDirectory } from "@redoubt/shared";
import { type LoadedApplication, loadApplication } from "../applications/load-application.ts";
import type { ServerProcess } from "../runtime/server-process.ts";

const HASH = /^[0-9a-f]{64}$/;
/** The retry interval for a bundle that is still incomplete. */
const RETRY_MS = 500;

export class ServedApplications {
  readonly #server: ServerProcess;
  readonly #byHash = new Map<string, LoadedApplication>();
  /** Versions that the directory lists but that are not loaded yet. */
  readonly #missing = new Set<string>();
  readonly #listeners: ((application: LoadedApplication) => void)[] = [];
  readonly #readyListeners: ((ready: ReadonlySet<string>) => void)[] = [];
  #ready: ReadonlySet<string>;
  #candidate: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(server: ServerProcess, first: LoadedApplication) {
    this.#server = server;
    this.#byHash.set(first.hash, { ...first, isCandidate: false });
    this.#ready = new Set([first.hash]);
    const stored = server.storedDirectory?.applications;
    if (stored) this.#take(stored);
    server.onApplications((applications) => this.#take(applications));
    server.onStop(async () => clearInterval(this.#timer));
  }

  of(hash: string): LoadedApplication | undefined {
    return this.#byHash.get(hash);
  }

  /** In load order. */
  get all(): readonly LoadedApplication[] {
    return [...this.#byHash.values()];
  }

  /** The versions that should have workers ready. */
  get ready(): ReadonlySet<string> {
    return this.#ready;
  }

  /** Called for each version loaded from now on, including candidates. */
  onLoaded(listener: (application: LoadedApplication) => void): void {
    this.#listeners.push(listener);
  }

  /** Called when the set of versions that should have workers ready changes. */
  onReady(listener: (ready: ReadonlySet<string>) => void): void {
    this.#readyListeners.push(listener);
  }

  /** A candidate is loaded again when it is deployed, and when it becomes the candidate once more. */
  #take({ known, ready, candidate }: ApplicationDirectory): void {
    const deployed = [...known, ...ready];
    const next = candidate === undefined || deployed.includes(candidate) ? undefined : candidate;
    if (this.#candidate !== undefined && next !== this.#candidate) this.#missing.delete(this.#candidate);
    for (const hash of next === undefined || next === this.#candidate ? deployed : [...deployed, next])
      if (HASH.test(hash) && (this.#byHash.get(hash)?.isCandidate ?? true)) this.#missing.add(hash);
    this.#candidate = next;
    this.#load();
    this.#ready = new Set(next === undefined ? ready : [...ready, next]);
    for (const listener of this.#readyListeners) listener(this.#ready);
  }

  #load(): void {
    for (const hash of this.#missing) {
      try {
        const loaded = loadApplication(join(this.#server.layout.applications, hash));
        const application = { ...loaded, isCandidate: hash === this.#candidate };
        this.#missing.delete(hash);
        this.#byHash.delete(hash);
        this.#byHash.set(hash, application);
        for (const listener of this.#listeners) listener(application);
        this.#server.log.info({ application: hash }, "application version loaded");
        // A deployment waits for this report.
        setImmediate(() => this.#server.healthChanged());
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        this.#server.log.warn({ application: hash, reason }, "a version of the application cannot be loaded");
      }
    }
    if (this.#missing.size === 0) clearInterval(this.#timer);
    else if (this.#timer === undefined || this.#missing.size > 0) {
      clearInterval(this.#timer);
      this.#timer = setInterval(() => this.#load(), RETRY_MS);
      this.#timer.unref();
    }
  }
}
