/** `redoubt up` prints the default client's key from a file, which must follow a rotation made in the console or through the API. */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";

/** Replaces the key in the file only if it is the one that was rotated. */
export function replaceDefaultKey(file: string, isRotated: (key: string) => boolean, key: string): void {
  if (!existsSync(file) || !isRotated(readFileSync(file, "utf8").trim())) return;
  writeFileSync(`${file}.tmp`, `${key}\n`, { mode: 0o600, flush: true });
  renameSync(`${file}.tmp`, file);
}
