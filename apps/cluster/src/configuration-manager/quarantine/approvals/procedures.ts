/** The inbox of releases, repairs and erasures that await a second person. */
import { z } from "zod";
import { identifierInput, reasonInput } from "../../api/inputs.ts";
import type { Permission } from "../../api/permissions.ts";
import { change, read } from "../../api/trpc.ts";
import type { Approvals } from "./approvals.ts";
import type { ApprovalNotices } from "./notices.ts";
import type { ApprovalAnswer } from "./types.ts";

const answerInput = z.object({
  approvalId: identifierInput,
  reason: reasonInput,
  previewId: identifierInput.optional(),
  insist: z.boolean().optional(),
});

export function approvalProcedures(approvals: Approvals, notices: ApprovalNotices) {
  const answer = (permission: Permission, outcome: ApprovalAnswer["outcome"]) =>
    change(permission, answerInput, ({ approvalId, reason }) => ({ subject: approvalId, reason })).mutation(
      async ({ ctx, input }) => {
        const done = await approvals.answer(outcome, input, ctx.actor);
        ctx.summarise(done.sentence);
        return done;
      },
    );
  return {
    list: read("metadata.read").query(async ({ ctx }) =>
      (await approvals.shownTo(ctx.actor)).map((each) => ({ ...each, notice: notices.statusOf(each.approvalId) })),
    ),
    approve: answer("approval.decide", "approved"),
    decline: answer("approval.decide", "declined"),
    withdraw: answer("approval.withdraw", "withdrawn"),
  };
}
