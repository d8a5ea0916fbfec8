/** An earlier release, built from this repository's history unless E2E_RELEASE_FOLDER names a built checkout. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";

const run = promisify(execFile);
const BUILD_LIMIT_MS = 900_000;

/**
 * @param folder where to build it
 * @returns the folder of the built release
 */
export async function builtRelease(commit: string, folder: string): Promise<string> {
  if (process.env.E2E_RELEASE_FOLDER) return process.env.E2E_RELEASE_FOLDER;
  await run("git", ["clone", "--quiet", "--shared", projectRoot, folder]);
  await run("git", ["checkout", "--quiet", commit], { cwd: folder });
  await run("npm", ["run", "setup"], { cwd: folder, timeout: BUILD_LIMIT_MS, maxBuffer: 64_000_000 });
  return folder;
}
