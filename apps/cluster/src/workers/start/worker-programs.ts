/** The workers of this installation, which run the code of every bundle. Each is one file (bundle-workers.ts). */
import { fileURLToPath } from "node:url";

/** Unit tests need no build, so their set-up bundles the sources into a folder of its own. */
const PLACE = import.meta.url.endsWith(".ts") ? "../../../node_modules/.cache/workers" : "../../servers/workers";

/** It holds nothing else, because sandboxed code may read it. */
export const WORKERS_FOLDER = fileURLToPath(new URL(PLACE, import.meta.url));

export const EXECUTION_WORKER = "execution-worker.mjs";
export const EXECUTION_WATCH = "execution-watch.cjs";
export const ACCEPTANCE_WORKER = "acceptance-worker.mjs";
