/** Reads the first section of docs/start/tutorial.md as commands and file edits. */
import { readFileSync } from "node:fs";

const title = "\n## Create, run and attack a service\n";
const blocks = /```(?<language>\w+)\n(?<code>.*?)```/gs;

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
