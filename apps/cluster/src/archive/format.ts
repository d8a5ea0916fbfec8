/**
 * What a backup file is: a compressed tar archive. It begins with `redoubt-backup.json`, which says what it is and of which
 * cluster, and ends with `SHA256SUMS` over everything before. Between them lie files as in the data folder, and the rows of each
 * database in `databases/<name>/<table>/<number>.json`, one JSON string a line (packages/database/src/dump.ts).
 */
import { z } from "zod";
import { RefusedError } from "../runtime/command-errors.ts";

export const BACKUP_FORMAT = 1;
export const ABOUT_FILE = "redoubt-backup.json";
export const SUMS_FILE = "SHA256SUMS";
export const ROWS_FOLDER = "databases";

const aboutSchema = z.object({
  kind: z.literal("redoubt-backup"),
  format: z.literal(BACKUP_FORMAT),
  cluster: z.string(),
  /** ISO 8601: the moment whose state this is. */
  moment: z.string(),
  /** By name; the migrations it has seen. */
  databases: z.record(
    z.string().regex(/^(master-\d{1,2}|manager|auth)$/),
    z.object({ schema: z.enum(["master", "manager", "auth"]), migrations: z.array(z.string()) }),
  ),
});

export type About = z.infer<typeof aboutSchema>;

export const foreignFile = (file: string): RefusedError =>
  new RefusedError(`${file} is no backup of Redoubt, or its beginning is damaged`);

export const damagedFile = (file: string, what: string): RefusedError =>
  new RefusedError(`${file} is damaged: ${what}. Nothing was restored; take another backup`);

export function readAbout(file: string, text: string): About {
  let value: { kind?: unknown; format?: unknown };
  try {
    value = JSON.parse(text) as typeof value;
  } catch {
    throw foreignFile(file);
  }
  if (value?.kind !== "redoubt-backup" || typeof value.format !== "number") throw foreignFile(file);
  if (value.format > BACKUP_FORMAT)
    throw new RefusedError(
      `${file} was made by a newer version of Redoubt (format ${value.format}, and this one reads ${BACKUP_FORMAT}): restore it with that version`,
    );
  const about = aboutSchema.safeParse(value);
  if (!about.success) throw damagedFile(file, `${ABOUT_FILE} does not say what is in it`);
  return about.data;
}
