/** Fetches from the manager what this node's servers need and its folder lacks: bundles, secrets, a master's first start. */
import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import type { DirectoryMessage, ServerOrder } from "@redoubt/shared";
import type { Calls } from "../runtime/calls/calls.ts";
import { CallError, type Operation } from "../runtime/calls/operation.ts";
import { claimFirstStart, hostFiles, readBundle } from "../runtime/calls/supply-operations.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { AgentHost } from "./agent-host.ts";
import { fetchBundle, hasBundle, keepHostFiles, writePrivate } from "./fetched-files.ts";
import { isRestartAnnounced } from "./planned-restart.ts";

const CALL_TIMEOUT_MS = 5_000;
const RETRY_MS = 500;
const WITH_SECRETS: readonly string[] = ["traffic-regulator", "state-master", "configuration-manager"];

export interface SupplyParts {
  readonly server: Pick<ServerProcess, "environment" | "layout" | "log" | "manager">;
  readonly host: Pick<AgentHost, "isJoined" | "hasOthers">;
  readonly calls: Pick<Calls, "ask">;
  readonly onBundle: () => void;
}

export class Supplies {
  readonly #parts: SupplyParts;
  /** Bundles that this process has verified, or is fetching. */
  readonly #bundles = new Map<string, Promise<void>>();
  #deployed: readonly string[] = [];
  #orders: readonly ServerOrder[] = [];
  #candidate: string | undefined;
  /** Fetches run in turn, so that an older answer never replaces a newer one. */
  #fetchingFiles: Promise<unknown> = Promise.resolve();

  constructor(parts: SupplyParts) {
    this.#parts = parts;
  }

  /** Resolves when every bundle has been fetched or has failed. */
  follow({ applications }: DirectoryMessage, orders: readonly ServerOrder[]): Promise<void> {
    this.#deployed = [...(applications?.known ?? []), ...(applications?.ready ?? [])];
    this.#candidate = applications?.candidate;
    this.#orders = orders;
    return this.refresh();
  }

  /** Called periodically: retries failed bundles, and follows renewed secrets. Never rejects. */
  async refresh(): Promise<void> {
    if (!this.#parts.host.hasOthers) return;
    const onFailure = (error: unknown): void => this.#warn(error);
    this.fetchFiles().catch(onFailure);
    if (this.#orders.length === 0) return;
    for (const hash of [...this.#deployed, ...(this.#candidate ? [this.#candidate] : [])])
      await this.#bundle(hash).catch(onFailure);
  }

  /** Resolves when a joined host has the manager's current secrets for its servers. */
  async fetchFiles(): Promise<void> {
    const { host, server } = this.#parts;
    const hasSecrets = this.#orders.some(({ component }) => WITH_SECRETS.includes(component));
    if (host.isJoined && (hasSecrets || existsSync(server.layout.fetchedFiles))) await this.#fetchFiles();
  }

  /** Resolves when the server can start. Retries while the start is wanted. */
  async prepare(order: ServerOrder, isWanted: () => boolean): Promise<void> {
    while (this.#parts.host.hasOthers) {
      try {
        return await this.#prepare(order);
      } catch (error) {
        this.#warn(error);
      }
      await pause(RETRY_MS);
      if (!isWanted()) throw new Error(`${order.server} is no longer configured to run as requested`);
    }
  }

  async #prepare({ server: name, component, settings }: ServerOrder): Promise<void> {
    const { host, server } = this.#parts;
    // At a cold start no manager answers, so a manager starts with what it has.
    const isManager = component === "configuration-manager";
    // So does every server after an upgrade's restart, because its files were current a moment ago.
    const isCurrent = existsSync(server.layout.fetchedFiles) && isRestartAnnounced(server.environment.data);
    const mayWait = isManager ? !existsSync(server.layout.clusterFile) : !isCurrent;
    if (host.isJoined && WITH_SECRETS.includes(component) && mayWait) await this.#fetchFiles();
    const first = settings.application ?? readClusterFile(server.environment.data)?.application;
    if (first !== undefined) await this.#bundle(first);
    if (isManager) return;
    for (const hash of this.#deployed)
      await this.#bundle(hash).catch((error: unknown) => {
        // A version that the manager has lost too must not keep every server from starting.
        if (!(error instanceof CallError && error.reason === "failed")) throw error;
      });
    if (component === "state-master") await this.#claimFirstStart(name);
  }

  async #ask<Input, Output>(operation: Operation<Input, Output>, input: Input): Promise<Output> {
    const { calls, server } = this.#parts;
    if (server.manager === undefined) throw new CallError("timeout", "no manager is active");
    return calls.ask(server.manager, operation, input, { timeoutMs: CALL_TIMEOUT_MS });
  }

  #fetchFiles(): Promise<void> {
    const { data } = this.#parts.server.environment;
    const fetched = this.#fetchingFiles.then(async () => keepHostFiles(data, await this.#ask(hostFiles, null)));
    this.#fetchingFiles = fetched.catch(() => undefined);
    return fetched;
  }

  #bundle(hash: string): Promise<void> {
    const known = this.#bundles.get(hash);
    if (known) return known;
    const { layout, environment, log } = this.#parts.server;
    const fetch = async (): Promise<void> => {
      if (hasBundle(layout.applications, hash)) return;
      const target = { applications: layout.applications, node: environment.node, hash };
      await fetchBundle(target, (file, offset) => this.#ask(readBundle, { hash, file, offset }));
      this.#parts.onBundle();
      log.info({ application: hash }, "a bundle was fetched from the manager");
    };
    const fetched = fetch();
    this.#bundles.set(hash, fetched);
    fetched.catch(() => this.#bundles.delete(hash));
    return fetched;
  }

  /**
   * The claim is on disk until it is answered, so a lost answer can be asked for again. It is gone before the master starts,
   * so a disk that is emptied later makes a new claim, which the manager refuses.
   */
  async #claimFirstStart(master: string): Promise<void> {
    const { layout, environment } = this.#parts.server;
    const [marker, journal] = [layout.firstStart(master), layout.journal(environment.node, master)];
    const claimFile = `${marker}.claim`;
    if (!existsSync(marker) && (!existsSync(journal) || readdirSync(journal).length === 0)) {
      if (!existsSync(claimFile)) writePrivate(claimFile, randomUUID());
      const claim = readFileSync(claimFile, "utf8");
      if (await this.#ask(claimFirstStart, { server: master, claim })) writePrivate(marker, `${Date.now()}\n`);
    }
    rmSync(claimFile, { force: true });
  }

  #warn(error: unknown): void {
    const reason = error instanceof Error ? error.message : error;
    this.#parts.server.log.warn({ error: reason }, "files could not be fetched from the manager");
  }
}
