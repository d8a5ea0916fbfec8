/**
 * Preserves each source file's `import.meta.url` and `import.meta.dirname` in a bundle, so that paths derived from them
 * stay correct.
 */
import { readFile } from "node:fs/promises";

/**
 * @param {(path: string) => string} urlOf an expression that gives the URL of the file at `path` when the bundle runs
 * @returns {import("esbuild").Plugin}
 */
export const ownPlaces = (urlOf) => ({
  name: "own-places",
  setup({ initialOptions, onLoad }) {
    initialOptions.define = {
      ...initialOptions.define,
      "import.meta.url": "ownUrl",
      "import.meta.dirname": "ownFolder",
    };
    onLoad({ filter: /\.m?js$/ }, async ({ path }) => {
      const text = await readFile(path, "utf8");
      if (!text.includes("import.meta.")) return undefined;
      const ownFolder = 'require("node:url").fileURLToPath(new URL(".", ownUrl))';
      return { contents: `const ownUrl = ${urlOf(path)}, ownFolder = ${ownFolder}; ${text}`, loader: "js" };
    });
  },
});
