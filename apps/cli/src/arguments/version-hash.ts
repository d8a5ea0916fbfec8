/** Resolves the short hashes that `redoubt app versions` prints. */
import { CommandFailure } from "../failure.ts";

/** The full hash of the only version that starts with `given`. */
export function fullVersionHash(given: string, versions: readonly { readonly hash: string }[], flag = "--to"): string {
  const prefix = given.toLowerCase();
  if (!/^[0-9a-f]{6,64}$/.test(prefix))
    throw new CommandFailure(`${flag}: expected a version's hash, or its first 6 or more digits`, 2);
  const [hash, ...others] = new Set(versions.map((each) => each.hash).filter((each) => each.startsWith(prefix)));
  if (others.length > 0) throw new CommandFailure(`several versions start with ${prefix}; give more digits`);
  // The manager explains why it cannot use a full hash.
  if (hash === undefined && prefix.length < 64)
    throw new CommandFailure(`no version starts with ${prefix}; see redoubt app versions`);
  return hash ?? prefix;
}
