/**
 * What trusted code may import, checked on the import graph of a bundle. Paths in the graph are relative to the
 * application's folder, with symbolic links resolved. Pure.
 */
import type { ContractProblem } from "@redoubt/application/internal";
import type { Metafile } from "esbuild";

export type ImportGraph = Metafile["inputs"];

export const ALLOWED_PACKAGES = /^(@?redoubt\/application|zod(\/.*)?)$/;

export const isInFolder = (path: string): boolean => !/(^|\/)(\.\.|node_modules)\//.test(path);
/** Some file systems ignore case. */
export const isHandlers = (path: string): boolean => path.toLowerCase() === "execution.ts";

interface Import {
  readonly file: string;
  readonly specifier: string;
  readonly path: string;
  /** A file of the application. */
  readonly isLocal: boolean;
}

/** The imports of `entry` and of its helper files, without those of the allowed packages. */
function importsFrom(graph: ImportGraph, entry: string): Import[] {
  const found: Import[] = [];
  const files = new Set([entry]);
  for (const file of files)
    for (const { original, path } of graph[file]?.imports ?? []) {
      const specifier = original ?? path;
      if (ALLOWED_PACKAGES.test(specifier)) continue;
      // A computed name bundles every file that could match.
      const isLocal = specifier.startsWith(".") && !specifier.includes("*") && isInFolder(path);
      found.push({ file, specifier, path, isLocal });
      if (isLocal && !isHandlers(path)) files.add(path);
    }
  return found;
}

/** The files of the application that `entry` imports, directly or not. */
export const helperFilesOf = (graph: ImportGraph, entry: string): string[] =>
  importsFrom(graph, entry).flatMap(({ isLocal, path }) => (isLocal && path in graph ? path : []));

const problemOf = ({ file, specifier }: Import, entry: string, rule: string): ContractProblem => ({
  where: file,
  field: "import",
  message: `imports "${specifier}"; ${file === entry ? "" : `${entry} imports this file, and `}${rule}`,
});

export const contractImportsHandlers = (graph: ImportGraph): boolean =>
  importsFrom(graph, "contract.ts").some(({ path }) => isHandlers(path));

const handlerImportProblems = (graph: ImportGraph, entry: string): ContractProblem[] =>
  importsFrom(graph, entry)
    .filter(({ path }) => isHandlers(path))
    .map((each) => problemOf(each, entry, "trusted code cannot import the handlers: move what they share to a file"));

const ONLY_LOCAL = "trusted code may import only redoubt/application, zod and files in the application's folder";

export const acceptanceImportProblems = (graph: ImportGraph, entry: string): ContractProblem[] => [
  ...handlerImportProblems(graph, entry),
  ...importsFrom(graph, entry)
    .filter(({ isLocal }) => !isLocal)
    .map((each) => problemOf(each, entry, ONLY_LOCAL)),
];
