/**
 * The second step of this package's build: bundles the command into `dist/command`. Loading its three hundred modules one by
 * one takes longer than most commands do. An installed package has a bundle of its own (tooling/package/programs.mjs).
 */
import { rmSync } from "node:fs";
import { join, relative } from "node:path";
import { ownPlaces } from "@redoubt/cluster/own-places";
import { build } from "esbuild";

const outdir = join(import.meta.dirname, "dist", "command");

rmSync(outdir, { recursive: true, force: true });
await build({
  entryPoints: [join(import.meta.dirname, "dist", "main.js")],
  outdir,
  bundle: true,
  splitting: true,
  format: "esm",
  platform: "node",
  target: "node26",
  logLevel: "warning",
  // An application that a command loads must share these modules with it.
  external: ["@redoubt/application"],
  banner: {
    js: 'import { createRequire as requireAt } from "node:module"; const bundleUrl = import.meta.url, require = requireAt(bundleUrl);',
  },
  // The plugin replaces import.meta.url everywhere but in the banner.
  plugins: [ownPlaces((path) => `new URL(${JSON.stringify(relative(outdir, path))}, bundleUrl).href`)],
});
