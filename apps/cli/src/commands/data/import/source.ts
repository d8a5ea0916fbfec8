/** What the readers of all formats have in common. They stream rows, and write rejected ones so that they read the same. */
import { createReadStream } from "node:fs";
import { CommandFailure } from "../../../failure.ts";
import type { NotationOptions } from "./notation.ts";
import type { Values } from "./target.ts";

/** One row of a file that is imported. @limit Sizes */
export const ROW_CHARACTERS_MAX = 1024 * 1024;
export const ERROR_COLUMN = "$error";
export const OBJECT_COLUMN = "$object";

export interface SourceRow {
  readonly line: number;
  /** Throws a RowProblem. */
  readonly values: () => Values;
  /** Its line in the file of rejected rows. */
  readonly rejected: (reason: string) => string;
}

export interface Source {
  readonly rows: () => AsyncGenerator<SourceRow, void>;
  /** The number of rows, if the file has already been read to its end. */
  readonly count?: number;
  readonly rejectedHeader: string;
  /** What was ignored or changed in the rows read so far. */
  readonly notes: Set<string>;
}

export interface SourceOptions extends NotationOptions {
  readonly format?: "jsonl" | "csv" | "postgres" | undefined;
  readonly encoding?: string | undefined;
  /** The names for a file without a header row, separated by commas. */
  readonly columns?: string | undefined;
}

/** Columns match fields by this form of their names. */
export const plainName = (name: string): string =>
  name
    .normalize()
    .toLowerCase()
    .replace(/[\s_-]/g, "");

/** A byte-order mark wins over `encoding`. */
export async function* textOf(file: string, encoding = "utf-8"): AsyncGenerator<string, void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  try {
    for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
      const marked = { fffe: "utf-16le", feff: "utf-16be", efbb: "utf-8" }[chunk.toString("hex", 0, 2)];
      decoder ??= new TextDecoder(marked ?? encoding, { fatal: true });
      yield decoder.decode(chunk, { stream: true });
    }
    yield decoder?.decode() ?? "";
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_ENCODING_INVALID_ENCODED_DATA") throw error;
    throw new CommandFailure(
      `${file} is not ${decoder?.encoding}; name its encoding, such as --encoding windows-1252`,
      2,
    );
  }
}

/** The lines that are not empty, without their ends. */
export async function* linesOf(file: string, encoding?: string): AsyncGenerator<{ line: number; text: string }, void> {
  let [rest, line] = ["", 0];
  for await (const chunk of textOf(file, encoding)) {
    // A CR at the end of a chunk may be half of a CRLF.
    const lines = (rest + chunk).split(/\r?\n|\r(?!$)/);
    rest = lines.pop() ?? "";
    for (const text of lines) if (++line && text !== "") yield { line, text };
    if (rest.length > ROW_CHARACTERS_MAX)
      throw new CommandFailure(`line ${line + 1} has more than ${ROW_CHARACTERS_MAX} characters`, 2);
  }
  const text = rest.replace(/\r$/, "");
  if (text !== "") yield { line: line + 1, text };
}
