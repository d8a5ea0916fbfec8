/**
 * A journal's files, held as they are at one moment without writing anything to disk.
 *
 * The open segment is read into memory. Closed segments, checkpoints and snapshots are kept open, so they stay readable if their
 * server deletes them. Compressed segments are deleted only behind a horizon; without one they are read by path later.
 */
import {
  closeSync,
  fstatSync,
  lstatSync,
  openSync,
  read,
  readdirSync,
  readFileSync,
  readSync,
  statSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../adapters/journal/segments/segment-format.ts";
import { HORIZON_FILE, SNAPSHOT_FILE } from "../adapters/journal/snapshot-files.ts";
import { HISTORY_FOLDERS } from "../adapters/store/store-folder.ts";
import { isServerId } from "../adapters/supervisor/index.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { fileError } from "./file-errors.ts";
import { holdStore } from "./held-store.ts";

export const SEGMENT_FILE = /^(\d{10})\.(segment|archive)$/;
export const CHECKPOINT_FILE = /^\d{16}\.checkpoint$/;
/** The largest open segment that is read into memory; a segment has 8 MiB. */
export const SEGMENT_BYTES_MAX = 64 * 1024 * 1024;
const PIECE_BYTES = 1024 * 1024;

const [, SWITCH_BEGUN, SWITCH_MOVING] = HISTORY_FOLDERS;

const readAt = promisify(read);

export interface HeldFile {
  readonly size: number;
  readonly bytes?: Buffer | undefined;
  readonly descriptor?: number;
  /** It may be appended to, and is copied as far as it was. */
  readonly mayGrow?: boolean;
  /** Of a closed segment. */
  readonly firstRecord?: number | undefined;
}

export const isJournalFile = (name: string): boolean =>
  SEGMENT_FILE.test(name) || CHECKPOINT_FILE.test(name) || SNAPSHOT_FILE.test(name) || name === HORIZON_FILE;

export const openSegmentOf = (names: Iterable<string>): string | undefined =>
  [...names].sort().findLast((name) => name.endsWith(".segment"));

export function releaseFiles(files: Iterable<HeldFile>): void {
  for (const { descriptor } of files) if (descriptor !== undefined) closeSync(descriptor);
}

/**
 * @returns the files by name, with those of the store
 * @throws RefusedError naming the path that cannot be read
 */
export function holdJournal(folder: string): Map<string, HeldFile> {
  const files = new Map<string, HeldFile>();
  try {
    const entries = readdirSync(folder);
    // While a joined replica switches journals, some files of either are elsewhere.
    if (entries.includes(SWITCH_BEGUN) || entries.includes(SWITCH_MOVING))
      throw new RefusedError(`${folder} is being replaced by its complete journal; try again while the replica runs`);
    const names = entries.filter(isJournalFile).sort();
    const open = openSegmentOf(names);
    const mayBeDropped = names.some((name) => SNAPSHOT_FILE.test(name));
    for (const name of names)
      files.set(name, holdFile(join(folder, name), name === open || name === HORIZON_FILE, mayBeDropped));
    return new Map([...files, ...holdStore(folder)]);
  } catch (error) {
    releaseFiles(files.values());
    throw fileError(error, "read", folder);
  }
}

/** A compromised replica could block the backup with a pipe, or have it copy a file that the replica may not read. */
function holdFile(path: string, isInMemory: boolean, mayBeDropped: boolean): HeldFile {
  const entry = lstatSync(path);
  const target = entry.isSymbolicLink() ? statSync(path) : entry;
  if ((entry.isSymbolicLink() && isServerId(entry.uid)) || !(target.isFile() || target.isDirectory()))
    throw new RefusedError(`${path} is not a regular file`);
  if (path.endsWith(".archive") && !mayBeDropped) return { size: target.size };
  if (!isInMemory) {
    const descriptor = openSync(path, "r");
    const header = Buffer.alloc(SEGMENT_HEADER_BYTES);
    if (target.isFile()) readSync(descriptor, header, 0, header.length, 0);
    const firstRecord = decodeSegmentHeader(header)?.firstRecord;
    return { size: fstatSync(descriptor).size, descriptor, firstRecord, mayGrow: path.endsWith(".snapshot") };
  }
  if (target.size > SEGMENT_BYTES_MAX) throw new RefusedError(`${path} is too large for a segment`);
  const bytes = readFileSync(path);
  return { size: bytes.length, bytes };
}

export async function* piecesOf(
  path: string,
  { size, bytes, descriptor: held, mayGrow }: HeldFile,
  offset = 0,
  pieceBytes = PIECE_BYTES,
): AsyncGenerator<Buffer, void> {
  if (bytes !== undefined) {
    yield bytes.subarray(offset);
    return;
  }
  let opened: number | undefined;
  try {
    if (held === undefined) opened = openSync(path, "r");
    const descriptor = (held ?? opened) as number;
    const now = fstatSync(descriptor).size;
    if (now < size || (now > size && !mayGrow)) throw new RefusedError(`${path} changed during the backup; try again`);
    for (let position = offset; position < size;) {
      const piece = Buffer.allocUnsafe(Math.min(pieceBytes, size - position));
      const { bytesRead } = await readAt(descriptor, piece, 0, piece.length, position);
      if (bytesRead === 0) return;
      position += bytesRead;
      yield piece.subarray(0, bytesRead);
    }
  } catch (error) {
    throw fileError(error, "read", path);
  } finally {
    if (opened !== undefined) closeSync(opened);
  }
}
