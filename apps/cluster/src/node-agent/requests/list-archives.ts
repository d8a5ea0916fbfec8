/** Lists the forensic archives on a host. The manager checks the answer, because that host may be the compromised one. */
import { z } from "zod";
import { ARCHIVE_ID, ARCHIVES_BYTES_MAX, ARCHIVES_MAX, listArchives } from "../../isolation/archives.ts";
import type { IsolationArchive } from "../../isolation/isolation-archive.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";

const TEXT_LENGTH_MAX = 500;
const OMISSIONS_MAX = 20;

/** These texts may be stored with an incident, and PostgreSQL refuses NUL. */
const text = z
  .string()
  .max(TEXT_LENGTH_MAX)
  .transform((given) => given.replaceAll("\0", ""));

const archiveSchema = z.object({
  archiveId: z.string().regex(ARCHIVE_ID),
  server: text,
  component: text,
  node: text,
  isolatedAt: z.iso.datetime(),
  reason: text,
  by: text,
  bytes: z.int().min(0).max(ARCHIVES_BYTES_MAX),
  sha256: z.string().regex(/^([0-9a-f]{64})?$/),
  memoryBytes: z.int().min(0),
  leftOut: z.array(text).max(OMISSIONS_MAX + 1),
  failure: text.nullable(),
});

export const hostArchives = defineOperation("archives.list", z.null(), z.array(archiveSchema).max(ARCHIVES_MAX), {
  isRepeatable: true,
});

const cut = (given: string): string => given.slice(0, TEXT_LENGTH_MAX);

export const shortenedArchives = (folder: string): IsolationArchive[] =>
  listArchives(folder)
    .slice(0, ARCHIVES_MAX)
    .map(({ reason, by, leftOut, failure, ...rest }) => {
      const more = leftOut.length > OMISSIONS_MAX ? [`${leftOut.length - OMISSIONS_MAX} more; see about.json`] : [];
      const omissions = [...leftOut.slice(0, OMISSIONS_MAX).map(cut), ...more];
      return { ...rest, reason: cut(reason), by: cut(by), leftOut: omissions, failure: failure && cut(failure) };
    });
