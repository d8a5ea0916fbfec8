/**
 * One esbuild call, which bundles a TypeScript file and its imports into one ES module.
 * `@redoubt/application` and zod always come from this installation, wherever the application's folder is.
 */
import { join, sep } from "node:path";
import type { ContractProblem } from "@redoubt/application/internal";
import { platformPackages } from "@redoubt/application/platform-packages";
import type { Result } from "@redoubt/shared";
import { fail, ok } from "@redoubt/shared";
import type { BuildFailure, BuildOptions, BuildResult, Plugin } from "esbuild";
import { build, context, stop } from "esbuild";
import { keepsSteps, keptStep } from "./kept-steps.ts";
import { leanContract } from "./lean-contract.ts";
import {
  ALLOWED_PACKAGES,
  acceptanceImportProblems,
  contractImportsHandlers,
  type ImportGraph,
} from "./trusted-imports.ts";
import { englishZod, mentionsLocales } from "./zod-locales.ts";

export interface BundleEntry {
  readonly folder: string;
  /** Name of the entry file in the folder. */
  readonly entry: string;
  /** The entry's source text, if it is not a file. */
  readonly contents?: string;
  /**
   * `any`: no limits. `contract`: the contract gets only what it uses of execution.ts. `acceptance`: in addition, only
   * the application's own files, @redoubt/application and zod may be imported, and never a handler.
   */
  readonly rules: "any" | "contract" | "acceptance";
  /** Default: an ES module. */
  readonly format?: "esm" | "cjs";
  /** Append a source map without the sources' text, so that errors can name the author's file and line. */
  readonly isMapped?: boolean;
  /** Only the application's own code, for analysis. */
  readonly withoutPackages?: boolean;
}

type Problems = readonly ContractProblem[];

/** The bundle's code, or the problems that prevent bundling, each naming its file. */
export async function bundleEntry(entry: BundleEntry): Promise<Result<string, Problems>> {
  const bundled = await bundleWithGraph(entry);
  return bundled.ok ? ok(bundled.value.code) : bundled;
}

export async function bundleWithGraph(
  entry: BundleEntry,
): Promise<Result<{ readonly code: string; readonly graph: ImportGraph; readonly warning?: string }, Problems>> {
  building++;
  try {
    const whole = await buildWith(entry, [englishZod]);
    const separated = await withoutHandlers(entry, whole.metafile.inputs);
    const plugins = separated ? [separated.plugin] : [];
    const small = separated ? await buildWith(entry, [...plugins, englishZod]) : whole;
    const result = (await mentionsLocales(entry.folder, small.metafile.inputs))
      ? await buildWith(entry, plugins)
      : small;
    const graph = result.metafile.inputs;
    const problems = entry.rules === "acceptance" ? acceptanceImportProblems(graph, entry.entry) : [];
    return problems.length > 0
      ? fail(problems)
      : ok({ code: result.outputFiles[0]?.text ?? "", graph, warning: separated?.warning });
  } catch (error) {
    return fail(buildProblems(error, entry.entry));
  } finally {
    building--;
    if (building === 0 && !keepsSteps()) await stop();
  }
}

async function withoutHandlers({ folder, rules }: BundleEntry, graph: ImportGraph) {
  if (rules === "any" || !contractImportsHandlers(graph)) return undefined;
  // Few applications need it.
  const { separateContract } = await import("./handler-imports/separate-contract.ts");
  const separated = await separateContract(folder);
  // The import then stays, and is refused.
  return rules === "acceptance" && separated.hasHandlers ? undefined : separated;
}

async function buildWith(
  entry: BundleEntry,
  plugins: readonly Plugin[],
): Promise<BuildResult<{ metafile: true; write: false }>> {
  const options: BuildOptions & { metafile: true; write: false } = {
    ...(entry.contents === undefined
      ? { entryPoints: [join(entry.folder, entry.entry)] }
      : {
          stdin: {
            contents: entry.contents,
            resolveDir: entry.folder,
            sourcefile: entry.entry,
            loader: "ts" as const,
          },
        }),
    absWorkingDir: entry.folder,
    bundle: true,
    write: false,
    metafile: true,
    format: entry.format ?? "esm",
    target: "node26",
    platform: entry.rules !== "acceptance" ? "node" : "neutral",
    conditions: ["source", "import"],
    sourcemap: entry.isMapped ? "inline" : false,
    sourcesContent: false,
    legalComments: "none",
    logLevel: "silent",
    plugins: [
      ...(entry.rules !== "acceptance" ? [] : [foreignImports(entry.folder)]),
      entry.withoutPackages ? externalPackages : platformPackages,
      ...plugins,
      ...(entry.rules === "contract" ? [] : [leanContract(entry.folder)]),
    ],
    // Packages in the CommonJS form call `require` for Node's modules; an ES module has none.
    banner: entry.rules !== "acceptance" ? { js: REQUIRE_BANNER } : {},
  };
  // Any other plugin may hold what the sources were when it was made.
  if (!keepsSteps() || plugins.some((plugin) => plugin !== englishZod)) return build(options);
  // A context parses only the files that have changed.
  return (await keptStep(JSON.stringify([entry, plugins.length]), "", () => context(options))).rebuild();
}

/** esbuild runs a helper process. It is stopped after the last build, so no cluster process has a stray child. */
let building = 0;

const REQUIRE_BANNER =
  'import { createRequire as createRequireOfNode } from "node:module"; const require = createRequireOfNode(import.meta.url);';

/**
 * Marks imports that an acceptance test may not use as external, so that the import rule rejects them whether or not
 * the package is installed.
 */
const foreignImports = (folder: string): Plugin => ({
  name: "foreign-imports",
  setup({ onResolve }) {
    const own = `${folder}${sep}`;
    onResolve({ filter: /^[^./]/ }, ({ path, importer }) => {
      const isOwn = importer.startsWith(own) && !importer.startsWith(join(own, "node_modules"));
      return !isOwn || ALLOWED_PACKAGES.test(path) ? undefined : { path, external: true };
    });
  },
});

const externalPackages: Plugin = {
  name: "external-packages",
  setup: ({ onResolve }) => onResolve({ filter: ALLOWED_PACKAGES }, ({ path }) => ({ path, external: true })),
};

function buildProblems(error: unknown, file: string): ContractProblem[] {
  const errors = (error as Partial<BuildFailure>).errors;
  if (!errors?.length) throw error;
  return errors.map(({ text, location }) => ({
    where: location ? `${location.file}:${location.line}` : file,
    field: "",
    message: text,
  }));
}
