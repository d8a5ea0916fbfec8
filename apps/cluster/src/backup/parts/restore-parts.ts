/** `redoubt restore --only`: puts lost databases or keys back into a cluster, whose journals and so whose data stay as they are. */
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseLoader } from "@redoubt/database/dump";
import { repairAuditTimes } from "@redoubt/database/examine";
import { migrationsDirectory } from "@redoubt/database/migrate";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { readArchive } from "../../archive/archive-reader.ts";
import { collect } from "../../archive/byte-reader.ts";
import { type About, ROWS_FOLDER } from "../../archive/format.ts";
import { keyProblems } from "../../configuration-manager/overview/resources/keys.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { externalDatabases } from "../../runtime/databases.ts";
import type { StampedDatabase } from "../../runtime/identity/database-record.ts";
import { lostKeys } from "../../runtime/identity/keys.ts";
import { UNRESTORED_TABLES } from "../restore.ts";
import { inspectBackup, type Reading } from "../verify.ts";
import {
  adoptDatabase,
  refuseRunningBundled,
  reserveStamp,
  sharedMemoryOf,
  type Target,
  withDatabase,
  withStamps,
} from "./adopt-database.ts";

export type Part = StampedDatabase | "keys";

interface Backup {
  readonly about: About;
  readonly bytes: number;
  /** Reads the backup once more, and passes on the wanted entries. */
  read(isWanted: (name: string) => boolean, take: (name: string, bytes: Buffer) => Promise<void>): Promise<void>;
}

async function openBackup(file: string, reading: Reading): Promise<Backup> {
  const { about, bytes } = await inspectBackup(file, reading);
  const checkSame = async ({ moment }: About): Promise<void> => {
    if (moment !== about.moment) throw new RefusedError(`${file} was replaced after it had been verified`);
  };
  const read: Backup["read"] = async (isWanted, take) => {
    const entry = async (name: string, pieces: AsyncIterable<Buffer>): Promise<void> => {
      if (isWanted(name)) return take(name, await collect(pieces));
      for await (const _piece of pieces);
    };
    const onBytes = (count: number): void => reading.progress.add(count);
    const options = { key: reading.key, pieces: reading.source?.read(), signal: reading.interrupted, onBytes };
    await readArchive(file, { about: checkSame, file: entry }, options);
  };
  return { about, bytes, read };
}

/** Everything is checked before anything is changed. */
export async function restoreParts(
  { file, ...place }: { readonly file: string } & Omit<Target, "name">,
  parts: readonly Part[],
  reading: Reading,
): Promise<{ moment: string; warnings: string[] }> {
  const { data, cluster } = place;
  const targets = parts.flatMap((name) => (name === "keys" ? [] : { ...place, name }));
  for (const target of targets) await checkTarget(target);
  const backup = await openBackup(file, reading);
  const { about } = backup;
  if (about.cluster !== cluster.name)
    throw new RefusedError(`${file} is a backup of the cluster ${about.cluster}, not of ${cluster.name}`);
  const absent = targets.find(({ name }) => !(name in about.databases));
  if (absent) throw new RefusedError(`${file} was taken without the database ${absent.name}; use an earlier backup`);
  const warnings: string[] = [];
  if (parts.includes("keys")) {
    reading.progress.step("restoring the keys", backup.bytes);
    await restoreKeys(data, cluster, backup);
  }
  for (const target of targets) {
    reading.progress.step(`restoring the database ${target.name}`, backup.bytes);
    warnings.push(...(await restoreDatabase(target, backup)));
  }
  return { moment: about.moment, warnings };
}

async function checkTarget(target: Target): Promise<void> {
  const { data, name } = target;
  refuseRunningBundled(target);
  sharedMemoryOf(target);
  const url = externalDatabases(data)[name];
  if (url !== undefined && (await withStamps(url, (store) => store.holdsData())))
    throw new RefusedError(`the database ${name} is not empty; if its data is not needed, drop it and create it again`);
}

/** Returns where the bundled database's files are now, if it had any. */
function moveAside(folder: string): string | undefined {
  const pointer = join(folder, "location");
  const place = existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : folder;
  if (!existsSync(place)) rmSync(pointer, { force: true });
  if (!existsSync(join(place, "cluster"))) return undefined;
  const aside = join(place, `cluster.replaced-${Date.now()}`);
  renameSync(join(place, "cluster"), aside);
  return aside;
}

async function restoreDatabase(target: Target, backup: Backup): Promise<string[]> {
  const { data, name } = target;
  const stamp = reserveStamp(target);
  const aside = name in externalDatabases(data) ? undefined : moveAside(dataLayout(data).postgres(name));
  const tableOf = (entry: string): string => entry.split("/")[2] ?? "";
  const warnings = await withDatabase(target, async (url) => {
    await DatabaseLoader.empty(url);
    const loader = await DatabaseLoader.open(
      url,
      migrationsDirectory(name),
      backup.about.databases[name]?.migrations ?? [],
    );
    try {
      await backup.read(
        (entry) => entry.startsWith(`${ROWS_FOLDER}/${name}/`) && !UNRESTORED_TABLES.includes(tableOf(entry)),
        (entry, rows) => loader.add(tableOf(entry), rows.toString().trimEnd().split("\n")),
      );
      await loader.commit();
    } finally {
      await loader.close();
    }
    if (name === "manager") await repairAuditTimes(url);
    return adoptDatabase(target, url, stamp);
  });
  return aside === undefined ? warnings : [...warnings, `the former database is in ${aside}, until you delete it`];
}

/** Replaces no key that is there. */
async function restoreKeys(data: string, { dataFormat }: ClusterFile, backup: Backup): Promise<void> {
  const lost = lostKeys(data, dataFormat).map(({ path }) => path);
  if (lost.length === 0) throw new RefusedError(`no key is missing from ${data}; move a wrong one away first`);
  const saved = new Map<string, Buffer>();
  await backup.read(
    (name) => lost.includes(name) || /^ca\/(membership-)?key\.pem/.test(name),
    async (name, bytes) => void saved.set(name, bytes),
  );
  const differs = ([name, bytes]: [string, Buffer]): boolean =>
    !lost.includes(name) && existsSync(join(data, name)) && !readFileSync(join(data, name)).equals(bytes);
  if (lost.some((name) => name.startsWith("ca/")) && [...saved].some(differs))
    throw new RefusedError("the backup has another certificate authority than this cluster; use a later backup");
  for (const [name, bytes] of saved)
    if (lost.includes(name)) replaceFile(join(data, name), bytes, { mode: 0o600, folderMode: 0o700 });
  const wrong = keyProblems(data, dataFormat).find(({ path }) => lost.includes(path));
  if (wrong === undefined) return;
  for (const name of lost) rmSync(join(data, name), { force: true });
  throw new RefusedError(`${wrong.path} in the backup ${wrong.problem}; use a later backup`);
}
