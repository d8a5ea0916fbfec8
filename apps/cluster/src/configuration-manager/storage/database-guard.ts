/**
 * Checks the stamp of the manager's or the login database against this host's record, and keeps both current. It recovers an
 * external database from that record after a failover (ADR 0054).
 */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type DatabaseFailover, type FoundStamp, type ReadStamp, STANDBY, StampStore } from "@redoubt/database/examine";
import type { Logger } from "pino";
import { tryWrite } from "../../adapters/disk/file-systems.ts";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { serialQueue } from "../../runtime/async/promises.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import {
  DATABASE_REMEDY,
  type DatabaseOwner,
  type DatabaseRecord,
  foreignStamp,
  nextRevision,
  readDatabaseRecord,
  stampProblem,
  writeDatabaseRecord,
} from "../../runtime/identity/database-record.ts";
import { promotionOf, withRevision } from "../../runtime/identity/promotion.ts";
import { DatabaseRecovery, NotPrimary } from "./database-recovery.ts";

/** The manager changes some essential rows by itself, without an audit entry. */
const ESSENTIALS_MS = 10_000;
const SEEN_MS = 30_000;

type Rows = Pick<DatabaseRecord, "essentials" | "snapshot">;

interface Checked {
  readonly store: StampStore;
  readonly record: DatabaseRecord | undefined;
  readonly found: FoundStamp;
}

/** `shared`: managers on several hosts use it. Only an external database can fail over. */
export type DatabaseKind = "bundled" | "external" | "shared";

export class DatabaseGuard {
  /** If set, an active manager calls it after a failover instead of recovering the database. */
  onFailover: (() => never) | undefined;
  readonly #owner: DatabaseOwner;
  readonly #log: Pick<Logger, "info" | "warn" | "error">;
  readonly #recovery: DatabaseRecovery | undefined;
  readonly #serially = serialQueue();
  #connection: { readonly url: string; readonly store: StampStore } | undefined;
  /** Null until the first check. */
  #problem: string | undefined | null = null;
  #essentialsAtMs = Number.NEGATIVE_INFINITY;
  #recoveries = 0;
  #hasFailedOver = false;
  #verifying: Promise<void> | undefined;

  constructor(owner: DatabaseOwner, log: Pick<Logger, "info" | "warn" | "error">, kind: DatabaseKind) {
    this.#owner = owner;
    this.#log = log;
    this.#recovery = kind === "bundled" ? undefined : new DatabaseRecovery(owner, log, kind === "shared");
  }

  /** Why the database was refused when it last answered, and what to do. */
  get refusal(): string | undefined {
    return this.#problem ? `${this.#problem}; ${DATABASE_REMEDY}` : undefined;
  }

  /** This manager has found a failover that no manager had reported, so that is what stopped its predecessor. */
  get hasFailedOver(): boolean {
    return this.#hasFailedOver;
  }

  get canFailOver(): boolean {
    return this.#recovery !== undefined;
  }

