/** `sources.json` of a bundle: the application's files that it was built from. */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { sha256 } from "./load-application.ts";
import { ALLOWED_PACKAGES, type ImportGraph, isInFolder } from "./trusted-imports.ts";

const ENTRIES = ["contract.ts", "acceptance.ts", "execution.ts"];
const OF_REDOUBT = /^@?redoubt\//;

/**
 * The text of each file in the folder, and one digest of what those import from elsewhere. Redoubt and zod are left out, so
 * that the same sources give the same text under every installation.
 */
export async function sourcesOf(folder: string, graphs: readonly ImportGraph[]): Promise<string> {
  const paths = new Set(ENTRIES);
  for (const file of paths)
    for (const { original, path, external } of graphs.flatMap((graph) => graph[file]?.imports ?? []))
      if (!external && ![ALLOWED_PACKAGES, OF_REDOUBT].some((names) => names.test(original ?? path))) paths.add(path);
  const files: Record<string, string> = {};
  const imported: string[] = [];
  for (const path of [...paths].sort()) {
    // Generated inputs have no file.
    const text = await readFile(resolve(folder, path), "utf8").catch(() => undefined);
    if (text === undefined) continue;
    if (isInFolder(path)) files[path] = text;
    else imported.push(sha256(text));
  }
  return `${JSON.stringify({ files, imported: sha256(imported.sort().join()) }, null, 2)}\n`;
}
