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
  const installed = Object.entries(packages).filter(
    ([path, entry]) => path.includes("node_modules/") && !entry.dev && !entry.link && existsSync(join(root, path)),
  );
  /** Packages by their licence's text, because many have the same one. @type {Map<string, string[]>} */
  const packagesByText = new Map();
  for (const [path, { version, license }] of installed) {
    const name = path.slice(path.lastIndexOf("node_modules/") + "node_modules/".length);
    const files = readdirSync(join(root, path)).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
    const text = files.map((file) => readFileSync(join(root, path, file), "utf8").trim()).join("\n\n");
    packagesByText.set(text, [...(packagesByText.get(text) ?? []), `${name} ${version}: ${license ?? "see its text"}`]);
  }
  const parts = [...packagesByText].map(([text, names]) => `${names.join("\n")}\n\n${text}`.trim());
  return `${parts.join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
}
