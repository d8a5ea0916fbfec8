/**
 * Makes a data folder of a backup: beside its place, which it takes when everything is there and as it was saved. What fails
 * leaves nothing.
 */

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { DatabaseLoader } from "@redoubt/database/dump";
import { migrationsDirectory, type SchemaName } from "@redoubt/database/migrate";
import { type RunningPostgres, startPostgres } from "../adapters/postgres/index.ts";
import { type ArchiveVisitor, readArchive, verifyArchive } from "../archive/archive-reader.ts";
import { newFile } from "../archive/archive-writer.ts";
import { type About, damagedFile, ROWS_FOLDER } from "../archive/format.ts";
import { checkAnswers, checkNames, recordDatabases } from "../launch/external-databases.ts";
import { nodesHere } from "../launch/prepare.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile, writeClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { ExternalDatabases } from "../runtime/databases.ts";

type Say = (line: string) => void;

const FOLDERS = ["cluster.json", "ca", "secrets", "first-start", "nodes", "applications"];

export interface Restored {
  readonly data: string;
  readonly portBase: number;
  readonly cluster: string;
  readonly moment: string;
}

/** Where the restored cluster is to be. */
export interface Place {
  readonly data: string;
  /** That of the cluster that was saved when undefined. */
  readonly portBase: number | undefined;
  /** Databases that somebody else keeps: empty ones. */
  readonly databases: ExternalDatabases;
}

/** One database after the other: instance, tables, rows. */
class Databases {
  readonly #folder: string;
  readonly #external: ExternalDatabases;
  readonly #say: Say;
  #about: About | undefined;
  #current: { name: string; postgres: RunningPostgres | undefined; loader: DatabaseLoader } | undefined;
  readonly #made = new Set<string>();

  constructor(folder: string, external: ExternalDatabases, say: Say) {
    this.#folder = folder;
    this.#external = external;
    this.#say = say;
  }

  async expect(about: About): Promise<void> {
    checkNames(this.#external, Object.keys(about.databases));
    await checkAnswers(this.#external, "new");
    this.#about = about;
  }

  async add(name: string, table: string, lines: readonly string[]): Promise<void> {
    if (this.#current?.name !== name) await this.#open(name);
    await this.#current?.loader.add(table, lines);
  }

  /** Those without a row too. */
  async finish(): Promise<void> {
    await this.#commit();
    for (const name of Object.keys(this.#about?.databases ?? {}))
      if (!this.#made.has(name)) {
        await this.#open(name);
        await this.#commit();
      }
  }

  async stop(): Promise<void> {
    const current = this.#current;
    this.#current = undefined;
    await current?.loader.close();
    await current?.postgres?.stop();
  }

  /** Those elsewhere are empty again, as they were. */
  async undo(): Promise<void> {
    await this.stop();
    for (const name of this.#made) {
      const url = this.#external[name];
      if (url !== undefined) await DatabaseLoader.empty(url);
    }
  }

  async #open(name: string): Promise<void> {
    await this.#commit();
    const saved = this.#about?.databases[name];
    if (!saved || this.#made.has(name)) throw new RefusedError(`rows of the database ${name} are out of place`);
    this.#made.add(name);
    this.#say(`restoring the database ${name}`);
    const migrations = migrationsDirectory(saved.schema);
    const postgres = this.#external[name] === undefined ? await this.#start(name) : undefined;
    const url = this.#external[name] ?? (postgres as RunningPostgres).url(databaseIn(saved.schema));
    try {
      this.#current = { name, postgres, loader: await DatabaseLoader.open(url, migrations, saved.migrations) };
    } catch (error) {
      await postgres?.stop();
      throw error;
    }
  }

  #start(name: string): Promise<RunningPostgres> {
    return startPostgres({
      dataDirectory: dataLayout(this.#folder).postgres(name),
      port: 0,
      databases: [databaseIn(this.#about?.databases[name]?.schema)],
      name: `restoring-${name}`,
      dieWithParent: true,
    });
  }

  async #commit(): Promise<void> {
    await this.#current?.loader.commit();
    await this.stop();
  }
}

/** What a database is called in its embedded instance. */
const databaseIn = (schema: SchemaName | undefined): string => (schema === "auth" ? "auth" : "redoubt");

/** Of a whole backup: a cluster of this machine, at these ports. */
async function settle(folder: string, file: string, portBase: number | undefined): Promise<ClusterFile> {
  const saved = readClusterFile(folder);
  if (!saved) throw damagedFile(file, "cluster.json is missing");
  const base = portBase ?? saved.portBase;
  const cluster = { ...saved, portBase: base, nodes: await nodesHere(saved.nodes.length, base) };
  writeClusterFile(folder, cluster);
  return cluster;
}

/** @throws RefusedError when there is something in the data folder, or the file is none that can be restored */
export async function restoreBackup(file: string, place: Place, say: Say, interrupted: AbortSignal): Promise<Restored> {
  const { data } = place;
  const found = statSync(data, { throwIfNoEntry: false });
  if (found && (!found.isDirectory() || readdirSync(data).length > 0))
    throw new RefusedError(`${data} is there already; name a folder that does not exist yet with --data`);
  // Never the same name twice: where root's databases are kept goes by it.
  const folder = `${data}.restoring-${randomBytes(6).toString("hex")}`;
  const databases = new Databases(folder, place.databases, say);
  const visitor: ArchiveVisitor = {
    async about(about) {
      await databases.expect(about);
      mkdirSync(folder, { recursive: true });
    },
    async file(name, pieces) {
      interrupted.throwIfAborted();
      const [top = "", database = "", table = ""] = name.split("/");
      if (top === ROWS_FOLDER) {
        const text: Buffer[] = [];
        for await (const piece of pieces) text.push(piece);
        await databases.add(database, table, Buffer.concat(text).toString().trimEnd().split("\n"));
        return;
      }
      if (!FOLDERS.includes(top)) throw damagedFile(file, `${name} belongs to no cluster`);
      const path = join(folder, name);
      const isCode = top === "applications";
      mkdirSync(dirname(path), { recursive: true, mode: isCode ? 0o755 : 0o700 });
      await pipeline(pieces, newFile(path, isCode ? 0o644 : 0o600));
    },
  };
  try {
    say(`reading ${file}`);
    const about = await verifyArchive(file);
    say(`it is of the cluster ${about.cluster}, as it was at ${about.moment}`);
    interrupted.throwIfAborted();
    await readArchive(file, visitor);
    await databases.finish();
    const cluster = await settle(folder, file, place.portBase);
    recordDatabases(folder, place.databases);
    interrupted.throwIfAborted();
    renameSync(folder, data);
    return { data, portBase: cluster.portBase, cluster: about.cluster, moment: about.moment };
  } catch (error) {
    await databases.undo().catch(() => undefined);
    removeData(folder, databasesFolders(folder));
    throw error;
  }
}

/** Databases whose user cannot enter the folder are kept elsewhere, where the file `location` says. */
function databasesFolders(folder: string): string[] {
  const parent = dirname(dataLayout(folder).postgres("any"));
  const names = existsSync(parent) ? readdirSync(parent) : [];
  return names.flatMap((name) => {
    const pointer = join(parent, name, "location");
    return existsSync(pointer) ? [readFileSync(pointer, "utf8").trim()] : [];
  });
}

function removeData(folder: string, kept: readonly string[]): void {
  for (const path of [...kept, folder]) rmSync(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
}
