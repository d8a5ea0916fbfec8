/**
 * Creates and fills the databases of a restored cluster. Each builds its indexes while the backup is read further. Of the
 * databases with the same rows, the external ones and one embedded instance are filled, and the others copy that one's files.
 */
import { randomBytes } from "node:crypto";
import { chmodSync, chownSync, copyFileSync, readdirSync, renameSync, rmdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseLoader } from "@redoubt/database/dump";
import { migrationsDirectory } from "@redoubt/database/migrate";
import { type RunningPostgres, startPostgres } from "../adapters/postgres/index.ts";
import { messageOf } from "../archive/file-errors.ts";
import { type About, copiesOf } from "../archive/format.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { ExternalDatabases } from "../runtime/databases.ts";
import type { Revocation } from "./credentials.ts";

interface Current {
  readonly name: string;
  embedded?: { readonly postgres: RunningPostgres; readonly staging: string };
  loader?: DatabaseLoader;
  url?: string;
}

export class RestoredDatabases {
  readonly #data: string;
  readonly #about: About;
  readonly #external: ExternalDatabases;
  readonly #revocation: Revocation;
  readonly #print: (line: string) => void;
  readonly #begun = new Set<string>();
  /** The saved database, and then its copies. */
  #current: Current[] = [];
  /** The databases that have all their rows, each with the rest of its work. */
  readonly #completing = new Map<Current[], Promise<void>>();
  /** Instances start in turn, because each chooses a free port. */
  #starting: Promise<unknown> = Promise.resolve();

  constructor(
    data: string,
    about: About,
    external: ExternalDatabases,
    revocation: Revocation,
    print: (line: string) => void,
  ) {
    this.#data = data;
    this.#about = about;
    this.#external = external;
    this.#revocation = revocation;
    this.#print = print;
  }

  /** The folders of the embedded instances. */
  get folders(): string[] {
    return [...this.#begun].filter((name) => !(name in this.#external)).map(dataLayout(this.#data).postgres);
  }

  async add(name: string, table: string, lines: readonly string[]): Promise<void> {
    if (this.#current[0]?.name !== name) await this.#open(name);
    await this.#withEach(async ({ loader }) => loader?.add(table, lines));
  }

  /** Creates the databases that have no rows, and waits until all are durable. */
  async finish(): Promise<void> {
    for (const name of Object.keys(this.#about.databases)) if (!this.#begun.has(name)) await this.#open(name);
    this.#complete();
    await Promise.all(this.#completing.values());
  }

  /** Stops the embedded instances, and empties the external databases again. */
  async undo(): Promise<void> {
    const all = [this.#current, ...this.#completing.keys()].flat();
    // This ends an index build, which could take minutes.
    await Promise.allSettled([...all.map(({ loader }) => loader?.close()), ...this.#completing.values()]);
    await this.#withEach(stop, all);
    for (const name of this.#begun) {
      const url = this.#external[name];
      if (url !== undefined) await DatabaseLoader.empty(url);
    }
  }

  /** Waits for all of them even if one fails, so that nothing is still running during an undo. */
  async #withEach(work: (current: Current) => Promise<void>, all = this.#current): Promise<void> {
    const results = await Promise.allSettled(all.map(work));
    for (const [at, { name }] of all.entries()) {
      const result = results[at];
      if (result?.status !== "rejected") continue;
      const place = name in this.#external ? "" : ` in ${dataLayout(this.#data).postgres(name)}`;
      throw new RefusedError(`cannot restore the database ${name}${place}: ${messageOf(result.reason)}`);
    }
  }

  async #open(name: string): Promise<void> {
    this.#complete();
    const saved = this.#about.databases[name];
    if (!saved || this.#begun.has(name)) throw new RefusedError(`the rows of the database ${name} are out of order`);
    this.#current = [name, ...copiesOf(this.#about, name)].map((each) => ({ name: each }));
    for (const current of this.#current) this.#begun.add(current.name);
    const embedded = this.#current.find((current) => !(current.name in this.#external));
    await this.#withEach(async (current) => {
      this.#print(`restoring the database ${current.name}`);
      const url = current === embedded ? await this.#start(current) : this.#external[current.name];
      if (url === undefined) return;
      current.url = url;
      current.loader = await DatabaseLoader.open(url, migrationsDirectory(saved.schema), saved.migrations);
      if (saved.schema !== "master") return;
      if (current === embedded) await current.loader.truncate();
      await current.loader.deferIndexes();
    });
  }

  /** @returns the URL of its database */
  async #start(current: Current, template?: string): Promise<string> {
    const { name } = current;
    const database = name === "auth" ? "auth" : "redoubt";
    // A new instance deletes the relocated data of earlier instances with the same path (adapters/postgres/data-folder.ts). A unique
    // path protects the databases of a data folder that was moved aside to make room for this one.
    const staging = join(dataLayout(this.#data).postgres(name), `restoring-${randomBytes(6).toString("hex")}`);
    const options = { dataDirectory: staging, port: 0, databases: [database], name: `restoring-${name}`, template };
    const started = this.#starting.then(() => startPostgres({ ...options, dieWithParent: true }));
    this.#starting = started.catch(() => undefined);
    const postgres = await started;
    current.embedded = { postgres, staging };
    return postgres.url(database);
  }

  #complete(): void {
    const all = this.#current;
    this.#current = [];
    const completing = this.#commit(all);
    completing.catch(() => undefined);
    this.#completing.set(all, completing);
  }

  async #commit(all: Current[]): Promise<void> {
    await this.#withEach(async (current) => {
      await current.loader?.commit();
      if (current.url !== undefined) await this.#revocation.inDatabase(current.name, current.url);
      await stop(current);
    }, all);
    const template = all.find(({ embedded }) => embedded)?.embedded?.postgres.dataDirectory;
    const copies = all.filter(({ loader }) => !loader);
    await this.#withEach((copy) => this.#start(copy, template).then(() => stop(copy)), copies);
    await this.#withEach(async ({ embedded }) => embedded && moveUp(embedded.staging), all);
  }
}

async function stop({ loader, embedded }: Current): Promise<void> {
  await loader?.close();
  await embedded?.postgres.stop();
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
