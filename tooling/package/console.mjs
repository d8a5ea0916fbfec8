/**
 * Copies the console's standalone build without symbolic links, which npm does not pack. Next refers to some packages
 * by aliases (`pg-587764f78a6c7a9c`) that are links; the copy uses their real names.
 */
import { cpSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";

const standalone = "apps/console/.next/standalone";
const server = "apps/console/.next";

/** The console never resizes images, and the library that would is platform-specific. Only a build reads font metrics and file traces. */
const unused = /\/node_modules\/(@img|sharp)(\/|$)|\/capsize-font-metrics\.json$|\.nft\.json$/;

/**
 * @param {string} folder
 * @returns {Map<string, string>} from a link's name below the folder to the name of the package it leads to
 */
function linkedPackages(folder) {
  const links = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isSymbolicLink());
  return new Map(
    links.map(({ parentPath, name }) => {
      const path = join(parentPath, name);
      return [relative(folder, path), readlinkSync(path).replace(/^.*node_modules\//, "")];
    }),
  );
}

/**
 * @param {string} root the checkout, built
 * @param {string} out
 */
export function copyConsole(root, out) {
  const links = join(root, standalone, server, "node_modules");
  const target = join(out, standalone);
  cpSync(join(root, standalone), target, {
    recursive: true,
    filter: (path) => path !== links && !path.endsWith(".map") && !unused.test(path),
  });
  const packages = linkedPackages(links);
  const files = readdirSync(join(target, server, "server"), { recursive: true, encoding: "utf8" });
  for (const file of files.filter((name) => name.endsWith(".js"))) {
    const path = join(target, server, "server", file);
    const text = readFileSync(path, "utf8");
    const named = [...packages].reduce((result, [link, name]) => result.replaceAll(link, name), text);
    if (named !== text) writeFileSync(path, named);
  }
}
