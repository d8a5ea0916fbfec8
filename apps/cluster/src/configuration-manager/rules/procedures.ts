/** Screening rules, and the backtests of rules and signatures. */
import { z } from "zod";
import {
  type RuleImport,
  ruleDefinitionSchema,
  ruleFileSchema,
  ruleModeSchema,
  ruleNameSchema,
} from "./types.ts";
import { identifierInput, limitInput, reasonInput } from "../api/inputs.ts";
import { change, read, router } from "../api/trpc.ts";

const named = z.object({ name: ruleNameSchema, reason: reasonInput.optional() });
const options = z.object({ reason: reasonInput.optional(), skipBacktest: z.boolean().default(false) });
const { expression, rate } = ruleDefinitionSchema.shape;

const saveInput = options.extend({ rule: ruleDefinitionSchema, revision: z.int().min(1).nullable().default(null) });
const modeInput = options.extend({ name: ruleNameSchema, mode: ruleModeSchema });
const importInput = options.extend({
  file: ruleFileSchema,
  prune: z.boolean().default(false),
  dryRun: z.boolean().default(false),
});
const backtestInput = z.object({ name: ruleNameSchema.optional(), expression, rate });
const backtestIdInput = z.object({ backtestId: identifierInput });

const skipped = (skipBacktest: boolean): string => (skipBacktest ? ", backtest not required" : "");
const importText = ({ created, changed, removed }: RuleImport): string =>
  `${created.length} created, ${changed.length} changed, ${removed.length} removed`;

export const ruleProcedures = router({
  list: read("metadata.read").query(({ ctx }) => ctx.port.rules.list()),
  history: read("metadata.read")
    .input(z.object({ name: ruleNameSchema.optional(), limit: limitInput }))
    .query(({ ctx, input }) => ctx.port.rules.history(input.name, input.limit)),
  export: read("metadata.read").query(({ ctx }) => ctx.port.rules.export()),
  // A mutation, because an expression may be too long for a URL.
  check: read("backtest.run")
    .input(z.object({ expression }))
    .mutation(({ ctx, input }) => ctx.port.rules.check(input.expression)),
  save: change("rule.manage", saveInput, ({ rule, revision, reason, skipBacktest }) => ({
    subject: rule.name,
    reason,
    summary: `${revision === null ? "Create" : "Change"} rule ${rule.name} (${rule.action}, ${rule.mode}${skipped(skipBacktest)})`,
  })).mutation(({ ctx, input }) => ctx.port.rules.save(input, ctx.actor)),
  setMode: change("rule.manage", modeInput, ({ name, mode, reason, skipBacktest }) => ({
    subject: name,
    reason,
    summary: `Set rule ${name} to ${mode}${skipped(skipBacktest)}`,
  })).mutation(({ ctx, input }) => ctx.port.rules.setMode(input, ctx.actor)),
  remove: change("rule.manage", named, ({ name, reason }) => ({
    subject: name,
    reason,
    summary: `Remove rule ${name}`,
  })).mutation(({ ctx, input }) => ctx.port.rules.remove(input, ctx.actor)),
  import: change("rule.manage", importInput, ({ file, reason, dryRun }) => ({
    subject: `${file.rules.length} rules`,
    reason,
    summary: dryRun ? "Preview an import of rules" : "Import rules",
  })).mutation(async ({ ctx, input }) => {
    const outcome = await ctx.port.rules.import(input, ctx.actor);
    if (!input.dryRun) ctx.summarise(`Import rules: ${importText(outcome)}${skipped(input.skipBacktest)}`);
    return outcome;
  }),
  // Audited, because the matches reveal something about the payloads.
  backtest: change("backtest.run", backtestInput, ({ name }) => ({
    subject: name ?? "unsaved rule",
    summary: name === undefined ? "Backtest an unsaved rule" : `Backtest rule ${name}`,
  })).mutation(({ ctx, input }) => ctx.port.rules.backtest(input, ctx.actor)),
});

export const backtestProcedures = router({
  get: read("backtest.run")
    .input(backtestIdInput)
    .query(({ ctx, input }) => ctx.port.backtests.get(input.backtestId)),
  cancel: change("backtest.run", backtestIdInput, ({ backtestId }) => ({
    subject: backtestId,
    summary: "Cancel a backtest",
  })).mutation(({ ctx, input }) => ctx.port.backtests.cancel(input.backtestId)),
});
