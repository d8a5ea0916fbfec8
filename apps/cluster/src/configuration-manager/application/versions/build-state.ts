/** What the manager stores about changes of indexes, and how it shows them. */
import { DUPLICATES_LISTED_MAX } from "@redoubt/protocol";
import { timeLeftClause } from "@redoubt/shared";
import { z } from "zod";
import type { IndexBuild } from "./types.ts";

const names = z.array(z.string());
const progressSchema = z.object({ since: z.int(), through: z.int(), at: z.int(), after: z.string(), done: z.int() });

const buildSchema = z.object({
  action: z.enum(["deployed", "rolled-back"]),
  by: z.string(),
  startedAt: z.number(),
  version: z.int(),
  /** The choice that it ends in, and the uploaded bundle of that version. */
  choice: z.object({ order: z.int(), current: z.string(), replaces: z.string().optional(), trialRequests: z.int() }),
  source: z.string(),
  /** The bundle under which its requests run. */
  builder: z.string(),
  scope: z.object({ scanned: names, obsolete: names, abandoned: names }),
  builds: names,
  drops: names,
  total: z.int().optional(),
  progress: progressSchema,
  /** Set while the regulator may have accepted the choice. */
  afterStep: z.string().optional(),
  end: z
    .object({
      state: z.enum(["done", "failed", "cancelled"]),
      detail: z.string(),
      duplicates: z.array(
        z.object({ fields: names, objects: z.tuple([z.string(), z.string()]), invariant: z.string().optional() }),
      ),
      at: z.number(),
    })
    .optional(),
});

export const buildStateSchema = z.object({
  /** The number of the last build. None is used twice, so a build never meets what another has left. */
  last: z.int(),
  /** Bundles that the servers' journals may name. */
  bundles: names,
  build: buildSchema.optional(),
  /** Oldest first. */
  cleanups: z.array(z.object({ builder: z.string(), prefixes: names, progress: progressSchema })),
  /** A cleanup has been queued for the pages that releases up to 0.4.0 stored for local indexes. */
  hasQueuedStoredPages: z.boolean().optional(),
});

export type BuildState = z.infer<typeof buildStateSchema>;
export type Build = z.infer<typeof buildSchema>;
export type BuildEnd = Omit<NonNullable<Build["end"]>, "at">;

export function describeBuild(build: Build, step: string, isCleaning: boolean): IndexBuild {
  const { choice, version, builds, drops, progress, total, end } = build;
  const isFirstPass = progress.since === 0 && end?.state !== "done";
  return {
    hash: choice.current,
    version,
    state: end?.state ?? "building",
    detail: end?.detail ?? step,
    builds,
    drops,
    done: isFirstPass ? Math.min(progress.done, total ?? progress.done) : (total ?? 0),
    total: total ?? null,
    duplicates: end?.duplicates ?? [],
    startedAt: new Date(build.startedAt).toISOString(),
    startedBy: build.by,
    endedAt: end ? new Date(end.at).toISOString() : null,
    isCleaning,
  };
}

export function stepOf({ progress: { since, done }, total, scope }: Build, leftMs: number | null): string {
  if (scope.scanned.length === 0) return "waiting for running requests to finish";
  if (since > 0) return `indexing the objects that changed meanwhile (${done} since slot ${since})`;
  return total === undefined
    ? `${done} objects indexed`
    : `${Math.min(done, total)} of ${total} objects indexed${timeLeftClause(leftMs)}`;
}

export function duplicatesSentence(duplicates: BuildEnd["duplicates"]): string {
  const count = duplicates.length;
  const objects =
    count === 1 ? "1 object has" : `${count}${count < DUPLICATES_LISTED_MAX ? "" : " or more"} objects have`;
  const what = duplicates.some(({ invariant }) => invariant)
    ? "values that this version does not allow"
    : "a unique value that another has too";
  return `${objects} ${what}. Change or delete them, and try again.`;
}
