/** A step of the build: bundles each worker into one file, so that it starts quickly and needs to read no other folder. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { englishZod } from "../../applications/zod-locales.ts";
import { withCacheReader, withLoader } from "./worker-loader.ts";
import { ACCEPTANCE_WORKER, EXECUTION_WATCH, EXECUTION_WORKER, WORKERS_FOLDER } from "./worker-programs.ts";

/** Importing one of Node's modules reads all its exports, which loads its lazy parts, such as Web Crypto. */
const directBuiltins: Plugin = {
  name: "direct-builtins",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path }) => ({ path, namespace: "builtin" }));
    onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
  },
};

async function codeOf(entry: string, format: BuildOptions["format"]): Promise<string> {
  const isSource = import.meta.url.endsWith(".ts");
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL(`../${entry}.${isSource ? "ts" : "js"}`, import.meta.url))],
    bundle: true,
    write: false,
    format,
    target: "node26",
    platform: "node",
    conditions: isSource ? ["source"] : [],
    minifyWhitespace: true,
    lineLimit: 200,
    legalComments: "none",
    plugins: [directBuiltins, englishZod],
  });
  return outputFiles[0]?.text ?? "";
}

export default async function bundleWorkers(): Promise<void> {
  const programs = {
    [EXECUTION_WORKER]: withLoader(await codeOf("execution-worker-entry", "esm")),
    [EXECUTION_WATCH]: withCacheReader(await codeOf("watch/watch-entry", "cjs")),
    [ACCEPTANCE_WORKER]: await codeOf("acceptance-worker-entry", "esm"),
  };
  for (const [name, code] of Object.entries(programs))
    replaceFile(join(WORKERS_FOLDER, name), code, { folderMode: 0o777, flush: false, isShared: true });
}
