/** Reads the examples of the manual: the first section of docs/start/tutorial.md as commands and file edits, and single code blocks. */
import { readFileSync } from "node:fs";

const title = "\n## Create, run and attack a service\n";
const blocks = /```(?<language>\w+)\n(?<code>.*?)```/gs;

/**
 * @param section its title
 * @param index which of the section's TypeScript blocks
 */
export function codeBelow(path: string, section: string, index: number = 0): string {
  const part = readFileSync(path, "utf8").split(`\n## ${section}\n`)[1] ?? "";
  const code = (part.split("\n## ")[0] ?? "").split("```ts\n")[index + 1]?.split("```")[0];
  if (code === undefined) throw new Error(`${path} shows no TypeScript below ${section}`);
  return code;
}

/** file: "" for a command */
export type Step = { file: string; text: string };

/** @returns each command by itself */
export function readSteps(path: string): Step[] {
  const page = readFileSync(path, "utf8");
  const begin = page.indexOf(title);
  if (begin < 0) throw new Error(`${path} has no part called${title}`);
  const part = page.slice(begin, page.indexOf("\n## ", begin + title.length));
  return [...part.matchAll(blocks)].flatMap(({ groups }) => {
    const code = groups?.code ?? "";
    if (groups?.language === "sh") {
      const commands = code.trim().split("\n");
      return commands.map((text) => ({ file: "", text }));
    }
    const [first = "", ...lines] = code.split("\n");
    return [{ file: first.replace("// ", ""), text: lines.join("\n") }];
  });
}
