/**
 * The files that an import keeps beside its input: its progress, and the rejected rows. A person edits the latter, so it
 * is only ever appended to, and only while it is as the import left it. Otherwise the next rows begin a new file.
 * Rows are saved with the progress before they are appended, so that a crash neither loses nor doubles one.
 */
import { createHash, randomUUID } from "node:crypto";
import {
  appendFileSync,
  createReadStream,
  existsSync,
  lstatSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { extname } from "node:path";
import { buffer } from "node:stream/consumers";
import { decodeTextFile } from "@redoubt/shared";
import { z } from "zod";
import { CommandFailure } from "../../../failure.ts";

const count = z.int().nonnegative();
const savedSchema = z.object({
  id: z.string(),
  /** Of the file, the options and the client key. */
  fingerprint: z.string(),
  done: count,
  rejected: count,
  size: z.int().positive(),
  closed: count,
  /** The numbers of the files of rejected rows. The length and the hash are those of the last. */
  parts: z.array(count).default([1]),
  rejectedBytes: count,
  rejectedHash: z.string().optional(),
  /** Rejected rows that may not have reached their file. */
  pending: z.string().optional(),
});
type Saved = z.infer<typeof savedSchema>;

function readSaved(file: string): Saved {
  const text = decodeTextFile(readFileSync(file));
  try {
    return savedSchema.parse(JSON.parse(text));
  } catch {
    throw new CommandFailure(`${file} is not the progress of an import; to send every row again, delete it`, 2);
  }
}

/** Changes whenever the file is saved. Empty if there is none. */
function stampOf(file: string): string {
  const stats = lstatSync(file, { throwIfNoEntry: false });
  return stats ? `${stats.ino} ${stats.size} ${stats.mtimeMs}` : "";
}

export class ProgressFiles {
  readonly saved: Saved;
  readonly #input: string;
  readonly #header: string;
  readonly #note: (text: string) => void;
  #hash = createHash("sha256");
  /** Of the last file of rejected rows after our last write; undefined if it is known to have been edited. */
  #stamp: string | undefined = "";

  /** `header` begins each file of rejected rows. */
  static async open(input: string, fingerprint: string, header: string, note: (text: string) => void) {
    const files = new ProgressFiles(input, fingerprint, header, note);
    await files.#recover();
    return files;
  }

  private constructor(input: string, fingerprint: string, header: string, note: (text: string) => void) {
    this.#input = input;
    this.#header = header;
    this.#note = note;
    const file = `${input}.progress`;
    if (!existsSync(file)) {
      if (existsSync(this.#part(1))) throw new CommandFailure(`${this.#part(1)} already exists; move it away`, 2);
      this.saved = {
        id: randomUUID(),
        fingerprint,
        done: 0,
        rejected: 0,
        size: 1,
        closed: 0,
        parts: [1],
        rejectedBytes: 0,
      };
      return;
    }
    this.saved = readSaved(file);
    if (this.saved.fingerprint !== fingerprint)
      throw new CommandFailure(
        `an earlier import got through ${this.saved.done} rows with other content, options or key; to send every row again, delete ${file}`,
        2,
      );
    note(`continuing after ${this.saved.done} rows, as ${file} records`);
  }

  get rejectedFiles(): string[] {
    return this.saved.rejected === 0 ? [] : this.saved.parts.map((number) => this.#part(number));
  }

  /** Makes `saved` durable, with these further rejected rows. */
  save(rows: string): void {
    if (rows !== "") {
      if (stampOf(this.#last) !== this.#stamp) this.#beginPart();
      this.saved.pending = rows;
      this.#write();
      this.#appendPending(0);
    }
    this.#write();
  }

  #part(number: number): string {
    const extension = extname(this.#input);
    const stem = this.#input.slice(0, this.#input.length - extension.length);
    return `${stem}.rejected${number === 1 ? "" : `-${number}`}${extension}`;
  }

  get #last(): string {
    return this.#part(this.saved.parts.at(-1) ?? 1);
  }

  get #pendingBytes(): Buffer {
    const { pending, rejectedBytes } = this.saved;
    return Buffer.from(pending === undefined ? "" : (rejectedBytes === 0 ? this.#header : "") + pending);
  }

  #beginPart(): void {
    let number = (this.saved.parts.at(-1) ?? 1) + 1;
    while (stampOf(this.#part(number)) !== "") number++;
    this.#note(`${this.#last} has changed and is left alone; further rejected rows go to ${this.#part(number)}`);
    this.saved.parts.push(number);
    this.saved.rejectedBytes = 0;
    this.#hash = createHash("sha256");
  }

  #appendPending(present: number): void {
    const bytes = this.#pendingBytes;
    appendFileSync(this.#last, bytes.subarray(present), { mode: 0o600, flush: true });
    this.#stamp = stampOf(this.#last);
    this.saved.rejectedBytes += bytes.length;
    this.saved.rejectedHash = this.#hash.update(bytes).copy().digest("hex");
    this.saved.pending = undefined;
  }

  #write(): void {
    const file = `${this.#input}.progress`;
    writeFileSync(`${file}.tmp`, JSON.stringify(this.saved), { mode: 0o600, flush: true });
    renameSync(`${file}.tmp`, file);
  }

  /** How many of the pending bytes the last file has; undefined if it has been edited or removed. */
  async #presentBytes(): Promise<number | undefined> {
    const { rejectedBytes, rejectedHash } = this.saved;
    const present = (statSync(this.#last, { throwIfNoEntry: false })?.size ?? 0) - rejectedBytes;
    if (present < 0 || present > this.#pendingBytes.length) return undefined;
    if (rejectedBytes > 0) {
      for await (const chunk of createReadStream(this.#last, { end: rejectedBytes - 1 }))
        this.#hash.update(chunk as Buffer);
      if (this.#hash.copy().digest("hex") !== rejectedHash) return undefined;
    }
    if (present === 0) return 0;
    const tail = await buffer(createReadStream(this.#last, { start: rejectedBytes }));
    return tail.equals(this.#pendingBytes.subarray(0, present)) ? present : undefined;
  }

  async #recover(): Promise<void> {
    const stamp = stampOf(this.#last);
    const present = await this.#presentBytes();
    this.#stamp = present === undefined ? undefined : stamp;
    if (this.saved.pending !== undefined) {
      if (present !== undefined) this.#appendPending(present);
      else
        this.#note(`the import was interrupted while it wrote ${this.#last}; the next file may repeat its last rows`);
    }
    this.save(this.saved.pending ?? "");
  }
}
