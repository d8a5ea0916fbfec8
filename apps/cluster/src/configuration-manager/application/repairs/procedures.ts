/** Planning, reviewing, applying and undoing repairs of history. */
import { z } from "zod";
import { AdministrationError } from "../../api/actor.ts";
import { hashInput, identifierInput, reasonInput } from "../../api/inputs.ts";
import { isAllowed } from "../../api/permissions.ts";
import { change, read } from "../../api/trpc.ts";
import { filterInput } from "../history/filter.ts";
import type { Repairs } from "./repairs.ts";
import { describeSelection } from "./selection.ts";

/** Requests that can be selected by their IDs. A search or a check can select more. @limit Repair */
const SELECTED_BY_ID_MAX = 1_000;
/** Entries of each list that a plan shows at most. @limit Repair */
const SHOWN_MAX = 100_000;
const VALUES_MAX = 200;

const id = z.int("expected the number of a repair").min(1, "expected the number of a repair");
const flag = z.boolean().default(false);
const upTo = (max: number) => z.int().min(1, "expected at least 1").max(max, `expected at most ${max}`);

const selection = z.union(
  [
    z.strictObject({
      requestIds: z
        .array(z.string().regex(/^[0-9a-f]{6,64}$/, "expected a request ID, or its first 6 or more hex digits"))
        .min(1, "expected at least one request")
        .max(SELECTED_BY_ID_MAX, `expected at most ${SELECTED_BY_ID_MAX} requests`),
    }),
    z.strictObject({
      filter: filterInput.refine(
        (filter) => Object.values(filter).some((value) => value !== undefined),
        "expected at least one condition",
      ),
    }),
    z.strictObject({ check: identifierInput }),
  ],
  "expected one of requestIds, filter and check",
);
const planOptions = { version: hashInput.optional(), dropConflicts: flag, runRefused: flag };
const decision = z.object({ id, reason: reasonInput });
const applyInput = decision.extend({ revision: z.int().optional(), includeLater: flag, sendNewEffects: flag });
const valuesInput = z.object({
  id,
  offset: z.int().min(0).default(0),
  limit: upTo(VALUES_MAX).default(VALUES_MAX),
  unmask: flag,
  reason: reasonInput.optional(),
});

const about = (input: { readonly id: number; readonly reason?: string | undefined }) => ({
  subject: String(input.id),
  reason: input.reason,
});

export const repairProcedures = (repairs: Repairs) => ({
  list: read("metadata.read").query(() => repairs.list()),
  show: read("metadata.read")
    .input(z.object({ id, limit: upTo(SHOWN_MAX).default(200) }))
    .query(({ input }) => repairs.show(input.id, input.limit)),
  /** Same rules as for a stored value: audited, and unmasked only with a reason. */
  values: change("payload.unmask", valuesInput, about).mutation(({ ctx, input }) => {
    if ((input.unmask || !isAllowed(ctx.actor.role, "payload.read")) && input.reason === undefined)
      throw new AdministrationError("invalid", "reason: expected why you need to read these values", "reason");
    return repairs.values(input);
  }),
  plan: change("repair.plan", z.object({ selection, redo: flag, ...planOptions }), (input) => ({
    subject: describeSelection(input.selection),
  })).mutation(({ ctx, input }) => repairs.plan(input.selection, input, ctx.actor)),
  undo: change("repair.plan", z.object({ id, ...planOptions }), about).mutation(({ ctx, input }) =>
    repairs.undo(input.id, input, ctx.actor),
  ),
  applyPlan: change("repair.apply", applyInput, about).mutation(async ({ ctx, input }) => {
    const repair = await repairs.apply(input, ctx.actor);
    const { removed, objects } = repair.counts;
    const verb = repair.state === "awaiting-approval" ? "Ask for approval to apply" : "Apply";
    ctx.summarise(
      `${verb} repair ${repair.id}, which ${repair.redo ? "redoes" : "removes"} ${repair.undoes === null && !repair.redo ? `${removed} requests` : repair.selection} and changes ${objects} objects`,
    );
    return repair;
  }),
  approve: change("repair.approve", decision, about).mutation(({ ctx, input }) =>
    repairs.approve(input.id, input.reason, ctx.actor),
  ),
  cancel: change("repair.plan", decision.extend({ force: flag }), about).mutation(({ ctx, input }) =>
    repairs.cancel(input, ctx.actor),
  ),
});
