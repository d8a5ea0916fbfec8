/**
 * Tails another program's file, in chunks and with bounded memory. It reads a renamed file to its end before switching
 * to the new one, starts over if the file is truncated or rewritten, and resumes at its position after a restart.
 */
import { constants, existsSync } from "node:fs";
import { type FileHandle, open, readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { z } from "zod";
import { rotatedAfter } from "./rotated-files.ts";

const CHUNK_BYTES = 64 * 1024;
/** A file is identified by its first bytes, since a rewritten file may be longer than before. */
const HEAD_BYTES = 64;
const LINE_BYTES_MAX = 256 * 1024;
/** A backlog beyond this size is skipped and counted. */
const BEHIND_BYTES_MAX = 256 * 1024 * 1024;
const NEWLINE = 10;

export const positionSchema = z.object({
  inode: z.number(),
  /** The read offset, always at the start of a line. */
  offset: z.number(),
  /** The file's first bytes, hexadecimal. */
  head: z.string(),
  /** When the file was last written. It identifies the later files if this one is gone. */
  modifiedMs: z.number().optional(),
});
export type Position = z.infer<typeof positionSchema>;

export interface FollowerParts {
  readonly file: string;
  /** The position to resume from. If undefined, only lines written from now on are read. */
  readonly position?: Position | undefined;
  readonly onLine: (line: string) => void;
  readonly onTooLong: () => void;
  readonly onSkipped: (bytes: number) => void;
}

export class FileFollower {
  readonly #parts: FollowerParts;
  readonly #chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  #position: Position | undefined;
  #handle: FileHandle | undefined;
  /** A line whose end has not been written yet. */
  #rest = Buffer.alloc(0);
  /** True while skipping a line that exceeds the length limit. */
  #isTooLong = false;
  /** Content present at the first poll is skipped; a file that appears later is read from its start. */
  #isNew = false;
  #isMissing = false;

  constructor(parts: FollowerParts) {
    this.#parts = parts;
    this.#position = parts.position;
  }

  get position(): Position | undefined {
    return this.#position;
  }

  /** True if no file had the configured name at the last poll. */
  get isMissing(): boolean {
    return this.#isMissing;
  }

  /** Reads at most `bytesMax` bytes. Returns true if more remain. Throws if the file cannot be read. */
  async poll(bytesMax: number): Promise<boolean> {
    const handle = this.#handle ?? (await this.#open());
    this.#isMissing ||= handle === undefined;
    if (handle === undefined) return false;
    await this.#compare(handle);
    let read = 0;
    while (read < bytesMax) {
      const { bytesRead } = await handle.read(this.#chunk, 0, CHUNK_BYTES, this.#readTo);
      if (bytesRead === 0) return this.#atEnd(handle);
      this.#take(this.#chunk.subarray(0, bytesRead));
      read += bytesRead;
    }
    return true;
  }

  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = undefined;
    await handle?.close();
  }

  /** Checks whether the file was truncated or rewritten since the last poll. */
  async #compare(handle: FileHandle): Promise<void> {
    const position = this.#position;
    if (position === undefined) return;
    const { size, mtimeMs: modifiedMs } = await handle.stat();
    const head = await headOf(handle);
    const isSame = isSameFile(position, head, size);
    this.#position = { ...position, head, modifiedMs, offset: isSame ? position.offset : 0 };
    if (!isSame) this.#dropPartialLine();
    this.#skip(size);
  }

  #dropPartialLine(): void {
    this.#rest = Buffer.alloc(0);
    this.#isTooLong = false;
  }

  get #readTo(): number {
    return (this.#position?.offset ?? 0) + this.#rest.length;
  }

  /** Opens the file of the saved position, even if it was renamed; otherwise the one that was written next. */
  async #open(): Promise<FileHandle | undefined> {
    const { file } = this.#parts;
    const known = this.#position;
    const handle = await openRegular(known ? await this.#resumeAt(known) : file);
    if (handle === undefined) {
      this.#isNew = true;
      return undefined;
    }
    this.#isMissing = false;
    const { ino: inode, size } = await handle.stat();
    const head = await headOf(handle);
    if (known?.inode !== inode || !isSameFile(known, head, size)) {
      // logrotate's copytruncate leaves the known content in another file.
      const isCopy =
        known !== undefined &&
        known.head !== "" &&
        isSameFile(known, head, size) &&
        inode !== (await stat(file).catch(() => undefined))?.ino;
      this.#position = { inode, offset: isCopy ? known.offset : known || this.#isNew ? 0 : size, head };
      this.#dropPartialLine();
    }
    this.#isNew = true;
    this.#handle = handle;
    return handle;
  }

  async #resumeAt(known: Position): Promise<string> {
    const { file, onSkipped } = this.#parts;
    const renamed = await findInode(file, known.inode);
    if (known.modifiedMs === undefined) return renamed ?? file;
    if (renamed !== undefined && (await holds(renamed, known))) return renamed;
    const { next, skippedBytes } = await rotatedAfter(file, known.modifiedMs);
    if (skippedBytes > 0 && (next !== undefined || existsSync(file))) onSkipped(skippedBytes);
    return next?.path ?? file;
  }

  #skip(size: number): void {
    const position = this.#position;
    if (position === undefined || size - this.#readTo <= BEHIND_BYTES_MAX) return;
    const offset = size - BEHIND_BYTES_MAX;
    this.#parts.onSkipped(offset - this.#readTo);
    // The new offset is probably mid-line, so the rest of that line is discarded.
    this.#rest = Buffer.alloc(0);
    this.#isTooLong = true;
    this.#position = { ...position, offset };
  }

  #take(bytes: Buffer): void {
    const position = this.#position;
    if (position === undefined) return;
    const end = bytes.lastIndexOf(NEWLINE) + 1;
    if (end === 0) {
      this.#keep(bytes);
      return;
    }
    const whole = Buffer.concat([this.#rest, bytes.subarray(0, end)]);
    this.#rest = Buffer.from(bytes.subarray(end));
    this.#position = { ...position, offset: position.offset + whole.length };
    const lines = whole.toString("utf8").split("\n").slice(0, -1);
    if (this.#isTooLong) lines.shift();
    this.#isTooLong = false;
    for (const line of lines) if (line !== "") this.#parts.onLine(line);
  }

  #keep(bytes: Buffer): void {
    const position = this.#position;
    if (position === undefined) return;
    this.#rest = Buffer.concat([this.#rest, bytes]);
    if (this.#rest.length <= LINE_BYTES_MAX && !this.#isTooLong) return;
    if (!this.#isTooLong) this.#parts.onTooLong();
    this.#isTooLong = true;
    this.#position = { ...position, offset: position.offset + this.#rest.length };
    this.#rest = Buffer.alloc(0);
  }

  /** Checks for rotation at the end of the file. Returns true if there is more to read. */
  async #atEnd(handle: FileHandle): Promise<boolean> {
    const named = await stat(this.#parts.file).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      return undefined;
    });
    this.#isMissing = named === undefined;
    if (named?.ino === this.#position?.inode) return false;
    const { ino, size, mtimeMs } = await handle.stat();
    const { next, skippedBytes } = await rotatedAfter(this.#parts.file, mtimeMs, ino);
    // logrotate creates the new file before the writer reopens it. Until then, lines still arrive in the old one.
    const inode = next?.inode ?? (named?.size ? named.ino : undefined);
    if (inode === undefined) return false;
    if (size > this.#readTo) return true;
    if (skippedBytes > 0) this.#parts.onSkipped(skippedBytes);
    if (this.#rest.length > 0) this.#take(Buffer.from("\n"));
    this.#dropPartialLine();
    await this.close();
    this.#position = { inode, offset: 0, head: "", modifiedMs: mtimeMs };
    return true;
  }
}

async function headOf(handle: FileHandle): Promise<string> {
  const head = Buffer.alloc(HEAD_BYTES);
  const { bytesRead } = await handle.read(head, 0, HEAD_BYTES, 0);
  return head.subarray(0, bytesRead).toString("hex");
}

/** True if the file is unchanged or was only appended to. */
const isSameFile = ({ head, offset }: Position, now: string, size: number): boolean =>
  now.startsWith(head) && size >= offset;

async function holds(file: string, position: Position): Promise<boolean> {
  const handle = await openRegular(file);
  if (handle === undefined) return false;
  try {
    return isSameFile(position, await headOf(handle), (await handle.stat()).size);
  } finally {
    await handle.close();
  }
}

/** Opens only regular files, since opening a pipe would block. Undefined if the file does not exist. */
async function openRegular(file: string): Promise<FileHandle | undefined> {
  try {
    const handle = await open(file, constants.O_RDONLY | constants.O_NONBLOCK);
    if ((await handle.stat()).isFile()) return handle;
    await handle.close();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
  throw new Error(`${file} is not a regular file`);
}

/** A rotated file keeps its name as a prefix: `eve.json`, `eve.json.1`. */
async function findInode(file: string, inode: number): Promise<string | undefined> {
  const folder = dirname(file);
  const names = await readdir(folder).catch(() => []);
  for (const name of names.filter((each) => each.startsWith(basename(file)))) {
    const found = await stat(join(folder, name)).catch(() => undefined);
    if (found?.ino === inode) return join(folder, name);
  }
  return undefined;
}
