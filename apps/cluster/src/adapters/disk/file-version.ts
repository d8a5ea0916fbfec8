/** Tells whether a polled file has changed, without reading it. */
import { type Stats, statSync } from "node:fs";
import { tryOr } from "../try-or.ts";

/** The coarsest timestamps of a file system. Two writes within this time can leave the same version. */
const TIMESTAMP_MS = 2_000;

export const versionOf = (stats: Stats | undefined): string =>
  stats ? `${stats.dev} ${stats.ino} ${stats.ctimeMs} ${stats.size}` : "missing";

const statsOf = (file: string): Stats | undefined => tryOr(() => statSync(file, { throwIfNoEntry: false }), undefined);

/** Follows links. */
export const fileVersion = (file: string): string => versionOf(statsOf(file));

/** Follows links. Undefined if the file cannot be found, or is so new that it could change again unnoticed. */
export function settledVersion(file: string): string | undefined {
  const stats = statsOf(file);
  return stats && Date.now() - stats.ctimeMs > TIMESTAMP_MS ? versionOf(stats) : undefined;
}
