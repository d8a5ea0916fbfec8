/**
 * Maps positions in a bundle (`execution.mjs:35:9`) to positions in the author's sources (`execution.ts:12:5`), using
 * the bundle's inline source map. The map is parsed at the first error, to keep worker startup fast.
 */
import { readFileSync } from "node:fs";
import { SourceMap } from "node:module";

const PLACE = /(?:file:\/\/)?\/[^\s()]*\/((?:execution|acceptance)\.mjs):(\d+):(\d+)/g;
const MAP_COMMENT = "//# sourceMappingURL=data:application/json;base64,";
const OF_REDOUBT = /packages\/(application|shared)\/(src|dist)\//;
const FRAMES_MAX = 5;

export class SourcePlaces {
  readonly #directory: string;
  readonly #maps = new Map<string, SourceMap | undefined>();

  /** @param directory of the bundle */
  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Replaces every bundle position in the text. */
  translate(text: string): string {
    return text.replace(PLACE, (_, file: string, line: string, column: string) => {
      const entry = this.#mapOf(file)?.findEntry(Number(line) - 1, Number(column) - 1);
      if (!entry || !("originalSource" in entry)) return `${file}:${line}:${column}`;
      return `${entry.originalSource}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
    });
  }

  /** The first frames of an error's stack that are in the application's own code, each on a new line. */
  framesOf({ stack = "" }: Error): string {
    return String(stack)
      .split("\n")
      .filter((line) => /^\s+at /.test(line) && line.search(PLACE) >= 0)
      .map((line) => `\n  ${this.translate(line.trim())}`)
      .filter((line) => !OF_REDOUBT.test(line))
      .slice(0, FRAMES_MAX)
      .join("");
  }

  #mapOf(file: string): SourceMap | undefined {
    if (!this.#maps.has(file)) this.#maps.set(file, readMap(`${this.#directory}/${file}`));
    return this.#maps.get(file);
  }
}

function readMap(path: string): SourceMap | undefined {
  try {
    const code = readFileSync(path, "latin1");
    const at = code.lastIndexOf(MAP_COMMENT);
    if (at < 0) return undefined;
    return new SourceMap(JSON.parse(Buffer.from(code.slice(at + MAP_COMMENT.length), "base64").toString()));
  } catch {
    // A bundle position is better than no error message.
    return undefined;
  }
}
