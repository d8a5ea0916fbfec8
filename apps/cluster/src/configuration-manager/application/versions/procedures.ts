/** Application versions: list, upload, check and deploy a bundle, and roll back in one step. */
import { z } from "zod";
import { PACKED_BYTES_MAX } from "../../../applications/packed-bundle.ts";
import { hashInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { ApplicationVersions } from "./application-versions.ts";

const TRIAL_REQUESTS_DEFAULT = 1_000;
/** Characters of base64. */
const UPLOAD_LENGTH_MAX = Math.ceil(PACKED_BYTES_MAX / 3) * 4;
export const bundleUpload = {
  procedure: "applications.upload",
  permission: "application.deploy",
  lengthMax: UPLOAD_LENGTH_MAX,
} as const;

const uploadInput = z.object({
  hash: hashInput,
  /** The packed bundle (applications/packed-bundle.ts) in base64. */
  content: z.string().max(UPLOAD_LENGTH_MAX, `expected at most ${PACKED_BYTES_MAX / 2 ** 20} MiB`),
});
/** Allows changes to operations that would break clients. Only a cluster in development mode heeds it. */
const breakingInput = z.boolean().optional();
/** The changes to which the caller consents, as the check or the rollback's preview names them. */
const acceptInput = z
  .array(z.string().max(200, "expected at most 200 characters"))
  .max(1_000, "expected at most 1 000 changes")
  .optional();
const deployInput = z.object({
  hash: hashInput,
  /** The length of the canary period, in requests (docs/internals/protocol.md §6). */
  trialRequests: z
    .int("expected a whole number")
    .min(0, "expected 0 or more")
    .max(1_000_000, "expected at most 1 000 000")
    .default(TRIAL_REQUESTS_DEFAULT),
  breaking: breakingInput,
  accept: acceptInput,
  reason: reasonInput,
});
const rollbackInput = z.object({
  /** The rollback target; defaults to the previous version. */
  to: hashInput.optional(),
  accept: acceptInput,
  reason: reasonInput,
});

const storedName = z.string().max(1_000);
const rebuildInput = z.object({
  /** As a verification names them. */
  indexes: z
    .array(z.object({ type: storedName, kind: z.enum(["index", "unique"]), stored: storedName }))
    .min(1)
    .max(1_000),
  reason: reasonInput,
});

const accepting = (action: string, accept: readonly string[] = []): string | undefined =>
  accept.length > 0 ? `${action}, accepting ${accept.join(", ")}`.slice(0, 500) : undefined;

export const applicationProcedures = (applications: ApplicationVersions) => ({
  status: read("metadata.read")
    .input(z.object({ rollbackTo: hashInput.optional() }).optional())
    .query(({ input }) => applications.overview(input?.rollbackTo)),
  /** Stores a bundle, so that the other procedures can name it by its hash. None of its code runs yet. */
  upload: change("application.deploy", uploadInput, ({ hash }) => ({
    subject: hash,
    summary: `Upload the application bundle ${hash.slice(0, 12)}`,
  })).mutation(({ input }) => applications.upload(input.hash, input.content)),
  check: read("metadata.read")
    .input(z.object({ hash: hashInput, breaking: breakingInput, accept: acceptInput }))
    .query(({ input }) => applications.check(input)),
  deploy: change("application.deploy", deployInput, ({ hash, reason, accept }) => ({
    subject: hash,
    reason,
    summary: accepting(`Deploy application version ${hash.slice(0, 12)}`, accept),
  })).mutation(({ ctx, input }) => applications.deploy(input, ctx.actor)),
  rebuild: change("application.deploy", rebuildInput, ({ indexes, reason }) => {
    const subject = indexes
      .map(({ type, stored }) => `${type}.${stored}`)
      .join(", ")
      .slice(0, 200);
    return { subject, reason, summary: `Rebuild the indexes ${subject}` };
  }).mutation(({ ctx, input }) => applications.rebuild(input.indexes, ctx.actor)),
  /** Servers run the candidate's acceptance tests as trusted code, so loading one needs the permission to deploy. */
  loadCandidate: change(
    "application.deploy",
    deployInput.omit({ trialRequests: true, breaking: true, accept: true }),
    ({ hash, reason }) => ({
      subject: hash,
      reason,
      summary: `Load application version ${hash.slice(0, 12)} as the candidate`,
    }),
  ).mutation(({ ctx, input }) => applications.loadCandidate(input.hash, ctx.actor)),
  unloadCandidate: change("application.deploy", z.object({ reason: reasonInput }), ({ reason }) => ({
    subject: "candidate",
    reason,
    summary: "Unload the candidate version of the application",
  })).mutation(({ ctx }) => applications.unloadCandidate(ctx.actor)),
  /** Whoever may roll back may also stop a version from becoming active. */
  cancelBuild: change("application.rollback", z.object({ reason: reasonInput }), ({ reason }) => ({
    subject: "index build",
    reason,
    summary: "Cancel the deployment that is building indexes",
  })).mutation(({ ctx }) => applications.cancelBuild(ctx.actor)),
  rollback: change("application.rollback", rollbackInput, ({ to, reason, accept }) => ({
    subject: to ?? "previous version",
    summary: accepting(`Roll the application back to ${to?.slice(0, 12) ?? "the previous version"}`, accept),
    reason,
  })).mutation(({ ctx, input }) => applications.rollBack(input.to, ctx.actor, input.accept)),
});
