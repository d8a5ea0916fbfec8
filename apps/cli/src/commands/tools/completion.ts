/**
 * `redoubt completion`: prints a shell completion script. It is generated from the command tree, so a new command needs
 * no change here.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Argument, type Command, type Option } from "commander";
import { INSTALLATION_ROOT } from "../../installation-root.ts";
import { print } from "../../output.ts";

const SHELLS = ["bash", "zsh", "fish"] as const;
type Shell = (typeof SHELLS)[number];

const scripts = join(INSTALLATION_ROOT, "apps", "cli", "completion");

/** A completion candidate: a literal word, or a kind of value that the shell completes itself. */
interface Candidate {
  readonly word: string;
  readonly description: string;
}

/** Names of values that shells know how to complete. */
const KINDS: Readonly<Record<string, string>> = {
  folder: "<folder>",
  dir: "<folder>",
  file: "<file>",
  server: "<server>",
};

export function registerCompletion(program: Command): void {
  program
    .command("completion")
    .addArgument(new Argument("<shell>", "shell to generate the script for").choices(SHELLS))
    .description("print a shell completion script")
    .addHelpText(
      "after",
      `
bash  redoubt completion bash > ~/.redoubt-completion; echo '. ~/.redoubt-completion' >> ~/.bashrc
zsh   redoubt completion zsh > ~/.redoubt-completion; echo '. ~/.redoubt-completion' >> ~/.zshrc
fish  redoubt completion fish > ~/.config/fish/conf.d/redoubt.fish

If redoubt is installed only in a service's folder, the script makes "redoubt" run "npx redoubt".`,
    )
    .action((shell: Shell) => print(completionScript(program, shell)));
}

export function completionScript(program: Command, shell: Shell): string {
  const file = join(scripts, shell === "fish" ? "fish.fish" : `${shell}.sh`);
  const places = [...placesOf(program, program.name())];
  return `${readFileSync(file, "utf8")}\n${shell === "fish" ? fishWords(places) : posixWords(places)}`;
}

type Place = readonly [name: string, candidates: readonly Candidate[]];

/** Every completion position of a command and its subcommands; completion/bash.sh explains the names. */
function* placesOf(command: Command, path: string): Generator<Place> {
  const help = command.createHelp();
  const commands = help.visibleCommands(command);
  const options = help.visibleOptions(command);
  yield [path, commands.map((child) => ({ word: child.name(), description: firstClause(child.description()) }))];
  yield [
    `${path} -`,
    options.map((option) => ({ word: nameOf(option), description: firstClause(option.description) })),
  ];
  for (const option of options) {
    const value = /[<[]([a-z]+)/i.exec(option.flags)?.[1];
    if (value !== undefined) yield [`${path} ${nameOf(option)}`, values(value, option.argChoices)];
  }
  for (const [index, argument] of command.registeredArguments.entries())
    yield [`${path} #${index + 1}`, values(argument.name(), argument.argChoices)];
  for (const child of commands) yield* placesOf(child, `${path} ${child.name()}`);
}

const nameOf = (option: Option): string => option.long ?? option.short ?? "";

function values(name: string, choices: readonly string[] | undefined): Candidate[] {
  const kind = KINDS[name];
  if (kind !== undefined) return [{ word: kind, description: "" }];
  return (choices ?? []).map((word) => ({ word, description: "" }));
}

/** Shells show only one line per description. */
const firstClause = (description: string): string => description.split(/[;:(]/)[0]?.trim() ?? "";

const posixWords = (places: readonly Place[]): string => {
  const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
  const cases = places.map(([name, candidates]) => `    ${quoted(name)}) ${printed(candidates, quoted) || ":"} ;;`);
  return `_redoubt_words() {\n  case "$1" in\n${cases.join("\n")}\n    *) return 1 ;;\n  esac\n}`;
};

const fishWords = (places: readonly Place[]): string => {
  const quoted = (text: string): string => `'${text.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
  const cases = places.map(
    ([name, candidates]) => `        case ${quoted(name)}\n            ${printed(candidates, quoted) || "true"}`,
  );
  return `function _redoubt_words\n    switch $argv[1]\n${cases.join("\n")}\n        case '*'\n            return 1\n    end\nend`;
};

function printed(candidates: readonly Candidate[], quoted: (text: string) => string): string {
  if (candidates.length === 0) return "";
  return `printf '%s\\t%s\\n' ${candidates.map(({ word, description }) => `${quoted(word)} ${quoted(description)}`).join(" ")}`;
}
