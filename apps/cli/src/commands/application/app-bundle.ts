/** Bundles an application folder for `app check`, `app deploy` and `dev`, and formats the problems found. */
import { spawn } from "node:child_process";
import { join, resolve } from "node:path";
import { CommandFailure } from "../../failure.ts";
import { INSTALLATION_ROOT } from "../../installation-root.ts";

export type Problem = { readonly where: string; readonly field: string; readonly message: string };
export type Bundled =
  | { readonly ok: true; readonly hash: string; readonly name: string; readonly version: number }
  | { readonly ok: false; readonly problems: readonly Problem[] };

const BUNDLER = resolve(INSTALLATION_ROOT, "apps", "cluster", "dist", "bundle-command.js");

/**
 * Bundles into a folder, in a process of its own: the developer's contract is evaluated on the way.
 * @param version instead of the contract's own
 */
export function bundle(folder: string, out: string, version?: number): Promise<Bundled> {
  return new Promise((done, failed) => {
    const request = JSON.stringify({ folder: resolve(folder), out, version });
    const child = spawn(process.execPath, [BUNDLER, request], { stdio: ["ignore", "pipe", "inherit"] });
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
      output += chunk;
    });
    child.once("error", failed);
    child.once("close", (code) => {
      if (code === 0) done(JSON.parse(output) as Bundled);
      else failed(new CommandFailure(`${folder} could not be bundled`));
    });
  });
}

/** The bundle, in the data folder of the cluster: the manager loads it by its hash. */
export async function bundled(folder: string, data: string): Promise<{ hash: string; version: number }> {
  const made = await bundle(folder, join(data, "applications"));
  if (!made.ok) throw new CommandFailure(`refused:\n${made.problems.map(lineOf).join("\n")}`);
  return made;
}

export const lineOf = ({ where, field, message }: Problem): string =>
  `${where}${field ? `, ${field}` : ""}: ${message}`;
