/** The retention policy: its limits, and what a change may be. */
import { isAbsolute } from "node:path";
import { formatBytes, formatDuration } from "@redoubt/shared";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { RetentionPolicy } from "./types.ts";

/** The smallest size limit of a replica's history, in bytes. @limit Retention */
const HISTORY_BYTES_MIN = 16 * 1024 * 1024;
/** The longest age limit of history. @limit Retention */
const HISTORY_AGE_MAX_MS = 3_650 * 24 * 60 * 60 * 1_000;

export const RETENTION_OFF: RetentionPolicy = { maxAgeMs: null, maxBytes: null, archiveFolder: null };

export const policySchema = z.strictObject({
  maxAgeMs: z.int().positive().max(HISTORY_AGE_MAX_MS, "expected at most 3650 days").nullable(),
  maxBytes: z.int().min(HISTORY_BYTES_MIN, "expected at least 16 MiB").nullable(),
  archiveFolder: z
    .string()
    .max(1_024)
    .refine((path) => isAbsolute(path) && !/\p{Cc}/u.test(path), "expected an absolute path")
    .nullable(),
});

/** A field that is left out keeps its value. */
export const policyChangeSchema = policySchema.partial();
export type PolicyChange = z.infer<typeof policyChangeSchema>;

export const isOn = ({ maxAgeMs, maxBytes }: RetentionPolicy): boolean => maxAgeMs !== null || maxBytes !== null;

/** Throws AdministrationError. */
export function changedPolicy(
  before: RetentionPolicy,
  change: PolicyChange,
  { via }: Pick<Actor, "via">,
  windowMs: number,
): RetentionPolicy {
  const { maxAgeMs = before.maxAgeMs, maxBytes = before.maxBytes, archiveFolder = before.archiveFolder } = change;
  if (maxAgeMs !== null && maxAgeMs < windowMs)
    throw new AdministrationError(
      "invalid",
      `The age limit must be at least the idempotency window, which is ${formatDuration(windowMs)}.`,
      "maxAgeMs",
    );
  // Node agents write the application's data to this path, often as root.
  if (archiveFolder !== null && archiveFolder !== before.archiveFolder && via !== "local")
    throw new AdministrationError(
      "refused",
      "Choose the archive folder on the manager's machine, with redoubt history retention set --archive and no API token.",
      "archiveFolder",
    );
  return { maxAgeMs, maxBytes, archiveFolder };
}

/** For the audit log. */
export function describePolicy(policy: RetentionPolicy): string {
  const { maxAgeMs, maxBytes, archiveFolder } = policy;
  if (!isOn(policy)) return "Keep all history";
  const limits = [
    ...(maxAgeMs === null ? [] : [`older than ${formatDuration(maxAgeMs)}`]),
    ...(maxBytes === null ? [] : [`beyond ${formatBytes(maxBytes)} per replica`]),
  ];
  return `Drop history ${limits.join(" or ")}, ${archiveFolder === null ? "without archiving it" : `archiving it to ${archiveFolder}`}`;
}
