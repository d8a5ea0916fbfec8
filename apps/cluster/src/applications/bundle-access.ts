/** The permissions of a stored bundle. */
import { chmodSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/**
 * Servers with user ids of their own must read bundles. Their agent closes the folder of all bundles to everyone else,
 * and only then is a bundle opened: application code never becomes readable for the host's other users.
 */
export function openBundle(bundle: string, applications: string): void {
  if ((statSync(applications).mode & 0o007) !== 0) return;
  for (const file of readdirSync(bundle)) chmodSync(join(bundle, file), 0o644);
  chmodSync(bundle, 0o755);
}
