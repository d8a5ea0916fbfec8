/**
 * Assembles `dist`, which an installed package runs from: the bundled programs, the libraries that applications import
 * with their types, and the console. It is relocatable and portable; V8's code cache for the servers is used only where
 * the CPU and Node.js match the build.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, extname, join, relative } from "node:path";
import { copyConsole } from "./console.mjs";
import { licences } from "./licences.mjs";
import { bundlePrograms } from "./programs.mjs";

/** Packages that applications import; they find each other by relative path. */
const libraries = ["packages/shared", "packages/application", "packages/client"];

/** Copied as they are. */
const folders = [
  "apps/cli/completion",
  "apps/cli/starter",
  "apps/cluster/dist/servers",
  // The console shows the manual, and messages refer to it.
  "bench/README.md",
  "docs",
  "examples/bank",
  ...["master", "manager", "auth"].map(migrationsOf),
];

/** @param {string} schema */
function migrationsOf(schema) {
  return `prisma/${schema}/migrations`;
}

/**
 * @param {string} text of a module or its types
 * @param {string} file its place below the root
 */
function withoutWorkspace(text, file) {
  const shared = relative(dirname(file), "packages/shared/dist/index.js");
  return text
    .replaceAll('"@redoubt/shared"', JSON.stringify(shared))
    .replaceAll(/(from |import\()"(\.[^"]*)\.ts"/g, '$1"$2.js"')
    .replaceAll(/^\/\/# sourceMappingURL=.*$/gm, "");
}

/**
 * @param {string} root
 * @param {string} out
 * @param {string} library
 */
function copyLibrary(root, out, library) {
  const built = readdirSync(join(root, library, "dist"), { recursive: true, encoding: "utf8" });
  for (const name of built.filter((path) => /(\.js|\.d\.ts)$/.test(path) && !path.includes("test-support"))) {
    const file = join(library, "dist", name);
    mkdirSync(dirname(join(out, file)), { recursive: true });
    writeFileSync(join(out, file), withoutWorkspace(readFileSync(join(root, file), "utf8"), file));
  }
  // Lets a bundler tree-shake the parts that an application does not use.
  writeFileSync(join(out, library, "package.json"), `${JSON.stringify({ type: "module", sideEffects: false })}\n`);
}

/** No request waits for these servers to start, so their code caches are not worth their size. */
const unusedCache = /\/(configuration-manager|compromised-server)\.cjs\..*\.cache$/;

/** @param {string} path */
const isWanted = (path) =>
  ![".map", ".png"].includes(extname(path)) &&
  !unusedCache.test(path) &&
  !/\/bank\/(dist|\.turbo|tsconfig\.json|.*\.test\.ts)$/.test(path);

/**
 * @param {string} root the checkout, built with the console
 * @param {string} out the folder that is written
 */
export async function assemble(root, out) {
  rmSync(out, { recursive: true, force: true });
  await bundlePrograms(root, out);
  for (const library of libraries) copyLibrary(root, out, library);
  for (const folder of folders) cpSync(join(root, folder), join(out, folder), { recursive: true, filter: isWanted });
  copyConsole(root, out);
  writeFileSync(join(out, "LICENCES.txt"), licences(root));
}
