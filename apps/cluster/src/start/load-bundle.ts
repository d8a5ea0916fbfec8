/**
 * Loads a server's program from a single file with the V8 code cache made at build time. Reading and compiling five
 * hundred files would take more than half of a server's startup. If the cache does not match (another Node.js version),
 * the program is compiled as usual.
 *
 * Stack traces show source positions, as with `--enable-source-maps`, which does not apply to programs loaded this way.
 * The source map is read when the first trace is needed.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire, type SourceMapPayload } from "node:module";
import { dirname, resolve } from "node:path";
import { Script } from "node:vm";
import { SourcePositions } from "./source-positions.ts";

/** The name includes the architecture and version, so that a build can move to another CPU or Node.js. */
const cacheOf = (file: string): string => `${file}.${process.arch}-${process.version}.cache`;

/** The function that the build wraps around a program. */
type Wrapper = (
  exports: object,
  require: NodeJS.Require,
  module: { exports: unknown },
  filename: string,
  dirname: string,
) => void;

interface Compiled {
  readonly exports: unknown;
  readonly script: Script;
  /** True if the build's code cache was used. */
  readonly isFromCache: boolean;
}

/**
 * Runs the program in `file`, once per call.
 * @param file written by `bundle-servers.mjs`: a function expression without `import()`
 */
export function loadBundle(file: string): Compiled {
  const cachedData = existsSync(cacheOf(file)) ? readFileSync(cacheOf(file)) : undefined;
  const script = new Script(readFileSync(file, "utf8"), {
    filename: file,
    ...(cachedData && { cachedData }),
  });
  const module: { exports: unknown } = { exports: {} };
  const run = script.runInThisContext() as Wrapper;
  run(module.exports as object, createRequire(file), module, file, dirname(file));
  const isFromCache = cachedData !== undefined && script.cachedDataRejected === false;
  return { exports: module.exports, script, isFromCache };
}

/** Saves the program's current V8 code cache next to it. */
export function keepCode(file: string): void {
  writeFileSync(cacheOf(file), loadBundle(file).script.createCachedData());
}

/** Makes stack traces show source positions for code in `file`. */
export function mapStacks(file: string): void {
  let map: SourcePositions | undefined;
  const positionIn = (frame: NodeJS.CallSite): string => {
    const text = String(frame);
    const [line, column] = [frame.getLineNumber(), frame.getColumnNumber()];
    if (frame.getFileName() !== file || line === null || column === null) return text;
    map ??= new SourcePositions(JSON.parse(readFileSync(`${file}.map`, "utf8")) as SourceMapPayload);
    const found = map.find(line - 1, column - 1);
    if (!found) return text;
    const source = resolve(dirname(file), found.source);
    return text.replace(`${file}:${line}:${column}`, `${source}:${found.line + 1}:${found.column + 1}`);
  };
  Error.prepareStackTrace = (error, frames) => {
    try {
      return [describe(error), ...frames.map(positionIn)].join("\n    at ");
    } catch {
      // A broken source map must not hide the original error.
      return [describe(error), ...frames.map(String)].join("\n    at ");
    }
  };
}

function describe(error: unknown): string {
  try {
    return Error.prototype.toString.call(error);
  } catch {
    return "an error that cannot be printed";
  }
}
