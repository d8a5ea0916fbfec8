/** The test harness's cluster for programs in plain JavaScript. Node.js 20 cannot load TypeScript by itself. */
import { tsImport } from "tsx/esm/api";

/** @typedef {import("../../e2e/harness/local-cluster.ts").LocalCluster} LocalCluster */

/** @type {Promise<typeof import("../../e2e/harness/local-cluster.ts")> | undefined} */
let loaded;

/** @param {import("../../e2e/harness/local-cluster.ts").LocalOptions} options */
export async function localCluster(options) {
  loaded ??= tsImport("../../e2e/harness/local-cluster.ts", import.meta.url);
  return new (await loaded).LocalCluster(options);
}
