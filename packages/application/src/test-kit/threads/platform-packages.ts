/**
 * The packages that an application shares with the infrastructure come from this installation when it is bundled, wherever the
 * application's folder is. Ours have two names: `redoubt/…` where the package is installed, `@redoubt/…` in this repository.
 */
import { fileURLToPath } from "node:url";
import type { Plugin, ResolveResult } from "esbuild";

const SHARED = /^(@?redoubt\/(application|client)|zod)(\/.*)?$/;
const RESOLVING = Symbol("resolving");

const spellings = (path: string): readonly string[] => {
  const own = /^@?(redoubt\/.*)$/.exec(path)?.[1];
  return own === undefined ? [path] : [`@${own}`, own];
};

/** Plugin of esbuild. */
export const platformPackages: Plugin = {
  name: "platform-packages",
  setup({ onResolve, resolve }) {
    const resolveDir = fileURLToPath(new URL(".", import.meta.url));
    onResolve({ filter: SHARED }, async ({ path, kind, pluginData }) => {
      if (pluginData === RESOLVING) return undefined;
      let found: ResolveResult | undefined;
      for (const spelling of spellings(path)) {
        found = await resolve(spelling, { kind, resolveDir, pluginData: RESOLVING });
        if (found.errors.length === 0) break;
      }
      return found;
    });
  },
};
