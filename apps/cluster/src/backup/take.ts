/** Saves everything a cluster cannot make again into one file, while it runs or while it is stopped. */
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseMoment } from "@redoubt/database/dump";
import { startPostgres } from "../adapters/postgres/index.ts";
import { takeLock } from "../adapters/supervisor/process-lock.ts";
import { type Content, writeArchive } from "../archive/archive-writer.ts";
import { ABOUT_FILE, type About, BACKUP_FORMAT, ROWS_FOLDER } from "../archive/format.ts";
import { lockFolder } from "../launch/folder-lock.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { type ClusterDatabase, databasesOf, databaseUrl, externalDatabases } from "../runtime/databases.ts";
import { filesBelow, holdFiles } from "./held-files.ts";
import { atOneMoment, keepers } from "./one-moment.ts";

type Say = (line: string) => void;

const BUNDLE = /^[0-9a-f]{64}$/;
const ROWS_TEXT = 1024 * 1024;

export interface Backup {
  readonly file: string;
  readonly bytes: number;
  readonly cluster: string;
  /** Everything acknowledged before is in it. */
  readonly moment: string;
  /** How long the servers stood still; 0 of a cluster that was stopped. */
  readonly stillMs: number;
}

interface OpenDatabase extends ClusterDatabase {
  readonly moment: DatabaseMoment;
}

/** @throws RefusedError when there is no such cluster, it is being saved already, or databases are away */
export async function takeBackup(data: string, file: string, say: Say, interrupted: AbortSignal): Promise<Backup> {
  const cluster = readClusterFile(data);
  if (!cluster) throw new RefusedError(`${data} holds no cluster; name its folder with --data`);
  if (existsSync(file)) throw new RefusedError(`${file} exists already; name another file`);
  if (!existsSync(dirname(file))) throw new RefusedError(`there is no folder ${dirname(file)} for ${file}`);
  const layout = dataLayout(data);
  mkdirSync(layout.run, { recursive: true });
  const lock = takeLock(join(layout.run, "backup.lock"), "backup");
  if (!lock.taken) throw new RefusedError(`process ${lock.holder.pid} is saving this cluster already`);
  const held = join(data, "backup-held");
  const ends: (() => unknown)[] = [lock.release, () => rmSync(held, { recursive: true, force: true })];
  try {
    // Nobody starts it while it is saved as a stopped one.
    if (keepers(layout.run).length === 0) ends.push(await lockFolder(data, "backup", say));
    const isRunning = keepers(layout.run).length > 0;
    say(isRunning ? "the cluster runs, and goes on meanwhile" : "the cluster is stopped: starting its databases");
    const databases = await openDatabases(data, cluster, isRunning, ends, say);
    interrupted.throwIfAborted();
    rmSync(held, { recursive: true, force: true });
    holdFiles(data, held);
    const hold = async (): Promise<void> => {
      const holding = Promise.all(databases.map(({ moment }) => moment.hold()));
      holding.catch(() => undefined);
      holdFiles(data, held);
      await holding;
    };
    const stillMs = isRunning ? Math.ceil(await atOneMoment(layout.run, hold)) : await hold().then(() => 0);
    const moment = new Date().toISOString();
    say(
      `everything acknowledged before ${moment} is in this backup${isRunning ? ` (the servers stood still for ${stillMs} ms)` : ""}`,
    );
    const about: About = {
      kind: "redoubt-backup",
      format: BACKUP_FORMAT,
      cluster: cluster.name,
      moment,
      databases: {},
    };
    for (const { name, schema, moment: rows } of databases)
      about.databases[name] = { schema, migrations: await rows.migrations() };
    const bytes = await writeArchive(file, contents(data, held, about, databases, say, interrupted));
    return { file, bytes, cluster: cluster.name, moment, stillMs };
  } finally {
    for (const end of ends.reverse()) await end();
  }
}

/** Of masters' databases a majority will do: a master without one copies it from the others. */
async function openDatabases(
  data: string,
  cluster: ClusterFile,
  isRunning: boolean,
  ends: (() => unknown)[],
  say: Say,
): Promise<OpenDatabase[]> {
  const opened: OpenDatabase[] = [];
  for (const each of databasesOf(cluster)) {
    try {
      const url = isRunning ? databaseUrl(data, each) : await startDatabase(data, each, ends);
      if (url === undefined) throw new Error("it has not been made yet");
      const moment = await DatabaseMoment.open(url);
      ends.push(() => moment.close());
      opened.push({ ...each, moment });
    } catch (error) {
      const why = `the database ${each.name} does not answer: ${error instanceof Error ? error.message : error}`;
      if (each.schema !== "master") throw new RefusedError(why);
      say(`${why}; its master will copy it from the others`);
    }
  }
  const masters = opened.filter(({ schema }) => schema === "master").length;
  if (masters * 2 <= cluster.degrees["state-master"])
    throw new RefusedError("most of the masters' databases do not answer: see redoubt masters status");
  return opened;
}

async function startDatabase(
  data: string,
  { name, port, database }: ClusterDatabase,
  ends: (() => unknown)[],
): Promise<string> {
  const external = externalDatabases(data)[name];
  if (external !== undefined) return external;
  const dataDirectory = dataLayout(data).postgres(name);
  if (!existsSync(dataDirectory)) throw new Error("it has not been made yet");
  const postgres = await startPostgres({ dataDirectory, port, databases: [database], name, dieWithParent: true });
  ends.push(() => postgres.stop());
  return postgres.url(database);
}

async function* contents(
  data: string,
  held: string,
  about: About,
  databases: readonly OpenDatabase[],
  say: Say,
  interrupted: AbortSignal,
): AsyncGenerator<Content, void> {
  yield { name: ABOUT_FILE, text: `${JSON.stringify(about, undefined, 2)}\n` };
  for (const database of databases) {
    say(`saving the database ${database.name}`);
    for (const table of await database.moment.tables())
      for await (const content of rowsOf(database, table)) {
        interrupted.throwIfAborted();
        yield content;
      }
    await database.moment.close();
  }
  const { applications } = dataLayout(data);
  const bundles = readdirSync(applications).filter((name) => BUNDLE.test(name));
  say(`saving ${bundles.length} application bundles`);
  for (const bundle of bundles)
    for (const name of filesBelow(join(applications, bundle)))
      yield { name: `applications/${bundle}/${name}`, path: join(applications, bundle, name) };
  say("saving journals and keys");
  for (const name of filesBelow(held)) {
    interrupted.throwIfAborted();
    yield { name, path: join(held, name) };
  }
}

async function* rowsOf({ name, moment }: OpenDatabase, table: string): AsyncGenerator<Content, void> {
  let text = "";
  let number = 0;
  const content = (): Content => ({
    name: `${ROWS_FOLDER}/${name}/${table}/${String(number++).padStart(8, "0")}.json`,
    text,
  });
  for await (const rows of moment.rows(table)) {
    text += `${rows.join("\n")}\n`;
    if (text.length < ROWS_TEXT) continue;
    yield content();
    text = "";
  }
  if (text !== "") yield content();
}
