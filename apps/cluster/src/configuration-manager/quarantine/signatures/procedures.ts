/** Signatures, the progress of learning, and the switches that pause learning and automatic blocking. */
import { learnedModes } from "@redoubt/shared";
import { z } from "zod";
import { identifierInput, reasonInput, requestIdInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Backtests } from "../backtest/backtests.ts";
import type { Signatures } from "./signatures.ts";
import { pausables } from "./types.ts";

const SCREENED_IDS_MAX = 500;
const named = z.object({ signatureId: identifierInput });
const removeInput = named.extend({ reason: reasonInput });
const modeInput = removeInput.extend({ mode: z.enum(learnedModes), skipBacktest: z.boolean().default(false) });
const pauseInput = z.object({ what: z.enum(pausables), paused: z.boolean(), reason: reasonInput });

export const signatureProcedures = (signatures: Signatures, backtests: Backtests) => ({
  list: read("metadata.read").query(async ({ ctx }) => (await signatures.overview(ctx.actor)).signatures),
  overview: read("metadata.read").query(({ ctx }) => signatures.overview(ctx.actor)),
  learning: read("metadata.read")
    .input(z.object({ requestId: requestIdInput }))
    .query(({ ctx, input }) => signatures.progress(input.requestId, ctx.actor)),
  screened: read("metadata.read")
    .input(z.object({ requestIds: z.array(requestIdInput).max(SCREENED_IDS_MAX) }))
    .query(({ input }) => signatures.screened(input.requestIds)),
  pause: change("defence.pause", pauseInput, ({ what, paused, reason }) => ({
    subject: what,
    reason,
    summary: `${paused ? "Pause" : "Resume"} ${what === "learning" ? "learning" : "automatic blocking"}`,
  })).mutation(({ ctx, input }) => signatures.pause(input, ctx.actor)),
  backtest: change("backtest.run", named, ({ signatureId }) => ({
    subject: signatureId,
    summary: `Backtest signature ${signatureId}`,
  })).mutation(({ ctx, input }) => signatures.backtest(input.signatureId, backtests, ctx.actor)),
  setMode: change("signature.manage", modeInput, ({ signatureId, mode, reason, skipBacktest }) => ({
    subject: signatureId,
    reason,
    summary: `Set signature ${signatureId} to ${mode}${skipBacktest ? ", backtest not required" : ""}`,
  })).mutation(({ ctx, input }) => signatures.setMode(input, ctx.actor)),
  remove: change("signature.manage", removeInput, ({ signatureId, reason }) => ({
    subject: signatureId,
    reason,
    summary: `Remove signature ${signatureId}`,
  })).mutation(({ ctx, input }) => signatures.remove(input.signatureId, ctx.actor)),
});
