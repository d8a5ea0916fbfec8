/**
 * The SHA-256 behind derived ids and the names of index objects. Trusted code cannot import `node:crypto`, which is
 * several times faster, so the processes that can import it pass it in.
 */
import { sha256 } from "./hashes.ts";

let implementation: (text: string) => string = sha256;

/** @param native gives the same results as {@link sha256} */
export function useNativeSha256(native: (text: string) => string): void {
  implementation = native;
}

export const nameHash = (text: string): string => implementation(text);
