/**
 * Reads a whole backup and checks it against its checksums, its manifest, and its cluster's inventory. Changes nothing.
 */
import { statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../adapters/journal/segments/segment-format.ts";
import { HORIZON_FILE } from "../adapters/journal/snapshot-files.ts";
import { readArchive } from "../archive/archive-reader.ts";
import { collect } from "../archive/byte-reader.ts";
import type { BackupKey } from "../archive/encryption.ts";
import { fileError, messageOf } from "../archive/file-errors.ts";
import { type About, copiesOf, damagedFile, ROWS_FOLDER } from "../archive/format.ts";
import { SEGMENT_BYTES_MAX } from "../archive/held-journal.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { SpareCpu } from "../runtime/spare-cpu.ts";
import { checkCompleteness, describeGap, type Gap, type SavedFile } from "./completeness.ts";
import { type Inventory, readInventory } from "./inventory.ts";
import type { Progress } from "./progress.ts";

const TOP_LEVEL = ["cluster.json", "ca", "secrets", "first-start", "nodes", "applications", ROWS_FOLDER];
/** Limits what is kept in memory; a cluster has at most a few dozen journals. */
const JOURNALS_MAX = 128;
const PROBLEMS_SHOWN = 12;
const NEWLINE = 0x0a;
const DEFAULT_KEY = "secrets/client-key";

/** A backup that is not a local file. */
export interface Source {
  readonly bytes: number;
  readonly read: () => AsyncIterable<Buffer>;
}

export interface Reading {
  readonly source?: Source | undefined;
  readonly key: BackupKey | undefined;
  readonly progress: Progress;
  readonly interrupted: AbortSignal;
  readonly spare?: SpareCpu | undefined;
}

export interface Inspection {
  readonly about: About;
  readonly inventory: Inventory;
  /** The key of the client `default`. */
  readonly defaultKey: string | undefined;
  readonly bytes: number;
  readonly files: number;
  readonly rows: number;
  /** Journals that the restored cluster has to rebuild from the others. */
  readonly gaps: readonly Gap[];
  readonly warnings: readonly string[];
}

export interface Verified {
  readonly file: string;
  readonly cluster: string;
  readonly moment: string;
  readonly bytes: number;
  readonly isEncrypted: boolean;
  readonly files: number;
  readonly rows: number;
  readonly journals: readonly string[];
  readonly databases: readonly string[];
  readonly warnings: readonly string[];
}

export function listProblems(problems: readonly string[]): string {
  const more = problems.length > PROBLEMS_SHOWN ? [`and ${problems.length - PROBLEMS_SHOWN} more`] : [];
  return [...problems.slice(0, PROBLEMS_SHOWN), ...more].map((problem) => `\n  ${problem}`).join("");
}

const incomplete = (file: string, problems: readonly string[]): RefusedError =>
  new RefusedError(`${file} is incomplete and cannot be restored:${listProblems(problems)}`);

/** Consumes the pieces, and returns enough of the first ones for a segment's header. */
async function beginningOf(pieces: AsyncIterable<Buffer>): Promise<Buffer> {
  let beginning = Buffer.alloc(0);
  for await (const piece of pieces)
    if (beginning.length < SEGMENT_HEADER_BYTES)
      beginning = Buffer.concat([beginning, piece.subarray(0, SEGMENT_HEADER_BYTES)]);
  return beginning;
}

/** Collects what the checks need while the archive streams past. */
class Contents {
  readonly files = new Map<string, SavedFile>();
  /** By `database/table`. */
  readonly rows = new Map<string, number>();
  /** The last segment so far, by journal folder. */
  readonly #lastSegments = new Map<string, string>();

  async add(file: string, name: string, pieces: AsyncIterable<Buffer>, size: number): Promise<void> {
    const [top = "", database, table] = name.split("/");
    if (!TOP_LEVEL.includes(top)) throw damagedFile(file, `${name} does not belong in a backup`);
    if (top === ROWS_FOLDER) return this.#countRows(`${database}/${table}`, pieces);
    const isDescription =
      ["cluster.json", DEFAULT_KEY].includes(name) || ["memory.json", HORIZON_FILE].includes(basename(name));
    const isKept = isDescription || this.#becomesLastSegment(name);
    if (isKept && (size > SEGMENT_BYTES_MAX || this.#lastSegments.size > JOURNALS_MAX))
      throw damagedFile(file, `${name} exceeds the limits of a cluster`);
    const bytes = isKept ? await collect(pieces) : undefined;
    const firstRecord = decodeSegmentHeader(bytes ?? (await beginningOf(pieces)))?.firstRecord;
    this.files.set(name, { size, bytes, firstRecord });
  }

  async #countRows(table: string, pieces: AsyncIterable<Buffer>): Promise<void> {
    let count = this.rows.get(table) ?? 0;
    for await (const piece of pieces)
      for (let at = piece.indexOf(NEWLINE); at !== -1; at = piece.indexOf(NEWLINE, at + 1)) count++;
    this.rows.set(table, count);
  }

  #becomesLastSegment(name: string): boolean {
    const before = this.#lastSegments.get(dirname(name));
    if (!name.endsWith(".segment") || (before !== undefined && before > name)) return false;
    if (before !== undefined) this.files.set(before, { size: 0, ...this.files.get(before), bytes: undefined });
    this.#lastSegments.set(dirname(name), name);
    return true;
  }
}

function manifestProblems(about: About, { files, rows }: Contents): string[] {
  const problems = (about.files ?? []).filter((name) => !files.has(name)).map((name) => `${name} is missing`);
  const schemas = Object.values(about.databases).map(({ schema }) => schema);
  for (const schema of ["master", "manager", "auth"] as const)
    if (!schemas.includes(schema) && !about.omitted?.includes(schema)) problems.push(`there is no ${schema} database`);
  for (const [database, saved] of Object.entries(about.databases))
    for (const [table, expected] of Object.entries(saved.rows ?? {})) {
      const found = rows.get(`${database}/${table}`) ?? 0;
      if (found !== expected) problems.push(`table ${table} of database ${database} has ${found} of ${expected} rows`);
    }
  for (const [copy, source] of Object.entries(about.copies ?? {}))
    if (!(source in about.databases) || copy in about.databases)
      problems.push(`the database ${copy} cannot be restored from ${source}`);
  return problems;
}

function sizeOf(file: string): number {
  try {
    return statSync(file).size;
  } catch (error) {
    throw fileError(error, "read", file);
  }
}

/** @throws RefusedError unless a working cluster can be restored from the file */
export async function inspectBackup(file: string, reading: Reading): Promise<Inspection> {
  const { source, key, progress, interrupted, spare } = reading;
  const bytes = source?.bytes ?? sizeOf(file);
  progress.step(`verifying ${file}`, bytes);
  const contents = new Contents();
  const about = await readArchive(
    file,
    { about: async () => undefined, file: (name, pieces, size) => contents.add(file, name, pieces, size) },
    { key, pieces: source?.read(), signal: interrupted, spare, onBytes: (count) => progress.add(count) },
  );
  const problems = manifestProblems(about, contents);
  if (problems.length > 0) throw incomplete(file, problems);
  let inventory: Inventory;
  try {
    inventory = readInventory((name) => contents.files.get(name)?.bytes);
  } catch (error) {
    throw incomplete(file, [messageOf(error)]);
  }
  const { fatal, gaps, warnings } = checkCompleteness(inventory, contents.files);
  if (fatal.length > 0) throw incomplete(file, [...fatal, ...gaps.map(describeGap)]);
  const rows = [...contents.rows.values()].reduce((sum, count) => sum + count, 0);
  const lacking = ["manager", "auth"].filter((name) => !(name in about.databases)).map(lackingDatabase);
  const defaultKey = contents.files.get(DEFAULT_KEY)?.bytes?.toString();
  return {
    about,
    inventory,
    defaultKey,
    bytes,
    files: contents.files.size,
    rows,
    gaps,
    warnings: [...warnings, ...lacking],
  };
}

export const lackingDatabase = (name: string): string =>
  `the database ${name} is not in the backup; a restored cluster needs it from an earlier one (see docs/operate/lost-data.md#databases)`;

export const rebuiltAfterRestore = ({ journal }: Gap): string =>
  `the journal of ${journal.server} is not in the backup; a restored cluster rebuilds it from the other servers`;

/** Stricter than a restore: a journal may be missing only if it was left out on purpose. */
export async function verifyBackup(file: string, reading: Reading): Promise<Verified> {
  const { about, inventory, bytes, files, rows, gaps, warnings } = await inspectBackup(file, reading);
  const unexpected = gaps.filter(({ journal }) => !about.omitted?.includes(journal.server));
  if (unexpected.length > 0)
    throw new RefusedError(
      `${file} is incomplete, though enough copies remain for a restore:${listProblems(unexpected.map(describeGap))}`,
    );
  return {
    file,
    cluster: about.cluster,
    moment: about.moment,
    bytes,
    isEncrypted: reading.key !== undefined,
    files,
    rows,
    journals: inventory.journals
      .filter((each) => !gaps.some((gap) => gap.journal === each))
      .map(({ server }) => server),
    databases: Object.keys(about.databases).flatMap((name) => [name, ...copiesOf(about, name)]),
    warnings: [...warnings, ...gaps.map(rebuiltAfterRestore)],
  };
}
