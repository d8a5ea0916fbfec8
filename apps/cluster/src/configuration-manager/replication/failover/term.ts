/**
 * How a manager becomes and stays the active one in a cluster of several hosts (ADR 0040). As a standby it forwards its
 * host's administration port and keeps the shared files current. Once it has the lease, everything that it writes or
 * sends carries the lease's epoch. It exits when it loses the lease, and its agent restarts it as a standby.
 */
import { setTimeout as pause } from "node:timers/promises";
import { fencedUrl, LeaseStore, migrateDeploy, migrationsDirectory, type StateRow } from "@redoubt/database";
import { membershipKeys } from "../../../adapters/certificates/staged-secrets.ts";
import { tryWrite } from "../../../adapters/disk/file-systems.ts";
import { replaceFile } from "../../../adapters/disk/replace-file.ts";
import { externalDatabases } from "../../../runtime/databases.ts";
import { portsOf } from "../../../runtime/ports.ts";
import { readLinkIdentity } from "../../../runtime/server-process.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { ManagerStorage } from "../../storage/database.ts";
import type { SharedMemory } from "../../storage/memory.ts";
import { keepSharedState, type SharedStateName } from "../../storage/shared-state-copies.ts";
import { acceptForwarded, forwardAdministration, type RelayParts } from "./administration-relay.ts";
import type { HostReach } from "./host-reach.ts";
import { ManagerLease } from "./lease.ts";
import { StateSeal, StateWriter } from "./sealed-state.ts";
import { SharedFiles } from "./shared-files.ts";
import { singleFlight } from "../../../runtime/async/promises.ts";

/** EX_TEMPFAIL. */
const LEASE_LOST = 75;
const RETRY_MS = 1_000;
const FAILURE_AFTER_MS = 15_000;
const FILES_POLL_MS = 1_000;
/** A standby asks for the lease twice a second. */
const ANSWER_LIMIT_MS = 8_000;

export interface TermParts extends BaseParts<"server" | "cluster"> {
  /** Of the manager's external database. */
  readonly url: string;
  readonly reach: HostReach;
  readonly guards: ManagerStorage["guards"];
}

export interface Term {
  /** The database's URL for this term. */
  readonly url: string;
  readonly memory: SharedMemory;
}

