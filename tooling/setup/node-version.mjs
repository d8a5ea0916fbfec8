/**
 * Refuses an unsupported Node with one readable line. Every entry file imports this module first and loads the rest with a
 * dynamic import afterwards, so that an old Node never gets to see syntax it cannot parse; keep this file old-fashioned.
 */

/**
 * Says what is wrong with a Node version, or nothing.
 * @param {string} version such as "26.1.0"
 * @returns {string | undefined} one line with the remedy
 */
export function explainOldNode(version) {
  if (Number.parseInt(version, 10) >= 26) return undefined;
  return `redoubt needs Node 26 or later and this is Node ${version}: install a supported version (https://nodejs.org, or \`nvm install 26\`) and repeat the command`;
}

/** Exits with an explanation when this Node version is not supported. */
export function requireNode() {
  const problem = explainOldNode(process.versions.node);
  if (problem === undefined) return;
  process.stderr.write(`${problem}\n`);
  process.exit(1);
}
