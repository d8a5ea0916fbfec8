/** docs/reference/cli.md: the command tree of `redoubt` and the help of the npm scripts. */
import { helpOf } from "../../setup/script-flags.mjs";
import { scripts } from "../../setup/scripts.mjs";
import { capitalised, code, codeBlock, GENERATED_NOTE, page, plain, table } from "./markdown.mjs";
import { evaluate } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Source} Source */
/** @typedef {import("commander").Command} Command */
/** @typedef {import("commander").Option} Option */
/** @typedef {import("commander").Argument} Argument */

/** Described once at the top of the page, for the commands that have both. */
const COMMON = ["--data", "--json"];
/** Also described there, for the commands that work remotely. */
const REMOTE = ["--url", "--token-file", "--ca-file"];

/** @param {Command} command @returns {string} */
const nameOf = (command) => (command.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name());

/** @param {Command} command @returns {Command[]} */
const childrenOf = (command) =>
  command
    .createHelp()
    .visibleCommands(command)
    .filter((child) => child.name() !== "help");

/** @param {Command} command @returns {Command[]} */
const descendantsOf = (command) => childrenOf(command).flatMap((child) => [child, ...descendantsOf(child)]);

/** @param {Argument} argument */
function placeholderOf(argument) {
  const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
  return argument.required ? `<${name}>` : `[${name}]`;
}

/** @param {Option | Argument} parameter */
function meaningOf({ description, argChoices, defaultValue, defaultValueDescription }) {
  const isShown = typeof defaultValue === "number" || (typeof defaultValue === "string" && defaultValue !== "");
  const fallback = defaultValueDescription ?? (isShown ? String(defaultValue) : undefined);
  return [
    description && `${capitalised(plain(description))}.`,
    argChoices && `One of ${argChoices.map(code).join(", ")}.`,
    fallback && `Default: ${code(fallback)}.`,
  ]
    .filter(Boolean)
    .join(" ");
}

/** @param {Command} command @returns {string} what `addHelpText` prints after the usual help */
function extraHelpOf(command) {
  let text = "";
  /** @param {string} more */
  const write = (more) => {
    text += more;
  };
  /** @type {NodeJS.EventEmitter} */ (/** @type {unknown} */ (command)).emit("afterHelp", { command, write });
  return text;
}

/** @param {Command} command @returns {string[]} */
function sectionOf(command) {
  const heading = `${command.parent?.parent ? "###" : "##"} ${nameOf(command)}`;
  const about = `${capitalised(plain(command.description()))}.`;
  const { options, registeredArguments } = command;
  if (command.commands.length > 0 && options.length === 0) return [heading, about];
  const hasCommon = COMMON.every((flag) => options.some(({ long }) => long === flag));
  const visible = options.filter(({ hidden }) => !hidden);
  const isRemote = REMOTE.every((flag) => visible.some(({ long }) => long === flag));
  const shared = [...(hasCommon ? COMMON : []), ...(isRemote ? REMOTE : [])];
  const own = visible.filter(({ long = "" }) => !shared.includes(long));
  const usage = [
    nameOf(command),
    ...registeredArguments.map(placeholderOf),
    ...own.filter(({ mandatory }) => mandatory).map(({ flags }) => flags),
    ...(own.some(({ mandatory }) => !mandatory) ? ["[options]"] : []),
    ...(hasCommon ? [`[--data <dir>${isRemote ? " | --url <url>" : ""}] [--json]`] : []),
  ];
  const rows = [
    ...registeredArguments.map((argument) => [code(placeholderOf(argument)), meaningOf(argument)]),
    ...own.map((option) => [code(option.flags), meaningOf(option)]),
  ].filter(([name, meaning]) => meaning !== "" || name?.startsWith("`-"));
  const extra = extraHelpOf(command);
  return [
    heading,
    about,
    codeBlock(usage.join(" ")),
    rows.length > 0 ? table(["Argument or flag", "Meaning"], rows) : "",
    extra && codeBlock(extra),
  ];
}

/** @param {Source[]} files @param {string} name @returns {string[]} */
function scriptSectionOf(files, name) {
  const heading = `### npm run ${name}`;
  const script = scripts[name];
  if (script?.about) return [heading, codeBlock(helpOf(name, { ...script, about: script.about }))];
  const [program, ...words] = script?.program ?? [];
  if (program === "apps/cli/bin/redoubt.mjs")
    return [heading, `Runs [\`redoubt ${words.join(" ")}\`](#redoubt-${words.join("-")}) with the same flags.`];
  const declaration = new RegExp(`^(?:export )?const (\\w+) = \`npm run ${name} `, "m");
  for (const file of files) {
    const constant = declaration.exec(file.text)?.[1];
    if (constant !== undefined) return [heading, codeBlock(evaluate(files, file, constant))];
  }
  throw new Error(`npm run ${name} has no help: add \`about\` in tooling/setup/scripts.mjs`);
}

const INTRODUCTION = `In a clone, or in a folder where the package is installed, run the command as \`npx redoubt\`. Every command has \`--help\`, and \`redoubt --version\` prints the version.

${table(
  ["Common flag", "Meaning"],
  [
    ["`--data <dir>`", "The cluster's data folder. Default: `REDOUBT_DATA`, or `.redoubt` if that is not set."],
    [
      "`--url <url>`",
      "The address of a [remote cluster](../operate/remote.md); several with commas. Default: `REDOUBT_API_URL`.",
    ],
    ["`--token-file <file>`", "Wherever `--url` is accepted: a file that contains an API token."],
    ["`--ca-file <file>`", "With `--url`: the certificate of the authority to trust."],
    ["`--json`", "Print the result as one line of JSON on standard output. Progress and errors go to standard error."],
  ],
)}

A command takes these flags if its usage line shows them. The exit code is 0 for success, 1 if the command was refused or failed, and 2 for invalid usage. A request ID may be shortened to a unique prefix of at least 6 digits. [Configuration](configuration.md) lists the settings and environment variables.

A command is a noun and a verb, usually \`list\`, \`show\`, \`add\` or \`remove\`. It waits for its result, unless it offers \`--no-wait\` and you give that. \`up\` and \`join\` stay in the foreground unless you give \`--detach\`. Durations look like \`90s\`, \`6h\`, \`1h30m\` or \`7d\`, and ranges of time take \`--since\` and \`--until\`.`;

/** @param {Command} program @param {Source[]} files */
export function cliPage(program, files) {
  const manifest = JSON.parse(files.find(({ path }) => path === "package.json")?.text ?? "{}");
  // npm runs `prepare` by itself, when the package is installed from git.
  const scriptNames = Object.keys(manifest.scripts).filter((name) => name !== "prepare");
  const overview = program.commands.map((command, index, all) => [
    command.helpGroup() === all[index - 1]?.helpGroup() ? "" : command.helpGroup().replace(":", ""),
    `[${code(command.name())}](#redoubt-${command.name()})`,
    capitalised(plain(command.description().split(/[;.] /)[0] ?? "")),
  ]);
  return page([
    "# Command line reference",
    GENERATED_NOTE,
    INTRODUCTION,
    table(["Group", "Command", "Purpose"], overview),
    "The [npm scripts](#npm-scripts) of a clone are at the end of this page.",
    ...descendantsOf(program).flatMap(sectionOf),
    "## npm scripts",
    "These exist only in a clone. Each one first installs and builds whatever it needs. Pass flags after `--`.",
    ...scriptNames.flatMap((name) => scriptSectionOf(files, name)),
  ]);
}
