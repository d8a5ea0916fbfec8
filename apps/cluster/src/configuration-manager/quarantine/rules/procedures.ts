/** Screening rules. */
import { z } from "zod";
import { identifierInput, limitInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Rules } from "./rules.ts";
import { type RuleImport, ruleDefinitionSchema, ruleFileSchema, ruleModeSchema, ruleNameSchema } from "./types.ts";

/** The revision of the rule that the user has seen. */
const seen = z.int().min(1).optional();
const named = z.object({ name: ruleNameSchema, revision: seen, reason: reasonInput.optional() });
const options = z.object({ reason: reasonInput.optional(), skipBacktest: z.boolean().default(false) });
const { expression, rate } = ruleDefinitionSchema.shape;

const saveInput = options.extend({ rule: ruleDefinitionSchema, revision: z.int().min(1).nullable().default(null) });
const modeInput = options.extend({ name: ruleNameSchema, mode: ruleModeSchema, revision: seen });
const importInput = options.extend({
  file: ruleFileSchema,
  prune: z.boolean().default(false),
  dryRun: z.boolean().default(false),
  previewId: identifierInput.optional(),
});
const backtestInput = z.object({ name: ruleNameSchema.optional(), expression, rate });

const skipped = (skipBacktest: boolean): string => (skipBacktest ? ", backtest not required" : "");
const importText = ({ created, changed, removed }: RuleImport): string =>
  `${created.length} created, ${changed.length} changed, ${removed.length} removed`;

export const ruleProcedures = (rules: Rules) => ({
  list: read("metadata.read").query(() => rules.list()),
  history: read("metadata.read")
    .input(z.object({ name: ruleNameSchema.optional(), limit: limitInput }))
    .query(({ input }) => rules.history(input.name, input.limit)),
  export: read("metadata.read").query(() => rules.export()),
  // A mutation, because an expression may be too long for a URL.
  check: read("backtest.run")
    .input(z.object({ expression }))
    .mutation(({ input }) => rules.check(input.expression)),
  save: change("rule.manage", saveInput, ({ rule, revision, reason, skipBacktest }) => ({
    subject: rule.name,
    reason,
    summary: `${revision === null ? "Create" : "Change"} rule ${rule.name} (${rule.action}, ${rule.mode}${skipped(skipBacktest)})`,
  })).mutation(({ ctx, input }) => rules.save(input, ctx.actor)),
  setMode: change("rule.manage", modeInput, ({ name, mode, reason, skipBacktest }) => ({
    subject: name,
    reason,
    summary: `Set rule ${name} to ${mode}${skipped(skipBacktest)}`,
  })).mutation(({ ctx, input }) => rules.setMode(input, ctx.actor)),
  remove: change("rule.manage", named, ({ name, reason }) => ({
    subject: name,
    reason,
    summary: `Remove rule ${name}`,
  })).mutation(({ ctx, input }) => rules.remove(input, ctx.actor)),
  import: change("rule.manage", importInput, ({ file, reason, dryRun }) => ({
    subject: `${file.rules.length} rules`,
    reason,
    summary: dryRun ? "Preview an import of rules" : "Import rules",
  })).mutation(async ({ ctx, input }) => {
    const outcome = await rules.import(input, ctx.actor);
    if (!input.dryRun) ctx.summarise(`Import rules: ${importText(outcome)}${skipped(input.skipBacktest)}`);
    return outcome;
  }),
  // Audited, because the matches reveal something about the payloads.
  backtest: change("backtest.run", backtestInput, ({ name }) => ({
    subject: name ?? "unsaved rule",
    summary: name === undefined ? "Backtest an unsaved rule" : `Backtest rule ${name}`,
  })).mutation(({ ctx, input }) => rules.backtest(input, ctx.actor)),
});
