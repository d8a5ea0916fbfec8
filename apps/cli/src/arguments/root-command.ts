/** The root command. It accepts the common options before the command's name too, as in `redoubt --data DIR status`. */
import { Command, type ParseOptionsResult } from "commander";
import { REMOTE_FLAGS } from "../remote/options.ts";

const WITH_VALUE = ["--data", ...REMOTE_FLAGS];

export class RootCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    return super.parseOptions(withCommonOptionsLast(this, args));
  }
}

/** Moves the options behind the command's words, where the command that declares them parses them. */
function withCommonOptionsLast(root: Command, args: readonly string[]): string[] {
  const rest = [...args];
  const words: string[] = [];
  const options: string[] = [];
  let command: Command | undefined = root;
  while (command !== undefined && command.commands.length > 0) {
    const [next] = rest;
    if (WITH_VALUE.includes(next ?? "") && rest.length > 1) options.push(...rest.splice(0, 2));
    else if (next === "--json" || WITH_VALUE.some((flag) => next?.startsWith(`${flag}=`)))
      options.push(...rest.splice(0, 1));
    else if (next === undefined || next.startsWith("-")) break;
    else {
      words.push(...rest.splice(0, 1));
      command = command.commands.find((each: Command) => each.name() === next || each.aliases().includes(next));
    }
  }
  // Without a command they mean nothing, and the help or the version is shown.
  return words.length === 0 ? rest : [...words, ...options, ...rest];
}
