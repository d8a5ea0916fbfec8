/**
 * Looks up positions in a source map without decoding all of it into objects, as Node's `SourceMap` does. That blocks a
 * server for seconds on a busy machine, and libraries read the stack even of an ordinary refusal.
 */
import type { SourceMapPayload } from "node:module";

const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const DIGITS = Int8Array.from({ length: 128 }, (_, code) => BASE64.indexOf(String.fromCharCode(code)));
const SEMICOLON = ";".charCodeAt(0);
const CONTINUES = 32;
/** Mappings are relative to the previous one, so decoding can resume only from a saved state. */
const LINES_PER_MARK = 64;

/** Lines and columns count from zero. */
export interface SourcePosition {
  readonly source: string;
  readonly line: number;
  readonly column: number;
}

/** An offset in the mappings, and the source position of the last mapping before it. */
type Mark = readonly [offset: number, source: number, line: number, column: number, hasSource: boolean];

export class SourcePositions {
  readonly #sources: SourceMapPayload["sources"];
  readonly #mappings: string;
  readonly #marks: Mark[] = [[0, 0, 0, 0, false]];

  constructor({ sources, mappings }: Pick<SourceMapPayload, "sources" | "mappings">) {
    this.#sources = sources;
    this.#mappings = mappings;
  }

  /** The last mapping at or before this position in the generated code. */
  find(generatedLine: number, generatedColumn: number): SourcePosition | undefined {
    const [marks, index] = [this.#marks, Math.floor(generatedLine / LINES_PER_MARK)];
    while (marks.length <= index) marks.push(this.#advance(marks.at(-1) as Mark, LINES_PER_MARK, -1));
    const found = this.#advance(marks[index] as Mark, generatedLine % LINES_PER_MARK, generatedColumn);
    const [, sourceIndex, line, column, hasSource] = found;
    const source = this.#sources[sourceIndex];
    return source && hasSource ? { source, line, column } : undefined;
  }

  /** From the start of a line, passes this many lines and then the mappings up to `lastColumn`. */
  #advance(from: Mark, lines: number, lastColumn: number): Mark {
    const mappings = this.#mappings;
    const fields = Int32Array.of(0, from[1], from[2], from[3], 0);
    let [offset, hasSource, linesLeft, field, value, shift] = [from[0], from[4], lines, 0, 0, 0];
    for (let at = offset; at < mappings.length; at++) {
      const code = mappings.charCodeAt(at);
      if (code === SEMICOLON) {
        if (linesLeft-- === 0) break;
        fields[0] = 0;
      }
      const digit = DIGITS[code] as number;
      if (digit < 0) {
        field = 0;
        offset = at + 1;
        continue;
      }
      value |= (digit % CONTINUES) << shift;
      shift += 5;
      if (digit >= CONTINUES) continue;
      fields[field] = (fields[field] as number) + signed(value);
      if (linesLeft === 0 && (fields[0] as number) > lastColumn) break;
      hasSource = field++ > 0;
      offset = at + 1;
      value = 0;
      shift = 0;
    }
    return [offset, fields[1], fields[2], fields[3], hasSource] as Mark;
  }
}

const signed = (value: number): number => (value & 1 ? -(value >>> 1) : value >>> 1);
