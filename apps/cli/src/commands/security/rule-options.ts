/** The flags that define a screening rule, and the errors of its expression. */
import { type RuleAction, type RuleMode, type RuleRate, rateScopes, ruleActions, ruleModes } from "@redoubt/shared";
import { type Command, Option } from "commander";
import type { Administration } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note } from "../../output.ts";
import { type CommonOptions, duration, rate, withCommonOptions } from "../shared-options.ts";

export type Rule = Awaited<ReturnType<Administration["rules"]["list"]["query"]>>["rules"][number];

export interface ChangeOptions extends CommonOptions {
  readonly reason?: string;
  readonly skipBacktest?: boolean;
}

export interface PredicateOptions extends CommonOptions {
  readonly expression?: string;
  /** False: `--no-rate`. */
  readonly rate?: Omit<RuleRate, "per"> | false;
  readonly per?: RuleRate["per"];
}

export interface DefinitionOptions extends ChangeOptions, PredicateOptions {
  readonly action?: RuleAction;
  readonly mode?: RuleMode;
  readonly description?: string;
  readonly holdFor?: number;
  readonly for?: number;
  readonly forever?: boolean;
}

export const withReason = (command: Command): Command =>
  withCommonOptions(command.option("--reason <text>", "reason to record in the history and the audit log"));

export const withSkipBacktest = (command: Command): Command =>
  withReason(command.option("--skip-backtest", "enforce without a backtest"));

export const withRate = (command: Command): Command =>
  command
    .option("--rate <requests/time>", "match only the requests beyond this rate, such as 100/10s", rate)
    .addOption(
      new Option("--per <sender>", "whose requests the rate counts together (default: client)").choices(rateScopes),
    );

export const withDefinition = (command: Command, isNew: boolean): Command =>
  withSkipBacktest(
    withRate(command)
      .addOption(
        new Option("--action <action>", "what happens to a matching request")
          .choices(ruleActions)
          .makeOptionMandatory(isNew),
      )
      .addOption(
        new Option("--mode <mode>", `shadow only counts hits${isNew ? " (default: shadow)" : ""}`).choices(ruleModes),
      )
      .option("--description <text>", "what the rule is for")
      .option(
        "--hold-for <duration>",
        `how long a held request waits for review${isNew ? " (default: 1h)" : ""}`,
        duration,
      )
      .option("--for <duration>", "expire after this time, such as 90s, 10m, 2h or 7d", duration),
  );

/** The rate after applying `--rate`, `--no-rate` and `--per` to the current one. */
export function rateOf({ rate: given, per }: PredicateOptions, current: RuleRate | null = null): RuleRate | null {
  const wanted = given ?? current;
  if (wanted) return { limit: wanted.limit, seconds: wanted.seconds, per: per ?? current?.per ?? "client" };
  if (per !== undefined) throw new CommandFailure("--per needs --rate", 2);
  return null;
}

/** The definition's other fields after applying the flags. An undefined field gets its default. */
export function settingsOf(options: DefinitionOptions, current?: Rule) {
  const expiry = options.for === undefined ? current?.expiresAt : new Date(Date.now() + options.for).toISOString();
  return {
    description: options.description ?? current?.description,
    rate: rateOf(options, current?.rate),
    holdSeconds: options.holdFor === undefined ? current?.holdSeconds : options.holdFor / 1_000,
    mode: options.mode ?? current?.mode,
    expiresAt: options.forever ? null : expiry,
  };
}

/** Prints the expression's warnings and returns them. For an error, it shows the place and fails. */
export async function checkExpression(administration: Administration, expression: string): Promise<string[]> {
  const { error, warnings } = await administration.rules.check.mutate({ expression });
  for (const warning of warnings) note(`warning: ${warning}`);
  if (!error) return warnings;
  const { line, column, start, end, cause } = error;
  const text = (expression.split("\n")[line - 1] ?? "").replaceAll("\t", " ");
  const marks = "^".repeat(Math.max(1, Math.min(end - start, text.length - column + 1)));
  note(`  ${text}`);
  note(`  ${" ".repeat(column - 1)}${marks}`);
  throw new CommandFailure(`expression: line ${line}, column ${column}: ${cause}`, 2);
}
