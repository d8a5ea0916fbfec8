/** `npm run bench -- --rows N --maintenance`: the duration of the commands that grow with the data, on an otherwise idle cluster. */
import { join } from "node:path";
import { runToEnd } from "./table.mjs";

const HISTORY_LIMIT_MS = 3_600_000;

/**
 * @param {import("../session.mjs").Session} session
 * @param {import("./table.mjs").Table} table
 * @param {string | undefined} folder for the export and the backup; without one, only joining is timed
 * @returns {Promise<Record<string, number>>} seconds by task
 */
export async function timeMaintenance(session, table, folder) {
  const cluster = session.cluster(table.name);
  const backup = folder && join(folder, `${table.name}.backup`);
  /** @type {Record<string, number>} */
  const seconds = {};
  /** @param {string} task @param {() => Promise<void>} work */
  const time = async (task, work) => {
    session.print(`rows: ${table.name}: ${task}`);
    const startedAt = performance.now();
    await work();
    seconds[task] = (performance.now() - startedAt) / 1_000;
  };
  if (backup) {
    await time("export", () => runToEnd(cluster, "data", "export", join(folder, `${table.name}.jsonl`)));
    await time("backup", () => runToEnd(cluster, "backup", "create", backup));
  }
  for (const group of ["replica", "master"]) {
    const resize = (/** @type {string} */ count) =>
      runToEnd(cluster, "degree", "apply", `state-${group}`, "--count", count);
    await time(`five ${group}s`, () => resize("5"));
    await time(`history of the new ${group}s`, () => cluster.holdsHistory(HISTORY_LIMIT_MS));
    await resize("3");
  }
  if (!backup) return seconds;
  session.print(`rows: ${table.name}: restore`);
  return { ...seconds, "restore and start": await table.restore(backup) };
}
