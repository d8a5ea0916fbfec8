/** Copies new lines of the log files to the container's output, for `kubectl logs`. The console reads the files. */
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";

/** Of one file at one call. The file keeps the rest. */
const BYTES_MAX = 256 * 1024;
const NEWLINE = 10;

export class LogOutput {
  readonly #folder: string;
  readonly #write: (lines: Buffer) => void;
  readonly #offsets: Map<string, number>;

  /** What earlier containers logged is not repeated. */
  constructor(folder: string, write: (lines: Buffer) => void) {
    this.#folder = folder;
    this.#write = write;
    this.#offsets = this.#sizes();
  }

  #sizes(): Map<string, number> {
    const names = existsSync(this.#folder) ? readdirSync(this.#folder).filter((name) => name.endsWith(".log")) : [];
    const files = names.map((name) => join(this.#folder, name));
    return new Map(files.map((file) => [file, statSync(file, { throwIfNoEntry: false })?.size ?? 0]));
  }

  copy(): void {
    for (const [file, size] of this.#sizes()) {
      const known = this.#offsets.get(file) ?? 0;
      // A rotation truncates the file.
      const offset = size < known ? 0 : known;
      this.#offsets.set(file, offset);
      if (size === offset) continue;
      const buffer = Buffer.alloc(Math.min(BYTES_MAX, size - offset));
      const descriptor = openSync(file, "r");
      const read = buffer.subarray(0, readSync(descriptor, buffer, 0, buffer.length, offset));
      closeSync(descriptor);
      const length = read.lastIndexOf(NEWLINE) + 1 || (read.length === BYTES_MAX ? BYTES_MAX : 0);
      this.#offsets.set(file, offset + length);
      if (length > 0) this.#write(read.subarray(0, length));
    }
  }
}
