/** Checks the stamp of the manager's or the login database against this host's record, and keeps both current. */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type FoundStamp, type Stamp, StampStore } from "@redoubt/database/examine";
import type { Logger } from "pino";
import { tryWrite } from "../../adapters/disk/file-systems.ts";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import {
  DATABASE_REMEDY,
  type DatabaseOwner,
  type DatabaseRecord,
  nextRevision,
  readDatabaseRecord,
  stampProblem,
  writeDatabaseRecord,
} from "../../runtime/identity/database-record.ts";

/** The manager changes some essential rows by itself, without an audit entry. */
const ESSENTIALS_MS = 10_000;

export class DatabaseGuard {
  readonly #owner: DatabaseOwner;
  readonly #log: Pick<Logger, "info" | "error">;
  #connection: { readonly url: string; readonly store: StampStore } | undefined;
  /** Null until the first check. */
  #problem: string | undefined | null = null;
  #essentialsAtMs = Number.NEGATIVE_INFINITY;

  constructor(owner: DatabaseOwner, log: Pick<Logger, "info" | "error">) {
    this.#owner = owner;
    this.#log = log;
  }

  /** Why the database was refused when it last answered, and what to do. */
  get refusal(): string | undefined {
    return this.#problem ? `${this.#problem}; ${DATABASE_REMEDY}` : undefined;
  }

  /** For a manager that is not the active one yet: writes nothing to the database. Rejects if it is refused or down. */
  async admit(url: string): Promise<void> {
    const { store, record, found } = await this.#check(url);
    if (this.refusal !== undefined) throw new Error(this.refusal);
    if (typeof found === "string" || found.revision === record?.stamp?.revision) return;
    this.#record(found, await this.#essentials(store, found, record));
  }

  /**
   * For the active manager: also stamps a new database, and advances the stamp. Rejects if the database is down.
   * @param hasChanged an administrator may have changed it since the last call
   */
  async keep(url: string, hasChanged: boolean): Promise<void> {
    const { store, record, found } = await this.#check(url);
    if (this.refusal !== undefined) return;
    if (found === "unstamped") {
      const { cluster, name: database } = this.#owner;
      await store.create({ cluster, database, id: randomUUID(), revision: Date.now() });
      return this.admit(url);
    }
    if (typeof found === "string") return;
    const isRecorded = found.revision === record?.stamp?.revision;
    if (isRecorded && !hasChanged && performance.now() - this.#essentialsAtMs < ESSENTIALS_MS) return;
    const essentials = await this.#essentials(store, found, record);
    const isNewer = hasChanged || !isDeepStrictEqual(essentials, record?.essentials);
    const revision = nextRevision(found.revision);
    // The database comes first: a record that is ahead of it would refuse it.
    if (isNewer && (await store.advance(found, revision))) this.#record({ ...found, revision }, essentials);
    else if (!isRecorded) this.#record(found, essentials);
  }

  async close(): Promise<void> {
    const { store } = this.#connection ?? {};
    this.#connection = undefined;
    await store?.close();
  }

  async #check(url: string): Promise<{ store: StampStore; record: DatabaseRecord | undefined; found: FoundStamp }> {
    if (this.#connection?.url !== url) this.close().catch(() => undefined);
    this.#connection ??= { url, store: new StampStore(url) };
    const { store } = this.#connection;
    const record = readDatabaseRecord(this.#owner.data, this.#owner.name);
    const found = await store.read();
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

  async #essentials(store: StampStore, stamp: Stamp, record?: DatabaseRecord): Promise<DatabaseRecord["essentials"]> {
    this.#essentialsAtMs = performance.now();
    return this.#owner.name === "manager" ? ((await store.essentials(stamp)) ?? record?.essentials) : undefined;
  }

  #record({ id, revision }: Stamp, essentials: DatabaseRecord["essentials"]): void {
    const { data, name } = this.#owner;
    tryWrite(() => writeDatabaseRecord(data, name, { stamp: { id, revision }, essentials }));
  }
}
