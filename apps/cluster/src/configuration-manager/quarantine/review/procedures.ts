/** Quarantined requests: list, evidence, payload (a read with its own permission and audit entry), replay, claim, preview, decisions. */
import {
  findings,
  quarantineReasonSchema,
  quarantineStateSchema,
  REVIEW_REQUESTS_MAX,
  type RequestId,
} from "@redoubt/shared";
import { TRPCError } from "@trpc/server";
import { z } from "zod";
import { hashInput, identifierInput, limitInput, nameInput, reasonInput, requestIdInput } from "../../api/inputs.ts";
import { isAllowed } from "../../api/permissions.ts";
import { change, read } from "../../api/trpc.ts";
import type { Quarantine } from "./quarantine.ts";
import { decideRelease } from "./release-policy.ts";
import type { Replays } from "./replays.ts";
import { changesText, counted, type RequestDecision, revokedText } from "./review-sentences.ts";
import type { BulkDecision, QuarantineDecision, QuarantineSummary } from "./types.ts";

const listInput = z.object({
  states: z.array(quarantineStateSchema).max(10).optional(),
  reasons: z.array(quarantineReasonSchema).max(20).optional(),
  finding: z.enum(findings).optional(),
  operation: nameInput.optional(),
  check: z.string().min(1).max(2_000).optional(),
  client: nameInput.optional(),
  host: nameInput.optional(),
  payloadKey: z
    .string()
    .regex(/^[0-9a-f]{64}$/, "expected a payload key of 64 hex digits")
    .optional(),
  idPrefix: z
    .string()
    .regex(/^[0-9a-f]{1,64}$/, "expected the first hex digits of a request ID")
    .optional(),
  limit: limitInput,
  before: requestIdInput.optional(),
});
const groupsInput = listInput.omit({ before: true }).extend({
  by: z.enum(["payload", "signature", "cause", "request"]).default("payload"),
  /** How many to skip, if they are listed by request. */
  offset: z.int().min(0).max(10_000_000).default(0),
});
const itemInput = z.object({ requestId: requestIdInput });
/** With the ID of a preview, nothing is done unless the effects are still the previewed ones. */
const reasoned = { reason: reasonInput, previewId: identifierInput.optional() };
const reasonedInput = itemInput.extend(reasoned);
const payloadInput = itemInput.extend({ unmask: z.boolean().default(false), reason: reasonInput.optional() });
const replayInput = payloadInput.extend({ version: hashInput.optional() });
/** Also run the requests whose senders have lost their access. */
const insist = z.boolean().optional();
const releaseInput = reasonedInput.extend({
  /** Run the request again as well (a held one always is). */
  rerun: z.boolean().default(false),
  insist,
});

const decisionInput = z.object({
  decision: z.enum(["release", "reject", "confirm", "reopen"]),
  requestIds: z
    .array(requestIdInput)
    .min(1, "expected at least one request")
    .max(REVIEW_REQUESTS_MAX, `expected at most ${REVIEW_REQUESTS_MAX} requests`),
  rerun: z.boolean().default(false),
  insist,
});

const twoPersonInput = z.object({ reasons: z.array(quarantineReasonSchema).max(20), reason: reasonInput });

const decisionOf = ({ decision: kind, requestIds, rerun }: z.infer<typeof decisionInput>): RequestDecision =>
  kind === "release" ? { kind, requestIds, rerun } : { kind, requestIds };

const VERBS = { release: "Release", reject: "Reject", confirm: "Reject and block", reopen: "Reopen" } as const;

const requestsText = (ids: readonly string[]): string =>
  ids.length === 1 ? `request ${ids[0]?.slice(0, 12)}` : counted(ids.length, "request");

function summaryOf(decision: keyof typeof VERBS, done: BulkDecision): string {
  const verb = done.state === "waiting-second" ? "Ask for the release of" : VERBS[decision];
  return [`${verb} ${requestsText(done.requestIds)}`, changesText(done)].filter(Boolean).join(": ") + revokedText(done);
}

const ofOne =
  (decision: keyof typeof VERBS) =>
  ({ requestId, reason }: { requestId: RequestId; reason: string }) => ({
    subject: requestId,
    reason,
    summary: `${VERBS[decision]} ${requestsText([requestId])}`,
  });

/** Builds the response to a decision on one request. */
function answerOf(
  { summarise }: { summarise: (summary: string) => void },
  decision: keyof typeof VERBS,
  requestId: string,
  done: BulkDecision,
): QuarantineDecision {
  summarise(summaryOf(decision, done));
  const { state, runs, sentences, jobId } = done;
  return { requestId, state, rerunRequestId: runs[0]?.runsAs ?? null, effects: sentences, jobId };
}

