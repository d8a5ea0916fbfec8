/** The root command. It accepts the common options before the command's name, as in `redoubt --data DIR status`. */
import { Command, type ParseOptionsResult } from "commander";
import { REMOTE_FLAGS } from "../remote/options.ts";

const WITH_VALUE = ["--data", ...REMOTE_FLAGS];

const childOf = (parent: Command, name: string | undefined): Command | undefined =>
  parent.commands.find((each) => each.name() === name);

export class RootCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    return super.parseOptions(normalised(this, args));
  }
}

/** Moves the options behind the command's words, where the command that declares them parses them. */
function normalised(root: Command, args: readonly string[]): string[] {
  const rest = [...args];
  const words: string[] = [];
  const options: string[] = [];
  let command: Command | undefined = root;
  while (command !== undefined && command.commands.length > 0) {
    const [next] = rest;
    if (WITH_VALUE.includes(next ?? "") && rest.length > 1) options.push(...rest.splice(0, 2));
    else if (next === "--json" || WITH_VALUE.some((flag) => next?.startsWith(`${flag}=`)))
      options.push(...rest.splice(0, 1));
    else if (next === "--" && /^\w/.test(rest[1] ?? "")) rest.splice(0, 2, rest[1] as string, next);
    else if (next === undefined || next.startsWith("-")) break;
    else if (next === "help" && childOf(command, rest[1])) {
      rest.shift();
      options.push("--help");
    } else {
      words.push(...rest.splice(0, 1));
      command = childOf(command, next);
    }
  }
  // Without a command they mean nothing, and the help or the version is shown.
  return words.length === 0 ? rest : [...words, ...options, ...rest];
}
