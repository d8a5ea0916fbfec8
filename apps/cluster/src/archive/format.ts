/**
 * A backup is a gzip-compressed tar archive, optionally encrypted (encryption.ts). It starts with the manifest, `redoubt-backup.json`,
 * and ends with `SHA256SUMS` over all other entries. In between are files under their paths in the data folder, and the rows of each
 * database in `databases/<name>/<table>/<number>.json`, one JSON string per line (packages/database/src/dump.ts).
 */
import { z } from "zod";
import { RefusedError } from "../runtime/command-errors.ts";

export const BACKUP_FORMAT = 1;
export const ABOUT_FILE = "redoubt-backup.json";
export const SUMS_FILE = "SHA256SUMS";
export const ROWS_FOLDER = "databases";

const masterName = z.string().regex(/^master-\d{1,2}$/);

/** Backups of earlier versions lack the optional fields. */
const aboutSchema = z.object({
  kind: z.literal("redoubt-backup"),
  format: z.literal(BACKUP_FORMAT),
  cluster: z.string(),
  /** ISO 8601: the time of the snapshot. */
  moment: z.string(),
  databases: z.record(
    z.string().regex(/^(master-\d{1,2}|manager|auth)$/),
    z.object({
      schema: z.enum(["master", "manager", "auth"]),
      migrations: z.array(z.string()),
      /** The number of rows in each table, as the database counted them. */
      rows: z.record(z.string(), z.number()).optional(),
    }),
  ),
  /** For each master's database that is not saved, the saved one that is restored in its place. */
  copies: z.record(masterName, masterName).optional(),
  /** Every entry except rows, the manifest and the checksums. */
  files: z.array(z.string()).optional(),
  /** The servers' journals and the databases that were left out with `--allow-degraded`. */
  omitted: z.array(z.string()).optional(),
  /** Of a cluster on several hosts: digests of the URLs of its external databases, which a restore must not reuse. */
  externalAccess: z.array(z.string()).optional(),
});

export type About = z.infer<typeof aboutSchema>;

/** The other databases that get this one's rows. */
export const copiesOf = ({ copies = {} }: About, name: string): string[] =>
  Object.keys(copies).filter((copy) => copies[copy] === name);

export const foreignFile = (file: string): RefusedError =>
  new RefusedError(`${file} is not a Redoubt backup, or its start is damaged`);

export const damagedFile = (file: string, what: string): RefusedError =>
  new RefusedError(`${file} is damaged: ${what}`);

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
      `${file} was made by a newer version of Redoubt (format ${value.format}; this version reads ${BACKUP_FORMAT}): restore it with that version`,
    );
  const about = aboutSchema.safeParse(value);
  if (!about.success) throw damagedFile(file, `${ABOUT_FILE} is invalid`);
  return about.data;
}