const jobAndRuleProcedures = (quarantine: Quarantine) => ({
  jobs: read("metadata.read")
    .input(z.object({ limit: z.int().min(1).max(50).default(10) }))
    .query(({ input }) => quarantine.jobs.list(input.limit)),
  job: read("metadata.read")
    .input(z.object({ jobId: identifierInput }))
    .query(async ({ ctx, input }) => {
      const job = await quarantine.jobs.get(input.jobId);
      const shown = await quarantine.shownTo(
        ctx.actor,
        job.results.map(({ request }) => request),
      );
      const results = job.results.map((each, index) => ({ ...each, request: shown[index] as QuarantineSummary }));
      return { ...job, results };
    }),
  twoPersonRule: read("metadata.read").query(() => ({ reasons: quarantine.twoPersonRule.reasons })),
  setTwoPersonRule: change("quarantine.configure", twoPersonInput, ({ reasons, reason }) => ({
    subject: "two-person rule",
    reason,
    summary:
      reasons.length === 0 ? "Turn the two-person rule off" : `Require two people to release: ${reasons.join(", ")}`,
  })).mutation(async ({ ctx, input }) => {
    const dropped = await quarantine.twoPersonRule.set(input.reasons, ctx.actor.name);
    return { reasons: quarantine.twoPersonRule.reasons, ...dropped };
  }),
});

const listProcedures = (quarantine: Quarantine) => ({
  list: read("metadata.read")
    .input(listInput)
    .query(async ({ ctx, input }) => {
      const page = await quarantine.list(input);
      return { ...page, items: await quarantine.shownTo(ctx.actor, page.items) };
    }),
  groups: read("metadata.read")
    .input(groupsInput)
    .query(async ({ ctx, input: { by, offset, ...filter } }) => {
      const page = await (by === "request" ? quarantine.queue(filter, offset) : quarantine.groups(filter, by));
      const shown = await quarantine.shownTo(
        ctx.actor,
        page.groups.map(({ first }) => first),
      );
      const groups = page.groups.map((group, index) => ({ ...group, first: shown[index] as QuarantineSummary }));
      return { ...page, groups, ...(by === "request" && { offset }) };
    }),
  /** A mutation only because the IDs do not fit into a URL. */
  decidedAmong: read("metadata.read")
    .input(decisionInput.pick({ requestIds: true }))
    .mutation(({ input }) => quarantine.decidedAmong(input.requestIds)),
});

export const quarantineProcedures = (quarantine: Quarantine, replays: Replays) => ({
  ...jobAndRuleProcedures(quarantine),
  ...listProcedures(quarantine),
  preview: read("metadata.read")
    .input(decisionInput)
    .mutation(({ ctx, input }) => quarantine.preview(decisionOf(input), ctx.actor, input.insist)),
  decide: change("quarantine.claim", decisionInput.extend(reasoned), ({ decision, requestIds, reason }) => ({
    action: `quarantine.${decision}`,
    subject: requestIds.length === 1 ? requestIds.join() : requestsText(requestIds),
    reason,
    summary: `${VERBS[decision]} ${requestsText(requestIds)}`,
  })).mutation(async ({ ctx, input }) => {
    if (!isAllowed(ctx.actor.role, `quarantine.${input.decision}`))
      throw new TRPCError({ code: "FORBIDDEN", message: `Your role (${ctx.actor.role}) may not ${input.decision}.` });
    const done = await quarantine.decide(decisionOf(input), input, ctx.actor);
    ctx.summarise(summaryOf(input.decision, done));
    return done;
  }),
  item: read("metadata.read")
    .input(itemInput)
    .query(({ ctx, input }) => quarantine.item(input.requestId, ctx.actor)),
  payload: change("payload.unmask", payloadInput, ({ requestId, reason }) => ({ subject: requestId, reason })).mutation(
    ({ ctx, input }) => {
      if ((input.unmask || !isAllowed(ctx.actor.role, "payload.read")) && input.reason === undefined) {
        throw new TRPCError({
          code: "BAD_REQUEST",
          message: "reason: expected why you need to read the payload",
        });
      }
      return quarantine.payloads.show(input);
    },
  ),
  replayVersions: read("metadata.read").query(() => replays.versions()),
  replay: change("quarantine.replay", replayInput, ({ requestId, reason }) => ({
    subject: requestId,
    reason,
    summary: `Replay ${requestsText([requestId])}`,
  })).mutation(async ({ ctx, input }) => {
    if (input.reason === undefined && (input.unmask || !isAllowed(ctx.actor.role, "payload.read")))
      throw new TRPCError({ code: "BAD_REQUEST", message: "reason: expected why you need to see the result" });
    const { replay, summary } = await replays.run(input, ctx.actor);
    ctx.summarise(`Replay ${requestsText([input.requestId])}${input.unmask ? " unmasked" : ""} ${summary}`);
    return replay;
  }),
  claim: change("quarantine.claim", itemInput, ({ requestId }) => ({ subject: requestId })).mutation(({ ctx, input }) =>
    quarantine.claim(input.requestId, ctx.actor),
  ),
  release: change("quarantine.release", releaseInput, ofOne("release")).mutation(async ({ ctx, input }) => {
    const decision = decideRelease(await quarantine.item(input.requestId), ctx.actor);
    if (decision.kind === "refuse") throw new TRPCError({ code: "FORBIDDEN", message: decision.sentence });
    return answerOf(ctx, "release", input.requestId, await quarantine.release(input, ctx.actor));
  }),
  confirm: change("quarantine.confirm", reasonedInput, ofOne("confirm")).mutation(async ({ ctx, input }) =>
    answerOf(ctx, "confirm", input.requestId, await quarantine.confirm(input, ctx.actor)),
  ),
  reopen: change("quarantine.reopen", reasonedInput, ofOne("reopen")).mutation(async ({ ctx, input }) =>
    answerOf(ctx, "reopen", input.requestId, await quarantine.reopen(input, ctx.actor)),
  ),
});
