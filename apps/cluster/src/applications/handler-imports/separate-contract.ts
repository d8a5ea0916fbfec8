/** For a contract that imports execution.ts: a replacement of contract.ts that contains only what it uses from there. */
import { readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { build, type Plugin } from "esbuild";
import { ALLOWED_PACKAGES, isHandlers, isInFolder } from "../trusted-imports.ts";
import { MARKER, type Slice, slice } from "./slice.ts";

const RESOLVING = Symbol("resolving");

export interface SeparatedContract extends Slice {
  readonly plugin: Plugin;
  readonly warning: string;
}

export async function separateContract(folder: string): Promise<SeparatedContract> {
  const path = join(folder, "contract.ts");
  const marked = `${await readFile(path, "utf8")}
    ;import * as redoubtExecution from "./execution.ts"; ${MARKER}(redoubtExecution.default);`;
  const { outputFiles, metafile } = await build({
    entryPoints: [path],
    absWorkingDir: folder,
    bundle: true,
    write: false,
    metafile: true,
    format: "esm",
    target: "node26",
    platform: "node",
    conditions: ["source", "import"],
    sourcemap: "inline",
    sourcesContent: false,
    legalComments: "none",
    logLevel: "silent",
    plugins: [replacing(path, marked, "ts"), onlyOwnFiles(folder)],
  });
  const trusted = new Set(["contract.ts"]);
  for (const file of trusted)
    for (const each of metafile.inputs[file]?.imports ?? []) if (!isHandlers(each.path)) trusted.add(each.path);
  const sliced = slice(outputFiles[0]?.text ?? "", new Set(Object.keys(metafile.inputs)), trusted);
  return { ...sliced, plugin: replacing(path, sliced.code, "js"), warning: warningOf(sliced) };
}

function warningOf({ taken, hasHandlers }: Slice): string {
  const list = taken.join(", ") || "nothing";
  const effect = hasHandlers
    ? `It uses the handlers themselves, so they are loaded in the sandbox that evaluates it, and can change it (${list})`
    : `The handlers are left out, but what it needs from there is trusted like the contract: ${list}`;
  return `contract.ts imports execution.ts. ${effect}. Move what both need into a helper file.`;
}

const replacing = (file: string, contents: string, loader: "js" | "ts"): Plugin => ({
  name: "replace-contract",
  setup({ onLoad }) {
    onLoad({ filter: /contract\.ts$/ }, ({ path }) => (path === file ? { contents, loader } : undefined));
  },
});

/** All other imports stay imports, to which the rules for trusted code then apply. */
const onlyOwnFiles = (folder: string): Plugin => ({
  name: "only-own-files",
  setup({ onResolve, resolve }) {
    onResolve({ filter: /./ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === RESOLVING) return undefined;
      if (ALLOWED_PACKAGES.test(path)) return { path, external: true };
      const found = await resolve(path, { kind, resolveDir, pluginData: RESOLVING });
      const isFile = found.errors.length === 0 && !found.external;
      if (isFile && isInFolder(relative(folder, found.path))) return undefined;
      // The import moves to contract.ts, from where its name could mean another file.
      return { path: isFile && resolveDir !== folder ? `./${relative(folder, found.path)}` : path, external: true };
    });
  },
});
