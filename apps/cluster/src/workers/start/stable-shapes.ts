/**
 * The V8 of Node.js 20 gives every result of `{ ...a, b }` a hidden class of its own. That takes several times as long as the
 * copy, fills the old generation, and defeats the inline caches of all code that reads the object. It does so only if the
 * literal begins with the object to copy, so bundles get an empty spread in front.
 */
import { readFile } from "node:fs/promises";
import { parse } from "acorn";
import { simple } from "acorn-walk";
import type { Plugin } from "esbuild";

/** The same module, with the same line numbers. */
export function withStableShapes(code: string): string {
  if (!/\{\s*\.\.\./.test(code)) return code;
  const places: number[] = [];
  simple(parse(code, { ecmaVersion: "latest", sourceType: "module" }), {
    ObjectExpression({ properties: [first, second] }) {
      if (first?.type === "SpreadElement" && second) places.push(first.start);
    },
  });
  places.sort((left, right) => left - right);
  return [0, ...places].map((from, at) => code.slice(from, places[at])).join("...0, ");
}

/** Most files are part of several bundles. */
const converted = new Map<string, Promise<string>>();

/** For Redoubt's own compiled files. */
export const stableShapes: Plugin = {
  name: "stable-shapes",
  setup({ onLoad }) {
    onLoad({ filter: /\.js$/ }, async ({ path }) => {
      if (path.includes("/node_modules/")) return undefined;
      const contents = converted.get(path) ?? readFile(path, "utf8").then(withStableShapes);
      converted.set(path, contents);
      return { contents: await contents };
    });
  },
};
