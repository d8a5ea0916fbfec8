/** The keys that signed the audit log before a rotation. Each is valid only for what is older than its retirement. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";

export const RETIRED_KEYS_FILE = "retired-keys.json";

/** `until` is in epoch milliseconds, and null while the rotation that retires the key is in progress. */
const retiredSchema = z.array(z.object({ privateKey: z.string(), until: z.number().nullable() }));
export type RetiredKey = z.infer<typeof retiredSchema>[number];

export function readRetiredKeys(authorityFolder: string): RetiredKey[] {
  const file = join(authorityFolder, RETIRED_KEYS_FILE);
  try {
    return existsSync(file) ? retiredSchema.parse(JSON.parse(readFileSync(file, "utf8"))) : [];
  } catch {
    throw new Error(`${file} is damaged`);
  }
}