  /** For a manager that is not the active one yet: writes only to recover the database. Rejects if it is refused or down. */
  admit(url: string): Promise<void> {
    return this.#serially(async () => {
      const { store, record, found } = await this.#check(url, undefined);
      if (this.refusal !== undefined) throw new Error(this.refusal);
      if (typeof found === "string") return;
      if (found.revision === record?.stamp?.revision) return this.#noteSeen(record);
      const rows = await this.#rows(store, found);
      if (rows !== undefined) this.#record(found, record, rows, false);
    });
  }

  /**
   * For the active manager: also stamps a new database, and advances the stamp. Rejects if the database is down.
   * @param hasChanged an administrator may have changed it since the last call
   * @returns the failovers that have not been reported yet
   */
  keep(url: string, hasChanged: boolean): Promise<readonly DatabaseFailover[]> {
    return this.#serially(() => this.#keep(url, hasChanged ? "advance" : "poll"));
  }

  /** Resolves when this host has recorded the changes so far, so that no failover undoes them. */
  async record(url: string): Promise<void> {
    if (!this.#recovery) return;
    const recoveries = this.#recoveries;
    await this.#serially(() => this.#keep(url, "compare"));
    if (this.#recoveries !== recoveries) throw new NotPrimary("it has failed over, and may lack the last change");
    if (this.refusal !== undefined) throw new NotPrimary(this.refusal);
  }

  /** To be called before the database is used. Rejects with {@link NotPrimary} if it may lack changes. */
  async verify(url: string): Promise<void> {
    if (!this.#recovery) return;
    const run = async (): Promise<void> => {
      if (!(await this.#storeAt(url).isOnStampedTimeline())) await this.#serially(() => this.#keep(url, "poll"));
    };
    this.#verifying ??= run().finally(() => {
      this.#verifying = undefined;
    });
    return this.#verifying;
  }

  forgetFailovers(url: string, reported: readonly DatabaseFailover[]): Promise<void> {
    return this.#storeAt(url).forgetFailovers(reported);
  }

  async close(): Promise<void> {
    const { store } = this.#connection ?? {};
    this.#connection = undefined;
    await store?.close();
  }

  async #keep(url: string, mode: "poll" | "compare" | "advance"): Promise<readonly DatabaseFailover[]> {
    const { store, record, found } = await this.#check(url, this.onFailover);
    if (this.refusal !== undefined) return [];
    if (found === "unstamped") {
      const { cluster, name: database } = this.#owner;
      await store.create({ cluster, database, id: randomUUID(), revision: Date.now() });
      return this.#keep(url, "compare");
    }
    if (typeof found === "string") return [];
    const isRecorded = found.revision === record?.stamp?.revision;
    // The new revision tells the host of the former active manager that its record is no longer the complete one.
    const isNewTerm = this.#canRecover(found) && (found.timeline !== found.server || !record?.primary?.isComplete);
    const isDue = mode !== "poll" || performance.now() - this.#essentialsAtMs >= ESSENTIALS_MS;
    if (isRecorded && !isNewTerm && !isDue) this.#noteSeen(record);
    else {
      const rows = await this.#rows(store, found);
      if (rows === undefined) throw new NotPrimary("it was replaced while it was being read");
      const isSame = isDeepStrictEqual(rows, { essentials: record?.essentials, snapshot: record?.snapshot });
      const revision = mode === "advance" || isNewTerm || !isSame ? nextRevision(found.revision) : found.revision;
      // The database comes first: a record that is ahead of it would refuse it.
      if (revision !== found.revision && !(await store.advance(found, revision)))
        throw new NotPrimary("it was replaced while it was being stamped");
      if (revision !== record?.stamp?.revision) this.#record({ ...found, revision }, record, rows, true);
    }
    if (found.failovers?.length) this.#hasFailedOver = true;
    return found.failovers ?? [];
  }

  #storeAt(url: string): StampStore {
    if (this.#connection?.url !== url) this.close().catch(() => undefined);
    this.#connection ??= { url, store: new StampStore(url) };
    return this.#connection.store;
  }

  async #check(url: string, onFailover: (() => never) | undefined): Promise<Checked> {
    const store = this.#storeAt(url);
    const record = readDatabaseRecord(this.#owner.data, this.#owner.name);
    const found = await store.read();
    if (this.#recovery && typeof found !== "string" && foreignStamp(this.#owner, found) === undefined) {
      if (found.server === STANDBY) throw new NotPrimary("it is a standby");
      const promotion = promotionOf(record, found);
      if (promotion !== undefined) {
        onFailover?.();
        await this.#recovery.recover({ url, store, record, found, promotion });
        this.#recoveries++;
        return this.#check(url, undefined);
      }
    }
    const problem = stampProblem(this.#owner, record, found);
    if (problem !== this.#problem) this.#report(problem);
    return { store, record, found };
  }

  #report(problem: string | undefined): void {
    const { data, name: database } = this.#owner;
    if (problem !== undefined) this.#log.error({ database, problem }, "the database is refused");
    else if (this.#problem) this.#log.info({ database }, "the database is accepted again");
    this.#problem = problem;
    if (database !== "manager") return;
    const file = dataLayout(data).databaseRefusal;
    const text = `the manager's database is refused: ${this.refusal}`;
    tryWrite(() =>
      problem === undefined ? rmSync(file, { force: true }) : replaceFile(file, text, { folderMode: 0o777 }),
    );
  }

  /** Not before its migration, and not on a server that hides its timeline. */
  #canRecover(found: ReadStamp): found is ReadStamp & { readonly server: string } {
    return this.#recovery !== undefined && found.timeline !== undefined && found.server !== undefined;
  }

  /** Undefined if another database has answered. */
  async #rows(store: StampStore, found: ReadStamp): Promise<Rows | undefined> {
    this.#essentialsAtMs = performance.now();
    return store.rows(found, this.#canRecover(found));
  }

  /** @param isComplete this is the active manager's host, which records each change before it is confirmed */
  #record(found: ReadStamp, before: DatabaseRecord | undefined, rows: Rows, isComplete: boolean): void {
    const { id, revision } = found;
    const revisions = withRevision(before?.primary?.revisions ?? [], revision);
    const primary = this.#canRecover(found)
      ? { timeline: found.server, seenAt: Date.now(), revisions, isComplete }
      : undefined;
    this.#write({ stamp: { id, revision }, ...rows, primary });
  }

  #noteSeen(record: DatabaseRecord | undefined): void {
    if (record?.primary && Date.now() - record.primary.seenAt >= SEEN_MS)
      this.#write({ ...record, primary: { ...record.primary, seenAt: Date.now() } });
  }

  #write(record: DatabaseRecord): void {
    tryWrite(() => writeDatabaseRecord(this.#owner.data, this.#owner.name, record));
  }
}
