/**
 * An earlier release, built from this repository's history unless E2E_RELEASE_FOLDER names a built checkout. That path may
 * contain `{commit}`.
 */
import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { installFromCondaForge } from "../support/conda-forge.ts";

const run = promisify(execFile);
const BUILD_LIMIT_MS = 900_000;
/** Kept, because several parts use each release. */
const RELEASES = `/var/tmp/redoubt-releases-${userInfo().uid}`;

/** Returns the folder of the built release. Its own set-up skips what is done already. */
export async function builtRelease(commit: string): Promise<string> {
  if (process.env.E2E_RELEASE_FOLDER) return process.env.E2E_RELEASE_FOLDER.replace("{commit}", commit);
  mkdirSync(RELEASES, { recursive: true, mode: 0o755 });
  assert.equal(lstatSync(RELEASES).uid, userInfo().uid, `${RELEASES} belongs to another user`);
  const folder = join(RELEASES, commit);
  if (!existsSync(folder)) await run("git", ["clone", "--quiet", "--no-hardlinks", projectRoot, folder]);
  await run("git", ["checkout", "--quiet", "--force", commit], { cwd: folder });
  writeFileSync(join(folder, ".git/info/exclude"), ".node\n");
  const major = readFileSync(join(folder, ".nvmrc"), "utf8").trim();
  const node = await installFromCondaForge(join(folder, ".node"), `nodejs=${major}`);
  const env = { ...process.env, PATH: `${node}/bin:${process.env.PATH}` };
  await run("npm", ["run", "setup"], { cwd: folder, env, timeout: BUILD_LIMIT_MS, maxBuffer: 64_000_000 });
  return folder;
}
