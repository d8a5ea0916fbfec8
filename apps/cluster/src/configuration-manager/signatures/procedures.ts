/** Signatures, the progress of learning, and the switches that pause learning and automatic blocking. */
import { learnedModes } from "@redoubt/shared";
import { z } from "zod";
import { pausables } from "./types.ts";
import { identifierInput, reasonInput, requestIdInput } from "../api/inputs.ts";
import { change, read, router } from "../api/trpc.ts";

const SCREENED_IDS_MAX = 500;
const named = z.object({ signatureId: identifierInput });
const removeInput = named.extend({ reason: reasonInput });
const modeInput = removeInput.extend({ mode: z.enum(learnedModes), skipBacktest: z.boolean().default(false) });
const pauseInput = z.object({ what: z.enum(pausables), paused: z.boolean(), reason: reasonInput });

export const signatureProcedures = router({
  list: read("metadata.read").query(async ({ ctx }) => (await ctx.port.signatures.overview(ctx.actor)).signatures),
  overview: read("metadata.read").query(({ ctx }) => ctx.port.signatures.overview(ctx.actor)),
  learning: read("metadata.read")
    .input(z.object({ requestId: requestIdInput }))
    .query(({ ctx, input }) => ctx.port.signatures.progress(input.requestId, ctx.actor)),
  screened: read("metadata.read")
    .input(z.object({ requestIds: z.array(requestIdInput).max(SCREENED_IDS_MAX) }))
    .query(({ ctx, input }) => ctx.port.signatures.screened(input.requestIds)),
  switches: read("metadata.read").query(({ ctx }) => ctx.port.signatures.pauses),
  pause: change("defence.pause", pauseInput, ({ what, paused, reason }) => ({
    subject: what,
    reason,
    summary: `${paused ? "Pause" : "Resume"} ${what === "learning" ? "learning" : "automatic blocking"}`,
  })).mutation(({ ctx, input }) => ctx.port.signatures.pause(input, ctx.actor)),
  backtest: change("backtest.run", named, ({ signatureId }) => ({
    subject: signatureId,
    summary: `Backtest signature ${signatureId}`,
  })).mutation(({ ctx, input }) => ctx.port.signatures.backtest(input.signatureId, ctx.port.backtests, ctx.actor)),
  setMode: change("signature.manage", modeInput, ({ signatureId, mode, reason, skipBacktest }) => ({
    subject: signatureId,
    reason,
    summary: `Set signature ${signatureId} to ${mode}${skipBacktest ? ", backtest not required" : ""}`,
  })).mutation(({ ctx, input }) => ctx.port.signatures.setMode(input, ctx.actor)),
  remove: change("signature.manage", removeInput, ({ signatureId, reason }) => ({
    subject: signatureId,
    reason,
    summary: `Remove signature ${signatureId}`,
  })).mutation(({ ctx, input }) => ctx.port.signatures.remove(input.signatureId, ctx.actor)),
});
