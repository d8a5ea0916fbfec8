/** `redoubt new`: creates a starter service with a contract, changes, policies and unit tests. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { decodeTextFile, shellWord } from "@redoubt/shared";
import type { Command } from "commander";
import { CommandFailure } from "../../failure.ts";
import { INSTALLATION_ROOT } from "../../installation-root.ts";
import { note, print, printJson } from "../../output.ts";

const starter = join(INSTALLATION_ROOT, "apps", "cli", "starter");

/** The name format that a contract accepts. */
const NAME = /^[a-z][a-z0-9-]{0,63}$/;

interface Manifest {
  readonly type?: string;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

export function registerNew(program: Command): void {
  program
    .command("new")
    .argument("<folder>", "folder to create, or . for the current one; its name becomes the service's name")
    .description("create a small starter service with tests")
    .option("--json", "print the result as one line of JSON", false)
    .action((folder: string, { json }: { readonly json: boolean }) => {
      const files = makeService(folder);
      if (json) return printJson({ folder: resolve(folder), files });
      const enter = resolve(folder) === resolve() ? "" : `\n  cd ${shellWord(folder)}`;
      print(`created in ${folder}: ${files.join(", ")}
${enter}
  npm install
  npm test             run the tests without a cluster
  npm run dev          run the service and redeploy it whenever a file changes
  npm start            run the service in production mode`);
    });
}

/** What `npm install` of this package leaves in an empty folder. */
const LEFT_BY_INSTALLATION = /^(node_modules|package(-lock)?\.json|\.git|.*\.tgz)$/;

/** Returns the names of the files it has written. */
export function makeService(folder: string): string[] {
  const target = resolve(folder);
  const name = basename(target);
  if (!NAME.test(name))
    throw new CommandFailure(
      `invalid folder name ${name}: use lowercase letters, digits and dashes, such as my-service`,
      2,
    );
  const foreign = existsSync(target) ? readdirSync(target).find((file) => !LEFT_BY_INSTALLATION.test(file)) : undefined;
  if (foreign !== undefined)
    throw new CommandFailure(`${folder} is not empty (it contains ${foreign}); choose a new folder`);
  mkdirSync(target, { recursive: true });
  const files: Record<string, string> = { ".gitignore": "node_modules/\n.redoubt*/\n" };
  for (const file of readdirSync(starter)) {
    const text = readFileSync(join(starter, file), "utf8");
    if (file === "manifest.json") files["package.json"] = manifest(text, name, target);
    else files[file] = source(text, name);
  }
  for (const [file, text] of Object.entries(files)) writeFileSync(join(target, file), text);
  return Object.keys(files);
}

/** In this repository the starter is a part of a package and imports its neighbours by their names here. */
const source = (text: string, name: string): string =>
  text
    .replaceAll("@redoubt/application/test", "redoubt/test")
    .replaceAll("@redoubt/", "redoubt/")
    .replaceAll("starter", name);

/** Keeps what the folder's existing manifest has, and reports the entries that the starter must replace. */
function manifest(text: string, name: string, target: string): string {
  const made = JSON.parse(text) as Manifest;
  const file = join(target, "package.json");
  const kept = existsSync(file) ? (JSON.parse(decodeTextFile(readFileSync(file))) as Manifest) : {};
  const dependencies = { ...kept.dependencies, ...made.dependencies, redoubt: installedFrom(target) };
  const devDependencies = { ...kept.devDependencies, ...made.devDependencies };
  // The test script of `npm init` only fails.
  const own = Object.entries(kept.scripts ?? {}).filter(
    ([key, line]) => key !== "test" || !/(^|&& )exit 1$/.test(line),
  );
  const scripts = { ...made.scripts, ...Object.fromEntries(own) };
  for (const [key, line] of Object.entries(made.scripts ?? {}))
    if (scripts[key] !== line) note(`package.json keeps its script ${key}; the starter's is: ${line}`);
  const needed: Record<string, string> = { type: "module", ...dependencies, ...devDependencies };
  for (const [key, value] of Object.entries({ type: kept.type, ...kept.dependencies, ...kept.devDependencies }))
    if (value !== undefined && value !== needed[key])
      note(`package.json: ${key} was ${value}, and is now ${needed[key]}`);
  return `${JSON.stringify({ ...made, name, ...kept, type: "module", scripts, dependencies, devDependencies }, null, 2)}\n`;
}

/**
 * The source of this installation, from the enclosing folder's npm dependency, so that the service uses the same one.
 */
function installedFrom(target: string): string {
  const home = existsSync(join(INSTALLATION_ROOT, "package.json")) ? INSTALLATION_ROOT : dirname(INSTALLATION_ROOT);
  const holder = dirname(dirname(home));
  const file = join(holder, "package.json");
  if (basename(dirname(home)) !== "node_modules" || !existsSync(file)) return `file:${relative(target, home)}`;
  const { dependencies, devDependencies } = JSON.parse(decodeTextFile(readFileSync(file))) as Manifest;
  const version = dependencies?.redoubt ?? devDependencies?.redoubt ?? `file:${home}`;
  const path = /^file:(?!\/)(.*)$/.exec(version)?.[1];
  return path === undefined ? version : `file:${relative(target, resolve(holder, path))}`;
}
