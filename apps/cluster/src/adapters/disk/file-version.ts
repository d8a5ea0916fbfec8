/** Tells whether a polled file has changed, without reading it. */
import { type Stats, statSync } from "node:fs";
import { tryOr } from "../try-or.ts";

/** The coarsest timestamps of a file system. Two writes within this time can leave the same version. */
const TIMESTAMP_MS = 2_000;

export const versionOf = (stats: Stats | undefined): string =>
  stats ? `${stats.dev} ${stats.ino} ${stats.ctimeMs} ${stats.size}` : "missing";

/** Follows links. Undefined if the file cannot be found, or is so new that it could change again unnoticed. */
export function settledVersion(file: string): string | undefined {
  const stats = tryOr(() => statSync(file, { throwIfNoEntry: false }), undefined);
  return stats && Date.now() - stats.ctimeMs > TIMESTAMP_MS ? versionOf(stats) : undefined;
}
