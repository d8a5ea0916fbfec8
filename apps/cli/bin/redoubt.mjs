#!/usr/bin/env node
/**
 * The `redoubt` executable. It is committed as plain JavaScript, so that it exists before any build: in a fresh clone,
 * `npx redoubt` finds it through the root package.json and sets the clone up first, as every npm script does. An
 * installed package is already built.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`redoubt: Node.js 26 or later is required, but this is ${process.versions.node}\n`);
  process.exit(1);
}
const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const setup = pathOf("../../../tooling/setup/setup.mjs");
const isClone = existsSync(setup);
const main = pathOf(isClone ? "../dist/command/main.js" : "../../../dist/apps/cli/dist/main.js");
if (isClone && (!existsSync(main) || !existsSync(pathOf("../../../node_modules")))) {
  // Keep the setup's output off this command's stdout.
  const { status } = spawnSync(process.execPath, [setup], { stdio: ["ignore", 2, 2] });
  if (status !== 0) process.exit(1);
}
await import(main);
