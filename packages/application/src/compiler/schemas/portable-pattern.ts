/**
 * Converts a regular expression to a JSON Schema `pattern`, which has no flags and which other tools read as Unicode.
 * It is only for documentation and generated clients; servers validate with the original expression from the serialized
 * schema. An expression that cannot be written without flags is omitted, never approximated.
 */
const SYNTAX = /[\^$\\.*+?()[\]{}|/-]/;
const LETTER = /[A-Za-z]/;

/** Undefined when there is no such pattern. */
export function portablePattern({ source, flags }: RegExp): string | undefined {
  if (/[mvy]/.test(flags)) return undefined;
  const pattern = flags.includes("u") && !/[is]/.test(flags) ? source : rewritten(source, flags);
  if (pattern === undefined) return undefined;
  try {
    return new RegExp(pattern, "u") && pattern;
  } catch {
    return undefined;
  }
}

function rewritten(source: string, flags: string): string | undefined {
  const ignoresCase = flags.includes("i");
  // Unicode classes, backreferences, numeric escapes and non-ASCII characters cannot be case-folded here.
  if (ignoresCase && /\\[1-9pPkux]|[^\x20-\x7e]/.test(source)) return undefined;
  let result = "";
  let isInClass = false;
  for (let at = 0; at < source.length; at++) {
    const letter = source[at] ?? "";
    if (letter === "\\") {
      const escaped = source[++at] ?? "";
      // Unicode mode forbids unnecessary escapes.
      const isPlain = !/[A-Za-z0-9]/.test(escaped) && !SYNTAX.test(escaped);
      result += isPlain || (escaped === "-" && !isInClass) ? escaped : `\\${escaped}`;
    } else if (isInClass && ignoresCase && source[at + 1] === "-" && LETTER.test(source[at + 2] ?? "")) {
      const last = source[at + 2] ?? "";
      // Only ranges between letters of the same case are converted; for wider ones the pattern is omitted.
      if (!LETTER.test(letter) || isUpper(letter) !== isUpper(last)) return undefined;
      result += `${letter}-${last}${otherCase(letter)}-${otherCase(last)}`;
      at += 2;
    } else if (ignoresCase && LETTER.test(letter) && !isGroupName(source, at)) {
      const both = `${letter}${otherCase(letter)}`;
      result += isInClass ? both : `[${both}]`;
    } else if (letter === "." && !isInClass && flags.includes("s")) result += "[\\s\\S]";
    else {
      if (letter === "[") isInClass = true;
      if (letter === "]") isInClass = false;
      result += letter;
    }
  }
  return result;
}

const isUpper = (letter: string): boolean => letter === letter.toUpperCase();
const otherCase = (letter: string): string => (isUpper(letter) ? letter.toLowerCase() : letter.toUpperCase());

/** The letters of the name in `(?<name>…)` are not matched text. */
const isGroupName = (source: string, at: number): boolean => /\(\?<[A-Za-z0-9_$]*$/.test(source.slice(0, at));
