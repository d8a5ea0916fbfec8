/** Imports in apps/cluster/src point down the list of layers, so no two folders import each other. Types count too. */
import { posix } from "node:path";
import { clusterLayers } from "../boundary-table.mjs";

const source = "apps/cluster/src/";

/** @param {string} path */
const layerOf = (path) => path.slice(source.length).split("/")[0] ?? "";

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "layers",
  check(project) {
    const files = project.files.filter(
      ({ path, isTest }) => path.startsWith(source) && !isTest && !path.includes("/testing/"),
    );
    return files.flatMap(({ path, imports }) => {
      const own = layerOf(path);
      const rank = clusterLayers.indexOf(own);
      // Files directly in src/ that are not listed are entry points, and may import any layer.
      if (rank === -1 && !own.endsWith(".ts")) {
        return [{ file: path, line: 1, message: `add ${own} to clusterLayers in tooling/lint/boundary-table.mjs` }];
      }
      return imports.flatMap(({ from, line }) => {
        const target = posix.join(posix.dirname(path), from);
        if (!from.startsWith(".") || !target.startsWith(source)) return [];
        if (clusterLayers.indexOf(layerOf(target)) >= rank) return [];
        return [{ file: path, line, message: `${own} may not import ${layerOf(target)}, which is a higher layer` }];
      });
    });
  },
};
