/**
 * The project's own lint rules: `node tooling/lint/lint.mjs [--update] [--json]`. General rules are left to Biome.
 * `--update` records in the ratchet that long files have shrunk.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { projectRoot } from "../setup/workspaces.mjs";
import { openProject } from "./project.mjs";
import { rule as boundaries } from "./rules/boundaries.mjs";
import { rule as citations } from "./rules/citations.mjs";
import { rule as cycles } from "./rules/cycles.mjs";
import { rule as dependencies } from "./rules/dependencies.mjs";
import { rule as documents } from "./rules/documents.mjs";
import { rule as drills } from "./rules/drills.mjs";
import { rule as environment } from "./rules/environment.mjs";
import { rule as folders } from "./rules/folders.mjs";
import { rule as forms } from "./rules/forms.mjs";
import { rule as layers } from "./rules/layers.mjs";
import { rule as length, linesMax, longFiles, ratchetPath } from "./rules/length.mjs";
import { rule as modules } from "./rules/modules.mjs";
import { rule as purity } from "./rules/purity.mjs";
import { rule as spreads } from "./rules/spreads.mjs";
import { rule as tests } from "./rules/tests.mjs";
import { rule as wiring } from "./rules/wiring.mjs";
import { rule as words } from "./rules/words.mjs";

/** @typedef {import("./project.mjs").Problem} Problem */

export const rules = [
  boundaries,
  citations,
  cycles,
  dependencies,
  documents,
  drills,
  environment,
  folders,
  forms,
  layers,
  length,
  modules,
  purity,
  spreads,
  tests,
  wiring,
  words,
];

/**
 * @param {string} root of a checkout, or of a fixture that looks like one
 * @returns {Problem[]}
 */
export function lint(root) {
  const project = openProject(root);
  return rules.flatMap((rule) => rule.check(project).map((found) => ({ rule: rule.name, ...found })));
}

/**
 * Lowers the ratchet to today's lengths. A file that has grown keeps its old allowance, so it still fails.
 * @param {string} root
 */
function updateRatchet(root) {
  const path = join(root, ratchetPath);
  /** @type {Record<string, number>} */
  const known = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
  const long = longFiles(openProject(root));
  const kept = Object.entries(known)
    .filter(([file]) => long.has(file))
    .map(([file, lines]) => [file, Math.min(lines, long.get(file) ?? linesMax)]);
  writeFileSync(path, `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`);
}

/** @param {string[]} args */
function main(args) {
  const unknown = args.find((arg) => arg !== "--update" && arg !== "--json");
  if (unknown !== undefined) {
    process.stderr.write(`lint: unknown flag ${unknown}; expected --update or --json\n`);
    process.exitCode = 2;
    return;
  }
  if (args.includes("--update")) updateRatchet(projectRoot);
  const problems = lint(projectRoot);
  for (const { rule, file, line, message } of problems) process.stderr.write(`${file}:${line} ${rule}: ${message}\n`);
  if (args.includes("--json")) process.stdout.write(`${JSON.stringify({ problems })}\n`);
  process.exitCode = problems.length === 0 ? 0 : 1;
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) main(process.argv.slice(2));
