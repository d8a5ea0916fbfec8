/** Finds the texts without which a regular expression cannot match. */
import { RE2JS } from "re2js";

/** The library's tree of required literals. `prefilters.test.ts` fails if its form changes. */
interface Prefilter {
  readonly type: number;
  readonly str: string;
  readonly subs: readonly Prefilter[];
}

const [LITERAL, ALL, ANY] = [1, 2, 3];
const IGNORE_CASE = "(?i)";
const ASCII = /^\p{ASCII}+$/u;

/** Every match of the valid pattern contains one of them, in some case. Undefined if there is no such list. */
export function requiredLiterals(pattern: string): string[] | undefined {
  // The library finds no literals in a pattern that ignores case.
  const exact = pattern.startsWith(IGNORE_CASE) ? pattern.slice(IGNORE_CASE.length) : pattern;
  const prefilter = RE2JS.compile(exact).re2().prefilter as Prefilter | null;
  return prefilter ? literalsOf(prefilter) : undefined;
}

function literalsOf({ type, str, subs }: Prefilter): string[] | undefined {
  if (type === LITERAL) return ASCII.test(str) ? [str] : undefined;
  const parts = subs.map(literalsOf);
  if (type === ANY) return parts.every((part) => part !== undefined) ? parts.flat() : undefined;
  if (type !== ALL) return undefined;
  const shortest = (literals: readonly string[]): number => Math.min(...literals.map(({ length }) => length));
  return parts.filter((part) => part !== undefined).sort((one, other) => shortest(other) - shortest(one))[0];
}
