/**
 * Parses an npm script's flags before anything is built or started, so that `--help` and invalid flags return
 * immediately. A script whose program has its own help declares nothing here, and the program is asked instead.
 */
import { parseArgs } from "node:util";

/** @typedef {import("./scripts.mjs").Script} Script */

/** Flags of every script that gets a scratch folder and ports. */
const placeFlags = {
  data: "<folder>  the cluster's data folder (default: a temporary one)",
  "port-base": "<n>  first port of a block of 100 (default: a free block)",
};

/**
 * @param {string} name of the npm script
 * @param {Script & { about: NonNullable<Script["about"]> }} script
 * @returns {string}
 */
export function helpOf(name, { about, takesScratch }) {
  const flags = {
    ...about.flags,
    ...(takesScratch ? placeFlags : {}),
    json: "end with one line of JSON",
    help: "show this help",
  };
  const lines = Object.entries(flags).map(([flag, text]) => {
    const [, value = "", meaning = ""] = /^(<[^>]+>)?\s*(.*)$/.exec(text) ?? [];
    return `  ${`--${flag} ${value}`.padEnd(20)} ${meaning}`;
  });
  const words = about.words === undefined ? "" : ` [${about.words}]`;
  return `npm run ${name} --${words} [flags]\n\n${about.does}\n\n${lines.join("\n")}\n`;
}

/**
 * @param {string} name
 * @param {Script} script
 * @param {string[]} args
 * @returns {{ help: string } | { wrong: string } | undefined} undefined: the program can have them
 */
export function readScriptFlags(name, script, args) {
  const { about } = script;
  if (about === undefined) return undefined;
  const help = helpOf(name, { ...script, about });
  const described = { ...about.flags, ...(script.takesScratch ? placeFlags : {}) };
  /** @type {NonNullable<import("node:util").ParseArgsConfig["options"]>} */
  const options = { json: { type: "boolean" }, help: { type: "boolean", short: "h" } };
  for (const [flag, text] of Object.entries(described))
    options[flag] = { type: text.startsWith("<") ? "string" : "boolean" };
  try {
    const { values } = parseArgs({ args, options, allowPositionals: about.words !== undefined });
    return values.help ? { help } : undefined;
  } catch (error) {
    if (about.passesOn) return args.includes("--help") || args.includes("-h") ? { help } : undefined;
    const { message } = /** @type {Error} */ (error);
    // Drop the rest of Node's message, which is irrelevant advice about positional arguments.
    return { wrong: (message.split(". To specify")[0] ?? "").replace(/\.$/, "") };
  }
}
