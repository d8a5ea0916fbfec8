/** Reads an application's source files, and builds their mutants. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import type { InstrumentedFile } from "../instrumentation/instrument.ts";
import type { Mutant } from "../instrumentation/mutants.ts";
import type { Entry, Threads } from "../threads/threads.ts";

/** The entry file and what it imports from its folder at run time, except the contract. */
export async function sourcesOf(folder: string, entry: Entry): Promise<Record<string, string>> {
  const sources: Record<string, string> = {};
  const read = async (file: string): Promise<void> => {
    if (file in sources || file === "contract.ts" || file.startsWith("..")) return;
    const text = await readFile(join(folder, file), "utf8");
    sources[file] = text;
    for (const [, path = ""] of text.matchAll(
      /^\s*(?:import|export)\s+(?!type\b)[^;]*?from\s+["'](\.[^"']+\.ts)["']/gm,
    ))
      await read(relative(folder, join(folder, dirname(file), path)));
  };
  if (existsSync(join(folder, entry))) await read(entry);
  return sources;
}

const WORDS_MAX = 200;

/** Identifiers in the sources, for requests to try where any key is allowed. */
export function wordsOf(sources: Readonly<Record<string, string>>): string[] {
  const words = Object.values(sources).flatMap(
    (text) => text.replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, "").match(/\b[a-z][A-Za-z0-9]{2,30}\b/g) ?? [],
  );
  return [...new Set(words)].slice(0, WORDS_MAX);
}

/** A larger build takes longer to load for each of its mutants. */
const BUILT_TOGETHER_MAX = 32;

/** Builds the mutants of one function, each with its position in the code. Those that do not compile are left out. */
export async function* built(
  threads: Threads,
  entry: Entry,
  file: InstrumentedFile,
  mutants: readonly Mutant[],
): AsyncGenerator<[mutant: Mutant, code: string, position: number]> {
  const [first, ...others] = mutants;
  if (!first) return;
  const fits = mutants.length <= (file.unitOf(first) ? BUILT_TOGETHER_MAX : 1);
  const code = fits ? await threads.build(entry, { [first.file]: file.mutated([first, ...others]) }) : undefined;
  if (code !== undefined) for (const [position, mutant] of mutants.entries()) yield [mutant, code, position];
  else if (others.length > 0) {
    const middle = Math.ceil(mutants.length / 2);
    yield* built(threads, entry, file, mutants.slice(0, middle));
    yield* built(threads, entry, file, mutants.slice(middle));
  }
}

/** The code of the entry file with a probe in every function. */
export async function probedCode(
  threads: Threads,
  entry: Entry,
  files: readonly { readonly file: string; readonly instrumented: InstrumentedFile }[],
): Promise<string> {
  const code = await threads.build(
    entry,
    Object.fromEntries(files.map((each) => [each.file, each.instrumented.probed()])),
  );
  if (code === undefined) throw new Error(`${entry} cannot be prepared for mutants; turn them off to attack it`);
  return code;
}
