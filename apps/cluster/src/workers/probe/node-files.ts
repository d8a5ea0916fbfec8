/** The files that this build of Node.js needs besides its program. A sandbox must make them visible. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";

const LISTING_TIMEOUT_MS = 30_000;

/**
 * The shared libraries in the dynamic loader's listing (ld.so(8)), under the names by which it looks for them. These are
 * often links, so the process's memory map would not do.
 */
export function librariesIn(listing: string): string[] {
  return [...listing.matchAll(/^\t(?:.*? => )?(\/.*) \(0x[0-9a-f]+\)$/gm)].map(([, path = ""]) => resolve(path));
}

function listLibraries(): string[] {
  const { error, stdout } = spawnSync(process.execPath, ["--version"], {
    env: { LD_TRACE_LOADED_OBJECTS: "1" },
    encoding: "utf8",
    timeout: LISTING_TIMEOUT_MS,
  });
  if (error) throw new Error(`the libraries of ${process.execPath} could not be listed: ${error.message}`);
  return librariesIn(stdout);
}

let libraries: readonly string[] | undefined;

/** Builds by conda, Nix or Homebrew bring libraries of their own. */
export function nodeLibraries(): readonly string[] {
  libraries ??= listLibraries();
  return libraries;
}

/** Distributions keep built-in modules and locale data outside the program. */
export function nodeDataFolders(): string[] {
  const { icu_default_data: locales } = process.config.variables as { icu_default_data?: string };
  return ["/usr/share/nodejs", "/usr/share/icu", ...(locales ? [locales] : [])].filter((path) => existsSync(path));
}
