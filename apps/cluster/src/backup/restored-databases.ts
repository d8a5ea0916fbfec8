/** Creates and fills the databases of a restored cluster, one after the other. */
import { randomBytes } from "node:crypto";
import { chmodSync, chownSync, copyFileSync, readdirSync, renameSync, rmdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseLoader } from "@redoubt/database/dump";
import { migrationsDirectory } from "@redoubt/database/migrate";
import { type RunningPostgres, startPostgres } from "../adapters/postgres/index.ts";
import { messageOf } from "../archive/file-errors.ts";
import type { About } from "../archive/format.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { ExternalDatabases } from "../runtime/databases.ts";

interface Current {
  readonly name: string;
  embedded?: { readonly postgres: RunningPostgres; readonly staging: string };
  loader?: DatabaseLoader;
}

export class RestoredDatabases {
  readonly #data: string;
  readonly #saved: About["databases"];
  readonly #external: ExternalDatabases;
  readonly #print: (line: string) => void;
  readonly #begun = new Set<string>();
  #current: Current | undefined;

  constructor(data: string, saved: About["databases"], external: ExternalDatabases, print: (line: string) => void) {
    this.#data = data;
    this.#saved = saved;
    this.#external = external;
    this.#print = print;
  }

  /** The folders of the embedded instances. */
  get folders(): string[] {
    return [...this.#begun].filter((name) => !(name in this.#external)).map(dataLayout(this.#data).postgres);
  }

  add(name: string, table: string, lines: readonly string[]): Promise<void> {
    return this.#explaining(async () => {
      if (this.#current?.name !== name) await this.#open(name);
      await this.#current?.loader?.add(table, lines);
    });
  }

  /** Commits the current database, and creates those that have no rows. */
  finish(): Promise<void> {
    return this.#explaining(async () => {
      for (const name of Object.keys(this.#saved)) if (!this.#begun.has(name)) await this.#open(name);
      await this.#commit();
    });
  }

  /** Stops the embedded instance, and empties the external databases again. */
  async undo(): Promise<void> {
    await this.#stop();
    for (const name of this.#begun) {
      const url = this.#external[name];
      if (url !== undefined) await DatabaseLoader.empty(url);
    }
  }

  async #explaining(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const name = this.#current?.name;
      if (name === undefined) throw error;
      const place = name in this.#external ? "" : ` in ${dataLayout(this.#data).postgres(name)}`;
      throw new RefusedError(`cannot restore the database ${name}${place}: ${messageOf(error)}`);
    }
  }

  async #open(name: string): Promise<void> {
    await this.#commit();
    const saved = this.#saved[name];
    if (!saved || this.#begun.has(name)) throw new RefusedError(`the rows of the database ${name} are out of order`);
    this.#begun.add(name);
    this.#print(`restoring the database ${name}`);
    const current: Current = { name };
    this.#current = current;
    let url = this.#external[name];
    if (url === undefined) {
      const database = saved.schema === "auth" ? "auth" : "redoubt";
      // A new instance deletes the relocated data of earlier instances with the same path (adapters/postgres/data-folder.ts). A unique
      // path protects the databases of a data folder that was moved aside to make room for this one.
      const staging = join(dataLayout(this.#data).postgres(name), `restoring-${randomBytes(6).toString("hex")}`);
      const postgres = await startPostgres({
        dataDirectory: staging,
        port: 0,
        databases: [database],
        name: `restoring-${name}`,
        dieWithParent: true,
      });
      current.embedded = { postgres, staging };
      url = postgres.url(database);
    }
    current.loader = await DatabaseLoader.open(url, migrationsDirectory(saved.schema), saved.migrations);
  }

  async #commit(): Promise<void> {
    await this.#current?.loader?.commit();
    await this.#stop();
    if (this.#current?.embedded) moveUp(this.#current.embedded.staging);
    this.#current = undefined;
  }

  async #stop(): Promise<void> {
    await this.#current?.loader?.close();
    await this.#current?.embedded?.postgres.stop();
  }
}

/** Moves the contents, because the parent may be a mount point or a link. */
function moveUp(staging: string): void {
  const parent = dirname(staging);
  const { uid, gid, mode } = statSync(staging);
  // The record of the PostgreSQL build is written beside an instance, so it moves up too.
  for (const entry of readdirSync(parent).filter((name) => name === "build.json")) {
    copyFileSync(join(parent, entry), join(dirname(parent), entry));
    rmSync(join(parent, entry));
  }
  for (const entry of readdirSync(staging)) renameSync(join(staging, entry), join(parent, entry));
  rmdirSync(staging);
  if (process.getuid?.() === 0) chownSync(parent, uid, gid);
  chmodSync(parent, mode);
}
