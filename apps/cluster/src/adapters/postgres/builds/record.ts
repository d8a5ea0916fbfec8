/**
 * DATA/postgres/build.json: the major version of a data folder's databases, and the build that runs them. `redoubt up`
 * chooses the build; servers and `backup` follow the record. Backups omit it, because a restore creates new databases with the
 * build of its own machine.
 */
import { replaceFile } from "../../disk/replace-file.ts";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { readPostgresEnvironment } from "../../../env.ts";
import { tryOr } from "../../try-or.ts";
import { postgresUserIds } from "../unprivileged-user.ts";
import { BUILD_SOURCES, namesIn, type PostgresBuild, probeBuild, sourceOf } from "./build.ts";
import { type BuildRequest, chooseBuild } from "./choose.ts";

const RECORD_FILE = "build.json";

const recordSchema = z.object({
  choice: z.string(),
  source: z.enum(BUILD_SOURCES),
  version: z.string(),
  major: z.number().int(),
  programs: z.string(),
});
type BuildRecord = z.infer<typeof recordSchema>;

function readText(file: string): string | undefined {
  return tryOr(() => readFileSync(file, "utf8").trim(), undefined);
}

/** A missing or damaged record is made again: each database also states its own major version. */
function readRecord(parent: string): BuildRecord | undefined {
  return tryOr(() => recordSchema.parse(JSON.parse(readText(join(parent, RECORD_FILE)) ?? "")), undefined);
}

function writeRecord(parent: string, record: BuildRecord): void {
  const file = join(parent, RECORD_FILE);
  const text = JSON.stringify(record, undefined, 2);
  if (readText(file) === text) return;
  replaceFile(file, `${text}\n`, { mode: 0o644, folderMode: 0o777, isShared: true });
}

/** PostgreSQL's own data directory of an instance; see data-folder.ts for `location`. */
const clusterOf = (instance: string): string => join(readText(join(instance, "location")) ?? instance, "cluster");

/** Undefined for an instance without data. */
const majorOf = (instance: string): number | undefined =>
  Number(readText(join(clusterOf(instance), "PG_VERSION"))) || undefined;

const majorsIn = (parent: string): number[] => [
  ...new Set(namesIn(parent).flatMap((name) => majorOf(join(parent, name)) ?? [])),
];

type Options = Pick<BuildRequest, "onLog" | "signal" | "machine">;

/**
 * At a cluster's start: chooses again, so that a better build of the same major version takes over, and records the result.
 * @param parent the folder that holds the instances
 * @param given the operator's choice; undefined keeps the recorded one
 */
export async function settleBuild(parent: string, given: string | undefined, options: Options): Promise<PostgresBuild> {
  const choice = given ?? readRecord(parent)?.choice ?? "auto";
  const ids = await postgresUserIds();
  const [major, ...others] = majorsIn(parent);
  const build = await chooseBuild({ ...options, choice, major, ids });
  for (const other of others) await chooseBuild({ ...options, choice, major: other, ids });
  writeRecord(parent, { choice, ...build });
  return build;
}

/** The recorded build while it runs and has the instance's major version; otherwise another build of that version. */
export async function buildFor(instance: string, options: Options): Promise<PostgresBuild> {
  const parent = dirname(instance);
  const record = readRecord(parent);
  const ids = await postgresUserIds();
  const major = majorOf(instance) ?? record?.major ?? majorsIn(parent)[0];
  const choice = record?.choice ?? readPostgresEnvironment().choice ?? "auto";
  const recorded = record && (await probeBuild(record.programs, ids).catch(() => undefined));
  const build =
    recorded !== undefined && recorded.major === major
      ? recorded
      : await chooseBuild({ ...options, choice, major, ids });
  try {
    if (record === undefined || record.major === build.major) writeRecord(parent, { choice, ...build });
  } catch (error) {
    options.onLog(`could not update ${join(parent, RECORD_FILE)}: ${error instanceof Error ? error.message : error}`);
  }
  return build;
}

export interface BuildInUse extends PostgresBuild {
  /** Names of the instances that it runs. */
  readonly databases: string[];
}

/**
 * The builds that started the running instances. After a rolling upgrade they can differ from the record, because a running
 * instance is adopted and not restarted. Of a build other than the recorded one, only the major version is known.
 */
export function buildsInUse(parent: string): BuildInUse[] {
  const record = readRecord(parent);
  const builds = new Map<string, BuildInUse>();
  for (const name of namesIn(parent).sort()) {
    const cluster = clusterOf(join(parent, name));
    const major = majorOf(join(parent, name));
    // PostgreSQL writes its own path there, followed by its arguments in quotes.
    const programs = /^(.*?)\/postgres "/.exec(readText(join(cluster, "postmaster.opts")) ?? "")?.[1];
    if (programs === undefined || major === undefined || !existsSync(join(cluster, "postmaster.pid"))) continue;
    const version = record?.programs === programs ? record.version : String(major);
    const build = builds.get(programs) ?? { source: sourceOf(programs), version, major, programs, databases: [] };
    build.databases.push(name);
    builds.set(programs, build);
  }
  return [...builds.values()];
}
