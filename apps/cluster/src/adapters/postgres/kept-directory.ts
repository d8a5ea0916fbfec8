/**
 * Where root stores files of the database user when that user cannot enter the data folder: /var/lib/redoubt. /var/tmp is only
 * the fallback, because many systems delete files there that nobody has read for a month (tmpfiles.d).
 */
import { constants } from "node:fs";
import { access, mkdir } from "node:fs/promises";

const KEPT = "/var/lib/redoubt";
/** The former location, and the fallback when the permanent one cannot be created. */
export const TIDIED = "/var/tmp";

/** Creates the directory if needed. Any user can reach an entry whose name they know. */
export async function keptDirectory(): Promise<string> {
  try {
    await mkdir(KEPT, { recursive: true, mode: 0o755 });
    await access(KEPT, constants.W_OK);
    return KEPT;
  } catch {
    return TIDIED;
  }
}
