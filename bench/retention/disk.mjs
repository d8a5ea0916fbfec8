/** The disk space of a running cluster, by what it is used for. */
import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const BLOCK_BYTES = 512;

/** The first match names a file's item. @type {[RegExp, string][]} */
const ITEMS = [
  [/state-replica-\d+\/journal\/store\b/, "replicas' stores"],
  [/state-master-\d+\/journal\/store\b/, "masters' stores"],
  [/state-replica-\d+\/journal\/.*\.(segment|archive|tmp)/, "replicas' journals"],
  [/state-replica-\d+\/journal\//, "replicas' checkpoints, snapshots"],
  [/state-master-\d+\/journal\//, "masters' journals"],
  [/traffic-regulator-\d+\/journal\//, "regulator's journal"],
  [/^\/postgres\/.*\/pg_wal\//, "write-ahead logs"],
  [/^\/postgres\/master-/, "masters' databases"],
  [/^\/postgres\//, "other databases"],
  [/^\/logs\//, "process logs"],
];

/**
 * @param {string} data the data folder, or a part of one
 * @param {string} part the path of that part in a data folder
 * @returns {Record<string, number>} allocated bytes by item
 */
export function diskOf(data, part = "") {
  /** @type {Record<string, number>} */
  const sizes = {};
  /** @param {string} path @param {string} name */
  const add = (path, name) => {
    // Servers delete files meanwhile.
    const found = lstatSync(path, { throwIfNoEntry: false });
    const item = ITEMS.find(([pattern]) => pattern.test(name))?.[1] ?? "other files";
    sizes[item] = (sizes[item] ?? 0) + (found?.blocks ?? 0) * BLOCK_BYTES;
    if (found?.isDirectory()) for (const entry of readdirSync(path)) add(join(path, entry), `${name}/${entry}`);
    // A bundled database may lie outside the data folder.
    else if (/^\/postgres\/[^/]+\/location$/.test(name)) {
      const location = readFileSync(path, "utf8").trim();
      if (!location.startsWith(`${data}/`)) add(location, name.replace(/location$/, "data"));
    }
  };
  add(data, part);
  return sizes;
}
