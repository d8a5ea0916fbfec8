/** Writes what an agent fetches from the manager into its data folder. Every file appears whole or not at all. */
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { succeeds } from "../adapters/try-or.ts";
import { filesOf, loadApplication, readManifest } from "../applications/load-application.ts";
import { migrateBundle } from "../applications/migration/migrate-bundle.ts";
import { type Piece, piecesOf } from "../runtime/calls/file-operations.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";

const BUNDLE_FILE_BYTES_MAX = 128 * 1024 * 1024;
/** A manager's pod updates these from the chart's values. During an upgrade, the active manager has older ones. */
const FROM_CHART = [dataLayout("").clusterFile, dataLayout("").databases];

export function writePrivate(file: string, text: string): void {
  replaceFile(file, text, { mode: 0o600, folderMode: 0o700 });
}

export function hasBundle(applications: string, hash: string): boolean {
  return succeeds(() => loadApplication(join(applications, hash)));
}

/** The bundle is verified against its hash before it is put in place, so the sender need not be trusted. */
export async function fetchBundle(
  { applications, node, hash }: { readonly applications: string; readonly node: string; readonly hash: string },
  read: (file: string, offset: number) => Promise<Piece>,
): Promise<void> {
  const scratch = join(applications, `.fetching-${node}-${hash}`);
  const draft = join(scratch, hash);
  rmSync(scratch, { recursive: true, force: true });
  mkdirSync(draft, { recursive: true, mode: 0o700 });
  const fetch = (file: string): Promise<void> => {
    const pieces = piecesOf(file, (offset) => read(file, offset), { bytesMax: BUNDLE_FILE_BYTES_MAX });
    return writeFile(join(draft, file), pieces, { mode: 0o600, flush: true });
  };
  try {
    await fetch("manifest.json");
    for (const file of filesOf(readManifest(draft))) await fetch(file);
    migrateBundle(draft);
    loadApplication(draft);
    // Another agent of this folder may have been faster.
    if (hasBundle(applications, hash)) return;
    rmSync(join(applications, hash), { recursive: true, force: true });
    renameSync(draft, join(applications, hash));
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Makes the folder hold these files, and removes those that were fetched earlier and are no longer needed. */
export function keepHostFiles(data: string, files: Readonly<Record<string, string | null>>): void {
  const list = dataLayout(data).fetchedFiles;
  const before = existsSync(list) ? (JSON.parse(readFileSync(list, "utf8")) as string[]) : [];
  const paths = Object.keys(files);
  const own = readClusterFile(data)?.kubernetes ? FROM_CHART : [];
  const unneeded = before.filter((path) => !paths.includes(path));
  for (const path of unneeded) rmSync(join(data, path), { force: true });
  // Listed before they are written, so that a crash leaves no secret that would never be removed.
  if (unneeded.length > 0 || paths.length !== before.length) writePrivate(list, JSON.stringify(paths));
  // A manager starts without waiting once cluster.json exists, so that is written last.
  for (const path of paths.sort((a, b) => Number(a === "cluster.json") - Number(b === "cluster.json"))) {
    const [file, text] = [join(data, path), files[path]];
    if (own.includes(path)) continue;
    if (typeof text === "string" && !(existsSync(file) && readFileSync(file, "utf8") === text))
      writePrivate(file, text);
  }
}
