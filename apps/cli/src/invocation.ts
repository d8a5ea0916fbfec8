/** Finds out what the user must type to reach this installation and this cluster again. */
import { existsSync, realpathSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { type Invocation, shellWord } from "@redoubt/shared";
import type { Command } from "commander";
import { readShell } from "./env.ts";

/** Flags, by the variables that stand for them. A variable can precede a command whose end is not known. */
const VARIABLES = {
  REDOUBT_DATA: "data",
  REDOUBT_API_URL: "url",
  REDOUBT_API_TOKEN_FILE: "tokenFile",
  REDOUBT_CA_FILE: "caFile",
};

let invocation: Invocation = { program: "redoubt", variables: "", names: [] };

/** Of the command that is running. */
export const currentInvocation = (): Invocation => invocation;

export function noteInvocation(root: Command, command: Command): void {
  const given = Object.entries(VARIABLES).filter(
    // The token of `join` is not an API token.
    ([, flag]) => command.getOptionValueSource(flag) === "cli" && (flag === "data" || command.name() !== "join"),
  );
  const shell = readShell();
  // An npm script runs in the package's folder, which may not be the user's.
  const word = (flag: string, value: string) =>
    shellWord(flag === "url" || shell.folder === process.cwd() ? value : resolve(value));
  invocation = {
    program: programFor(process.argv[1] ?? "", shell),
    variables: given.map(([variable, flag]) => `${variable}=${word(flag, command.getOptionValue(flag))} `).join(""),
    names: root.commands.map((each) => each.name()),
  };
}

/** The link that `npx redoubt` would run in this folder. */
function nearestLink(folder: string): string | undefined {
  const link = join(folder, "node_modules", ".bin", "redoubt");
  if (existsSync(link)) return link;
  return dirname(folder) === folder ? undefined : nearestLink(dirname(folder));
}

export function programFor(script: string, { path, folder }: ReturnType<typeof readShell>): string {
  const isThis = (file: string | undefined): file is string =>
    file !== undefined && realpathSync(file) === realpathSync(script);
  // npm and npx add these folders only for as long as they run.
  const lasting = path.split(delimiter).filter((each) => !each.endsWith(join("node_modules", ".bin")));
  if (isThis(lasting.map((each) => join(each, "redoubt")).find(existsSync))) return "redoubt";
  if (isThis(nearestLink(folder))) return "npx redoubt";
  const link = nearestLink(dirname(script));
  return isThis(link) ? shellWord(link) : `node ${shellWord(script)}`;
}
