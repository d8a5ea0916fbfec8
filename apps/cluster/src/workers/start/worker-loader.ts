/**
 * The two ways into a worker's code. Node.js takes no V8 code cache for a module, so that code is a script.
 * `execution-worker.mjs` holds it and can run it. Once it is compiled, `execution-watch.cjs` runs it instead, because Node.js
 * needs much longer to start with a module.
 */

/** Argument of `execution-worker.mjs`: write the script and its code cache to standard output, and run nothing. */
export const MAKE_CACHE = "--make-cache";
/** Argument of `execution-watch.cjs`: run what descriptor 4 gives. It names the worker, so that `ps` shows what this is. */
export const READ_CACHE = "--compiled=execution-worker.mjs";
export const CACHE_DESCRIPTOR = 4;

const OPTIONS = 'filename: "execution-worker"';

/** @param code a module without imports and exports */
export const withLoader = (code: string): string => `
const source = ${JSON.stringify(`(async function (importModule) { "use strict"; ${code}\n})`)};
const { Script } = process.getBuiltinModule("node:vm");
if (process.argv.includes("${MAKE_CACHE}")) {
  const { setFlagsFromString } = process.getBuiltinModule("node:v8");
  setFlagsFromString("--no-lazy");
  const script = new Script(source, { ${OPTIONS} });
  setFlagsFromString("--lazy");
  const parts = [Buffer.alloc(4), Buffer.from(source), script.createCachedData()];
  parts[0].writeUInt32LE(4 + parts[1].length);
  process.getBuiltinModule("node:fs").writeFileSync(1, Buffer.concat(parts));
} else await new Script(source, { ${OPTIONS} }).runInThisContext()((url) => import(url));
`;

/** A module is loaded faster with `require`, unless it has a top-level `await`. */
export const withCacheReader = (watch: string): string => `${watch}
if (process.argv.includes("${READ_CACHE}") && process.getBuiltinModule("node:worker_threads").isMainThread)
  setImmediate(() => {
    const { closeSync, readFileSync } = process.getBuiltinModule("node:fs");
    const { Script } = process.getBuiltinModule("node:vm");
    const bytes = readFileSync(${CACHE_DESCRIPTOR});
    closeSync(${CACHE_DESCRIPTOR});
    const end = bytes.readUInt32LE();
    const script = new Script(bytes.toString("utf8", 4, end), { ${OPTIONS}, cachedData: bytes.subarray(end) });
    process[Symbol.for("redoubt.isFromCache")] = script.cachedDataRejected === false;
    script.runInThisContext()((url) => {
      try {
        return require(process.getBuiltinModule("node:url").fileURLToPath(url));
      } catch (error) {
        if (error?.code !== "ERR_REQUIRE_ASYNC_MODULE" && error?.code !== "ERR_REQUIRE_ESM") throw error;
        return import(url);
      }
    });
  });
`;
