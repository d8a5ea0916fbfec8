/**
 * Refuses an unsupported Node with one readable line. Every entry file imports this module first and loads the rest with a
 * dynamic import afterwards, so that an old Node never gets to see syntax it cannot parse; keep this file old-fashioned.
 */

/**
 * Says what is wrong with a Node version, or nothing.
 * @param {string} version such as "20.20.2"
 * @returns {string | undefined} one line with the remedy
 */
export function explainOldNode(version) {
  const parts = version.split(".").map(Number);
  const major = parts[0] || 0;
  const minor = parts[1] || 0;
  // The versions that Prisma supports, as in `engines` of package.json.
  if ((major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major >= 24) return undefined;
  return `redoubt needs Node 20.19+, 22.12+ or 24+ and this is Node ${version}: install a supported version (https://nodejs.org, or \`nvm install 24\`) and repeat the command`;
}

/** Exits with an explanation when this Node version is not supported. */
export function requireNode() {
  const problem = explainOldNode(process.versions.node);
  if (problem === undefined) return;
  process.stderr.write(`${problem}\n`);
  process.exit(1);
}
