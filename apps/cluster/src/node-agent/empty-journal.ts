/** Empties the journal of a convicted or moved server, so that its next process copies all data from the others. */
import { existsSync, lstatSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join, sep } from "node:path";
import { STORE_FOLDER } from "../adapters/store/store-folder.ts";
import { lockHolder } from "../adapters/supervisor/process-lock.ts";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { ServerProcess } from "../runtime/server-process.ts";

const JOURNAL_FILE = /^(\d{10,16}\.(segment|archive|checkpoint|snapshot)|(horizon|stamp)\.json)$/;
const STORE_FILE = /^(CURRENT|LOCK|LOG(\.old)?|MANIFEST-\d+|\d{6,}\.(ldb|log|dbtmp))$/;

interface Agent {
  readonly environment: Pick<ServerProcess["environment"], "data" | "node">;
  readonly log: Pick<ServerProcess["log"], "warn" | "error">;
}

/** Does so once per rebuild, however often the server restarts. The server must not be running. False if it failed. */
export async function emptyJournal({ environment, log }: Agent, server: string, rebuild: string): Promise<boolean> {
  const { data, node } = environment;
  const layout = dataLayout(data);
  const marker = layout.rebuildMarker(node, server);
  try {
    if (existsSync(marker) && readFileSync(marker, "utf8") === rebuild) return true;
    await removeContents(layout.journal(node, server), data);
    writeFileSync(marker, rebuild, { flush: true });
    log.warn({ server, rebuild }, "emptied the journal; the server copies its data from the others");
    return true;
  } catch (error) {
    log.error({ server, error: error instanceof Error ? error.message : error }, "a journal could not be emptied");
    return false;
  }
}

/** The folder stays: it may be a mount point, or a link to another disk. An intruder may have planted that link. */
async function removeContents(journal: string, data: string): Promise<void> {
  if (!existsSync(journal)) return;
  const isLink = lstatSync(journal).isSymbolicLink();
  const folder = realpathSync(journal);
  if (isLink && folder.startsWith(realpathSync(data) + sep))
    throw new Error(`${journal} is a link to another place in the data folder`);
  if (lockHolder(join(folder, "writer.lock")) !== undefined) throw new Error(`a running process uses ${folder}`);
  const store = join(folder, STORE_FOLDER);
  if (isLink && lstatSync(store, { throwIfNoEntry: false })?.isDirectory()) {
    for (const name of await readdir(store)) if (STORE_FILE.test(name)) await rm(join(store, name), { force: true });
  } else await rm(store, { recursive: true, force: true });
  for (const name of (await readdir(folder)).sort())
    if (isLink ? JOURNAL_FILE.test(name) : name !== "lost+found")
      await rm(join(folder, name), { recursive: !isLink, force: true });
}

/** The server must not be running. A link that it has left in the store's place is removed, not followed. */
export function discardStore({ environment: { data, node }, log }: Agent, server: string): void {
  const store = join(dataLayout(data).journal(node, server), STORE_FOLDER);
  if (!existsSync(store)) return;
  log.warn({ server }, "the server keeps crashing in native code, so its store is rebuilt from the journal");
  tryOr(() => rmSync(store, { recursive: true, force: true }), undefined);
}