export class Candidate {
  readonly #parts: TermParts;
  readonly #store: LeaseStore;
  readonly #lease: ManagerLease;
  readonly #files: SharedFiles;
  readonly #relay: RelayParts;
  #filesStamp = "";
  #memoryStamp = "";
  readonly #admitLogins = singleFlight(async () => {
    const { auth } = externalDatabases(this.#parts.server.environment.data);
    if (auth !== undefined) await this.#parts.guards.auth.admit(auth);
  });
  #problem: string | undefined;
  #failingSinceMs = 0;
  #answeredAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: TermParts) {
    const { server, cluster, url, reach } = parts;
    const { environment, layout } = server;
    const ports = portsOf(cluster.portBase);
    this.#parts = parts;
    this.#store = new LeaseStore(url);
    this.#files = new SharedFiles(environment.data, layout.managerMemory(cluster.nodes[0]?.name ?? environment.node));
    this.#lease = new ManagerLease({
      store: this.#store,
      beforeClaim: () => this.#admitDatabases(),
      server: environment.server,
      node: environment.node,
      reachesMajority: () => reach.isMajority(server.peers, performance.now()),
      onLost: (reason) => this.#exit(reason),
    });
    this.#relay = {
      clusterName: environment.cluster,
      identity: () => readLinkIdentity(layout.tls(environment.node, environment.server)),
      administrationPort: ports.administration,
      relayPort: ports.managerRelay,
    };
  }

  /** From the current files, which a rotation replaces while this manager is a standby. */
  get #seal(): StateSeal {
    const [current = "", ...others] = membershipKeys(this.#parts.server.layout.authority);
    return new StateSeal(current, ...others);
  }

  /** The database has lately answered this manager, and its copy of the shared files is current. */
  get canClaimLease(): boolean {
    return performance.now() - this.#answeredAtMs < ANSWER_LIMIT_MS;
  }

  /** Why the lease cannot be claimed, once that has lasted longer than a restart of the database. */
  get failure(): string | undefined {
    return performance.now() - this.#failingSinceMs > FAILURE_AFTER_MS ? this.#problem : undefined;
  }

  /** Resolves when this manager is the active one. */
  async awaitTerm(): Promise<Term> {
    const { server, url } = this.#parts;
    await this.#prepareDatabase();
    let active: string | undefined;
    const addressOf = (): string | undefined => server.peers.find((peer) => peer.server === active)?.address;
    const forwarder = await forwardAdministration(this.#relay, addressOf);
    const epoch = await this.#lease.acquire(async (holder, error) => {
      if (holder !== active) forwarder.disconnect();
      active = holder === server.environment.server ? undefined : holder;
      if (error === undefined) await this.#copyFiles();
      if (error === undefined) await this.#copyMemory();
      if (error === undefined) this.#answeredAtMs = performance.now();
      this.#report(error);
    });
    server.log.info({ epoch }, "acquired the manager's lease");
    const writers: StateWriter[] = [];
    server.onStop(async () => {
      await Promise.all(writers.map((writer) => writer.saved()));
      await this.#lease.release();
    });
    await forwarder.close();
    await this.#copyFiles();
    const stored = await this.#store.read("memory");
    const term = { epoch, store: new LeaseStore(fencedUrl(url, epoch)), seal: this.#seal };
    const onFailure = (reason: string): void => this.#exit(reason);
    const writerOf = (name: SharedStateName): StateWriter =>
      new StateWriter({ ...term, name, onFailure, onSaving: (row) => this.#keepCopy(name, row) });
    const [memory, files] = [writerOf("memory"), writerOf("files")];
    writers.push(memory, files);
    this.#shareFiles(files);
    // A rotation retires the key with which the previous manager has sealed them.
    await files.saved();
    // Nobody may learn of a decision that the next manager would not find.
    server.sendThrough = (message, send) =>
      memory.afterSave(() => this.#lease.isHeld && send(Object.assign({ managerEpoch: epoch }, message)));
    const relay = await acceptForwarded(this.#relay, server.environment.address);
    server.onStop(() => relay.close());
    return {
      url: fencedUrl(url, epoch),
      memory: { epoch, stored: stored && term.seal.open("memory", stored.content), writer: memory },
    };
  }

  async #prepareDatabase(): Promise<void> {
    for (; ; await pause(RETRY_MS)) {
      try {
        await this.#admitDatabases();
        await migrateDeploy(this.#parts.url, migrationsDirectory("manager"));
        await this.#store.install();
        // A manager that could not read the state must not take the lease from one that can.
        return await this.#copyFiles();
      } catch (error) {
        this.#report(error);
      }
    }
  }

  /** Also keeps this host's records current, for the day on which it is the only one left. */
  async #admitDatabases(): Promise<void> {
    await this.#parts.guards.manager.admit(this.#parts.url);
    // The active manager reports the login database, and no lease waits for it.
    void this.#admitLogins();
  }

  async #copyFiles(): Promise<void> {
    const row = await this.#store.read("files", this.#filesStamp);
    if (!row) return;
    this.#files.apply(this.#seal.open("files", row.content));
    this.#keepCopy("files", row);
    this.#filesStamp = row.stamp;
  }

  async #copyMemory(): Promise<void> {
    const { server, cluster } = this.#parts;
    const row = await this.#store.read("memory", this.#memoryStamp);
    if (!row) return;
    const file = server.layout.standbyMemory(cluster.nodes[0]?.name ?? server.environment.node);
    tryWrite(() => replaceFile(file, this.#seal.open("memory", row.content), { mode: 0o600, folderMode: 0o777 }));
    this.#keepCopy("memory", row);
    this.#memoryStamp = row.stamp;
  }

  #keepCopy(name: SharedStateName, row: StateRow): void {
    keepSharedState(this.#parts.server.environment.data, name, row);
  }

  #shareFiles(writer: StateWriter): void {
    const share = (): void => {
      const text = this.#files.read();
      writer.save(text);
      writer.afterSave(() => tryWrite(() => this.#files.noteStored(text)));
    };
    share();
    this.#parts.server.regularly(share, FILES_POLL_MS);
    this.#parts.server.onStop(async () => share());
  }

  /** Logs each change of the database's availability once. */
  #report(error: unknown): void {
    const { log } = this.#parts.server;
    const problem = error instanceof Error ? error.message : error === undefined ? undefined : String(error);
    if (problem === this.#problem) return;
    if (this.#problem === undefined) this.#failingSinceMs = performance.now();
    this.#problem = problem;
    if (problem === undefined) log.info("the manager's database is available again");
    else log.error({ error: problem }, "cannot claim the manager's lease; retrying");
  }

  #exit(reason: string): never {
    this.#parts.server.log.error({ reason }, "no longer the active manager; restarting as a standby");
    process.exit(LEASE_LOST);
  }
}
