/**
 * Empties a journal in place, because its folder may be a mount point. A marker makes this atomic: after a crash, the
 * next open deletes what is left.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { removeStore, STORE_FOLDER } from "../store/store-folder.ts";

const MARKER = "discarded";
const JOURNAL_FILE = /^\d+\.(segment|archive|checkpoint)/;

/** The journal must be closed. */
export function discardJournal(directory: string): void {
  if (!existsSync(directory)) return;
  writeFileSync(join(directory, MARKER), "", { flush: true });
  finishDiscard(directory);
}

export function finishDiscard(directory: string): void {
  if (!existsSync(join(directory, MARKER))) return;
  removeStore(join(directory, STORE_FOLDER));
  for (const name of readdirSync(directory)) if (JOURNAL_FILE.test(name)) rmSync(join(directory, name));
  rmSync(join(directory, MARKER));
}
