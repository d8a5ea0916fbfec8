/** The rotated copies of a log file: `audit.log.1`, `eve.json-20260102`, `eve.json.2.gz`. */
import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

const SUFFIX = /^[._-](\d[\d._T-]*?)(\.(?:gz|xz|bz2|zst))?$/;
/** A longer number is a date. */
const COUNTER_DIGITS_MAX = 3;

export interface RotatedFile {
  readonly path: string;
  readonly inode: number;
  readonly size: number;
  readonly modifiedMs: number;
  readonly isCompressed: boolean;
}

/** Oldest first, without empty ones. */
async function rotatedFiles(file: string): Promise<RotatedFile[]> {
  const found: (RotatedFile & { rank: number })[] = [];
  for (const name of await readdir(dirname(file)).catch(() => [])) {
    const [, number, compression] =
      (name.startsWith(basename(file)) && SUFFIX.exec(name.slice(basename(file).length))) || [];
    if (number === undefined) continue;
    const path = join(dirname(file), name);
    const stats = await stat(path).catch(() => undefined);
    if (!stats?.isFile() || stats.size === 0) continue;
    const rank = number.length <= COUNTER_DIGITS_MAX ? -Number(number) : Number(number.replace(/\D/g, ""));
    const isCompressed = compression !== undefined;
    found.push({ path, inode: stats.ino, size: stats.size, modifiedMs: stats.mtimeMs, isCompressed, rank });
  }
  return found.sort((left, right) => left.modifiedMs - right.modifiedMs || left.rank - right.rank);
}

/**
 * The first readable copy that was written after a given file, and the size of the compressed ones before it.
 * @param inode of that file, unless it no longer exists
 */
export async function rotatedAfter(
  file: string,
  modifiedMs: number,
  inode?: number,
): Promise<{ next: RotatedFile | undefined; skippedBytes: number }> {
  const all = await rotatedFiles(file);
  const own = all.findIndex((each) => each.inode === inode);
  const later = own === -1 ? all.filter((each) => each.modifiedMs > modifiedMs) : all.slice(own + 1);
  const next = later.find(({ isCompressed }) => !isCompressed);
  const skipped = next === undefined ? later : later.slice(0, later.indexOf(next));
  return { next, skippedBytes: skipped.reduce((sum, { size }) => sum + size, 0) };
}
