/**
 * A data folder and a block of ports for one throwaway cluster. At the end, the `redoubt` command, which knows the
 * cluster's processes, stops any that still run, and the folder is removed.
 */
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { runToEnd } from "./child.mjs";
import { freePortBlock } from "./ports.mjs";
import { projectRoot } from "./workspaces.mjs";

/** @typedef {{ data: string, portBase: number }} Scratch */

/** The program behind the `redoubt` command. */
export const redoubtProgram = join(projectRoot, "apps/cli/bin/redoubt.mjs");

/**
 * @param {string} purpose a word for the folder's name
 * @returns {Promise<Scratch>}
 */
export async function openScratch(purpose) {
  const data = mkdtempSync(join(tmpdir(), `redoubt-${purpose}-`));
  // Postgres refuses to run as root and then runs as another user, who must be able to enter.
  chmodSync(data, 0o755);
  return { data, portBase: await freePortBlock() };
}

/**
 * @param {Scratch} scratch
 * @returns {string[]} the flags by which every cluster program takes its place
 */
export function scratchFlags(scratch) {
  return ["--data", scratch.data, "--port-base", String(scratch.portBase)];
}

/**
 * @param {Scratch} scratch
 * @returns {Record<string, string>} the same for programs that take no flags of ours
 */
export function scratchEnvironment(scratch) {
  return { REDOUBT_DATA: scratch.data, REDOUBT_PORT_BASE: String(scratch.portBase) };
}

/**
 * The folders in which a cluster has run. Tests keep further clusters in subfolders, and benchmarks in
 * `PART/SYSTEM/cluster`. Links are not followed, because they could lead to somebody else's cluster.
 * @param {string} folder
 * @param {number} [depth] levels of subfolders to search
 * @returns {string[]}
 */
export function dataFoldersIn(folder, depth = 4) {
  const below = depth > 0 ? subfoldersOf(folder).flatMap((each) => dataFoldersIn(each, depth - 1)) : [];
  return existsSync(join(folder, "run")) ? [folder, ...below] : below;
}

/** Folders named `run` below these belong to a package or a single server. */
const NOT_SEARCHED = new Set(["node_modules", "nodes"]);

/** @param {string} folder @returns {string[]} */
function subfoldersOf(folder) {
  try {
    return readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !NOT_SEARCHED.has(entry.name))
      .map(({ name }) => join(folder, name));
  } catch {
    // A running server may have removed the folder, or it may belong to the database's user.
    return [];
  }
}

/**
 * @param {Scratch} scratch
 * @param {{ keepFolder?: boolean }} [options] `keepFolder`: leave the logs for somebody to read
 */
export async function closeScratch(scratch, options = {}) {
  for (const data of dataFoldersIn(scratch.data)) {
    if (existsSync(redoubtProgram))
      await runToEnd(process.execPath, [redoubtProgram, "down", "--data", data], { cwd: projectRoot, show: false });
  }
  if (options.keepFolder) return;
  removeData(scratch.data);
}

/**
 * The fallback location of a database whose user cannot enter the data folder
 * (apps/cluster/src/adapters/postgres/data-folder.ts).
 */
const SUBSTITUTE = /^\/var\/(tmp|lib\/redoubt)\/redoubt-postgres-[0-9a-f]{16}-[0-9a-f]{16}$/;
const removal = { recursive: true, force: true, maxRetries: 5, retryDelay: 200 };

/**
 * Removes a folder in which clusters kept their data, and the databases that had to be kept elsewhere: some 65 MB each, which
 * nothing would ever find again.
 * @param {string} data
 */
export function removeData(data) {
  if (!existsSync(data)) return;
  for (const path of readdirSync(data, { recursive: true, encoding: "utf8" })) {
    if (basename(path) !== "location" || basename(dirname(dirname(path))) !== "postgres") continue;
    const kept = readFileSync(join(data, path), "utf8").trim();
    if (SUBSTITUTE.test(kept)) rmSync(kept, removal);
  }
  rmSync(data, removal);
}
