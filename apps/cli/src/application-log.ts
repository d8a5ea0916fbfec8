/** Picks the application's own output, its errors and limit warnings out of the logs. Its mails with codes are in the manager's. */
import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { trimOldest } from "@redoubt/shared";

const SERVER_LOG = /^(execution-server|configuration-manager)-\d+\.log$/;
const READ_BYTES_MAX = 1024 * 1024;
const REMEMBERED_MAX = 10_000;

export class ApplicationLog {
  readonly #folder: string;
  readonly #offsets = new Map<string, number>();
  /** A request that fails is repeated on other servers, and writes the same lines there. */
  readonly #shown = new Map<string, true>();

  /** Skips the existing contents of the logs. */
  constructor(folder: string) {
    this.#folder = folder;
    for (const [file, size] of this.#sizes()) this.#offsets.set(file, size);
  }

  /** The entries written since the last call, as text for a terminal. The text is not trusted. */
  read(): string[] {
    return this.#sizes()
      .flatMap(([file, size]) => this.#newLines(file, size))
      .flatMap((line) => this.#textOf(line) ?? []);
  }

  #sizes(): (readonly [file: string, size: number])[] {
    const files = readdirSync(this.#folder).filter((name) => SERVER_LOG.test(name));
    return files.map((name) => join(this.#folder, name)).map((file) => [file, statSync(file).size]);
  }

  #newLines(file: string, size: number): string[] {
    const known = this.#offsets.get(file) ?? 0;
    // A log is truncated when it grows large.
    const offset = size < known ? 0 : known;
    const bytes = Buffer.alloc(Math.min(size - offset, READ_BYTES_MAX));
    if (bytes.length > 0) {
      const descriptor = openSync(file, "r");
      readSync(descriptor, bytes, 0, bytes.length, offset);
      closeSync(descriptor);
    }
    const complete = bytes.lastIndexOf("\n") + 1 || (bytes.length === READ_BYTES_MAX ? bytes.length : 0);
    this.#offsets.set(file, offset + complete);
    return bytes.toString("utf8", 0, complete).split("\n");
  }

  #textOf(line: string): string | undefined {
    const { msg, operation, requestId, number, text, detail } = entryOf(line);
    if (msg === "close to a limit") return `warning: ${detail}`;
    if (msg !== "application output" && msg !== "application error") return undefined;
    const key = JSON.stringify([requestId, number, text]);
    if (this.#shown.has(key)) return undefined;
    this.#shown.set(key, true);
    trimOldest(this.#shown, REMEMBERED_MAX);
    // Every line has the prefix, so that none can pass for a message of the command itself.
    const prefix = `[${String(operation ?? "application").replaceAll("\n", " ")}] `;
    const lines = `${msg === "application error" ? "failed: " : ""}${text}`.split("\n");
    return lines.map((each) => prefix + each).join("\n");
  }
}

function entryOf(line: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(line) as object) };
  } catch {
    return {};
  }
}
