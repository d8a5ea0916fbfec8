/** The keys that a cluster cannot create again: a new one would invalidate whatever depends on the old one. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { tryOr } from "../../adapters/try-or.ts";

const KEYS = [
  "ca/key.pem",
  "ca/certificate.pem",
  "ca/membership-key.pem",
  "ca/membership-key.pem.pub",
  "secrets/auth-secret",
];
const USER_KEY_SINCE_FORMAT = 8;

export const KEY_REMEDY = "run redoubt restore FILE --only keys (see docs/operate/lost-data.md#keys)";

/** Paths in a data folder of this format. */
export const requiredKeys = (dataFormat: number): string[] =>
  dataFormat >= USER_KEY_SINCE_FORMAT ? [...KEYS, "secrets/user-key"] : KEYS;

export interface LostKey {
  readonly path: string;
  readonly problem: string;
}

export function lostKeys(data: string, dataFormat: number): LostKey[] {
  return requiredKeys(dataFormat).flatMap((path) => {
    const size = tryOr(() => statSync(join(data, path)).size, undefined);
    return size ? [] : { path, problem: size === 0 ? "is empty" : "is missing" };
  });
}
