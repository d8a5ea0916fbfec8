/**
 * Splits a JSON array, or a series of indented objects as `jq '.[]'` writes it, into the texts of its rows. It does not parse
 * them, so that their numbers stay as they were written and a bad row does not stop the others.
 */
import { CommandFailure } from "../../../failure.ts";
import { ROW_CHARACTERS_MAX } from "./source.ts";

/** Whether a file that begins like this has rows that are not one to a line. */
export const needsSplitting = (beginning: string): boolean => /^\s*(\[|\{[ \t]*[\r\n])/.test(beginning);

/** A string, which may lack its end, a line break with its indentation, a bracket or comma, or anything between those. */
const TOKENS = /"[^"\\\r\n]*(?:\\.?[^"\\\r\n]*)*"?|(?:\r\n?|\n)[ \t]*|[{}[\],]|[^"{}[\],\r\n]+/g;

function tooLong(line: number): CommandFailure {
  return new CommandFailure(`the row in line ${line} has more than ${ROW_CHARACTERS_MAX} characters`, 2);
}

/** Each text is one line. */
export async function* elementsOf(chunks: AsyncIterable<string>): AsyncGenerator<{ line: number; text: string }, void> {
  let [line, firstLine, depth, text, rest, isInArray] = [1, 1, 0, "", "", false];
  function* take(tokens: readonly string[]): Generator<{ line: number; text: string }, void> {
    for (const token of tokens) {
      const isBreak = /^[\r\n]/.test(token);
      if (isBreak) line++;
      if (text === "" && token.trim() === "") continue;
      if (text === "") firstLine = line;
      const isSeparator = depth === 0 && (isInArray ? [",", "]"] : ["["]).includes(token);
      if (isSeparator) isInArray = token !== "]";
      else text += isBreak ? " " : token;
      if (text.length > ROW_CHARACTERS_MAX) throw tooLong(firstLine);
      if (!isSeparator && (token === "{" || token === "[")) depth++;
      const isEnd = isSeparator || (depth > 0 && (token === "}" || token === "]") && --depth === 0);
      if (isEnd && text !== "") yield { line: firstLine, text: text.trim() };
      if (isEnd) text = "";
    }
  }
  for await (const chunk of chunks) {
    const tokens = (rest + chunk).match(TOKENS) ?? [];
    // The next chunk may continue the last token.
    rest = tokens.pop() ?? "";
    yield* take(tokens);
    if (rest.length > ROW_CHARACTERS_MAX) throw tooLong(line);
  }
  yield* take([rest]);
  if (isInArray || text !== "")
    throw new CommandFailure(`the file ends before the ${text === "" ? "array" : `row in line ${firstLine}`} does`, 2);
}
