/** Writes the files that a rotation replaces. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "./replace-file.ts";

/** Contents by path in the data folder. Null: the file does not exist. */
export type SecretFiles = Readonly<Record<string, string | null>>;

export const textOrNull = (file: string): string | null => (existsSync(file) ? readFileSync(file, "utf8") : null);

/** Writes each file atomically, in the given order. True if any was different. */
export function writeSecretFiles(data: string, files: SecretFiles): boolean {
  const changed = Object.entries(files).filter(([path, text]) => textOrNull(join(data, path)) !== text);
  for (const [path, text] of changed) {
    if (text === null) rmSync(join(data, path), { force: true });
    else replaceFile(join(data, path), text, { mode: 0o600, folderMode: 0o700, isShared: true });
  }
  return changed.length > 0;
}
