/**
 * Imports in apps/cluster/src point down the list of layers, and in the manager from the root to the subjects to the
 * base. No folders with the same parent import each other, directly or through others. Types count too.
 * The manager's sections only sort its subjects, so all subjects count as having the same parent.
 * Imports in packages/application/src point down a list of their own, which names every folder.
 */
import { posix } from "node:path";
import { applicationLayers, clusterLayers, managerBase } from "../boundary-table.mjs";

const source = "apps/cluster/src/";
const manager = `${source}configuration-manager/`;
const application = "packages/application/src/";
const managerLayers = ["root", "subject", "base"];

/** @typedef {{ file: string, line: number, target: string }} Edge */

/** @param {string} path */
const layerOf = (path) => path.slice(source.length).split("/")[0] ?? "";

/** @param {string} path */
function managerRankOf(path) {
  const [first = "", second] = path.slice(manager.length).split("/");
  if (second === undefined) return 0;
  return managerBase.includes(first) ? 2 : 1;
}

/** @param {Edge} edge */
function upwardProblem({ file, target }) {
  const rank = clusterLayers.indexOf(layerOf(file));
  // Files directly in src/ that are not listed are entry points, and may import any layer.
  if (clusterLayers.indexOf(layerOf(target)) < rank)
    return `${layerOf(file)} may not import ${layerOf(target)}, which is a higher layer`;
  if (!file.startsWith(manager) || !target.startsWith(manager)) return undefined;
  const [from, to] = [managerRankOf(file), managerRankOf(target)];
  if (from <= to) return undefined;
  return `the manager's ${managerLayers[from]} layer may not import its ${managerLayers[to]} layer: take an argument`;
}

/**
 * The folders that lead to a file. A section of the manager and a subject in it count as one.
 * @param {string} path
 */
function foldersOf(path) {
  const folders = posix.dirname(path).split("/");
  if (!path.startsWith(manager) || managerRankOf(path) === 2) return folders;
  if (managerRankOf(path) === 0) return path.split("/");
  const at = manager.split("/").length - 1;
  return [...folders.slice(0, at), folders.slice(at, at + 2).join("/"), ...folders.slice(at + 2)];
}

/**
 * The two folders in which the paths part; undefined if either is a file at that point. The files of the manager's
 * root count as folders.
 * @param {Edge} edge
 * @returns {[string, string] | undefined}
 */
function siblingsOf({ file, target }) {
  const [from, to] = [foldersOf(file), foldersOf(target)];
  const depth = from.findIndex((name, index) => name !== to[index]);
  if (depth === -1 || depth >= to.length) return undefined;
  return [from.slice(0, depth + 1).join("/"), to.slice(0, depth + 1).join("/")];
}

/** @param {Edge[]} edges */
function folderCycles(edges) {
  /** @type {Map<string, Map<string, Edge>>} */
  const graph = new Map();
  for (const edge of edges) {
    const [from, to] = siblingsOf(edge) ?? [];
    if (from && to) graph.set(from, (graph.get(from) ?? new Map()).set(to, edge));
  }
  const visited = new Set();
  /** @type {(folder: string, above: string[]) => { file: string, line: number, message: string }[]} */
  const visit = (folder, above) => {
    if (visited.has(folder)) return [];
    visited.add(folder);
    const stack = [...above, folder];
    return [...(graph.get(folder) ?? [])].flatMap(([next, { file, line }]) => {
      if (!stack.includes(next)) return visit(next, stack);
      const cycle = [...stack.slice(stack.indexOf(next)), next].map((each) => posix.basename(each));
      return [{ file, line, message: `folders import each other: ${cycle.join(" → ")}` }];
    });
  };
  return [...graph.keys()].flatMap((folder) => visit(folder, []));
}

/**
 * @param {import("../project.mjs").SourceFile[]} files
 * @param {string} folder
 * @returns {Edge[]} their relative imports that stay in the folder
 */
const edgesOf = (files, folder) =>
  files.flatMap(({ path: file, imports }) =>
    imports
      .filter(({ from }) => from.startsWith("."))
      .map(({ from, line }) => ({ file, line, target: posix.join(posix.dirname(file), from) }))
      .filter(({ target }) => target.startsWith(folder)),
  );

/** @param {import("../project.mjs").Project} project */
function applicationProblems(project) {
  const files = project.files.filter(({ path, isTest }) => path.startsWith(application) && !isTest);
  /** @param {string} path */
  const folderOf = (path) => posix.dirname(path.slice(application.length));
  const unlisted = files.flatMap(({ path }) => {
    const message = `add ${folderOf(path)} to applicationLayers in tooling/lint/boundary-table.mjs`;
    return applicationLayers.includes(folderOf(path)) ? [] : [{ file: path, line: 1, message }];
  });
  const upwards = edgesOf(files, application).flatMap(({ file, line, target }) => {
    const [from, to] = [folderOf(file), folderOf(target)];
    const message = `${from} may not import ${to}, which is a higher layer`;
    return applicationLayers.indexOf(to) < applicationLayers.indexOf(from) ? [{ file, line, message }] : [];
  });
  return [...unlisted, ...upwards];
}

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "layers",
  check(project) {
    const files = project.files.filter(
      ({ path, isTest }) => path.startsWith(source) && !isTest && !path.includes("/testing/"),
    );
    const unlisted = files.flatMap(({ path }) => {
      const own = layerOf(path);
      if (clusterLayers.includes(own) || own.endsWith(".ts")) return [];
      return [{ file: path, line: 1, message: `add ${own} to clusterLayers in tooling/lint/boundary-table.mjs` }];
    });
    const edges = edgesOf(files, source);
    const upwards = edges.flatMap((edge) => {
      const message = upwardProblem(edge);
      return message === undefined ? [] : [{ file: edge.file, line: edge.line, message }];
    });
    const cycles = folderCycles(edges.filter((edge) => !upwardProblem(edge)));
    return [...unlisted, ...upwards, ...cycles, ...applicationProblems(project)];
  },
};
