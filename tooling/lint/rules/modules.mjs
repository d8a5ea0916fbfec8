/**
 * The traffic regulator's folders are modules: other modules import only their `index.ts`, and the imports between modules
 * (type imports included) form no cycle. A file next to the folders counts as a module of its own. Tests are exempt.
 */
import { posix } from "node:path";

/** @typedef {import("../project.mjs").Project} Project */
/** @typedef {{ file: string, line: number, from: string, source: string, target: string, path: string }} Edge */

/** Each folder directly inside one of these is a module. */
const components = ["packages/protocol/src/traffic-regulator/"];

/**
 * @param {Project} project
 * @param {string} component
 * @returns {Edge[]} imports from one module into another; `path` is the imported file, relative to the component
 */
function edgesOf(project, component) {
  return project.files
    .filter((file) => file.path.startsWith(component) && !file.isTest)
    .flatMap((file) =>
      file.imports.flatMap(({ from, line }) => {
        const found = posix.join(posix.dirname(file.path), from);
        if (!from.startsWith(".") || !found.startsWith(component)) return [];
        const [source = ""] = file.path.slice(component.length).split("/");
        const path = found.slice(component.length);
        const [target = ""] = path.split("/");
        return source === target ? [] : [{ file: file.path, line, from, source, target, path }];
      }),
    );
}

/**
 * @param {Edge[]} edges
 * @param {string} from
 * @param {string} to
 * @returns {string[] | undefined} the shortest chain of imports, both ends included
 */
function shortestChain(edges, from, to) {
  const chains = [[from]];
  const seen = new Set([from]);
  for (const chain of chains) {
    const last = chain.at(-1);
    if (last === to) return chain;
    for (const { source, target } of edges) {
      if (source !== last || seen.has(target)) continue;
      seen.add(target);
      chains.push([...chain, target]);
    }
  }
  return undefined;
}

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "modules",
  check(project) {
    return components.flatMap((component) => {
      const edges = edgesOf(project, component);
      return edges.flatMap(({ file, line, from, source, target, path }) => {
        if (path !== target && path !== `${target}/index.ts`)
          return [{ file, line, message: `${from} is internal to another module: import ${target}/index.ts` }];
        const back = shortestChain(edges, target, source);
        return back ? [{ file, line, message: `import cycle between modules: ${[source, ...back].join(" → ")}` }] : [];
      });
    });
  },
};
