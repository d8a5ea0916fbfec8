/** The licences of all third-party code in the package's programs and console. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * @typedef {{ version?: string, license?: string, dev?: boolean, link?: boolean }} LockEntry
 */

/**
 * @param {string} root the checkout, installed
 * @returns {string} one text; names more packages than are carried rather than fewer: all that our own depend on
 */
export function licences(root) {
  /** @type {Record<string, LockEntry>} */
  const packages = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")).packages;
  const parts = Object.entries(packages)
    .filter(
      ([path, entry]) => path.includes("node_modules/") && !entry.dev && !entry.link && existsSync(join(root, path)),
    )
    .map(([path, { version, license }]) => {
      const name = path.slice(path.lastIndexOf("node_modules/") + "node_modules/".length);
      const files = readdirSync(join(root, path)).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
      const texts = files.map((file) => readFileSync(join(root, path, file), "utf8").trim());
      return [`${name} ${version}: ${license ?? "see its text"}`, ...texts].join("\n\n");
    });
  return `${parts.join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
}
