/** `redoubt rule`: screening rules, their backtests and history, and import and export. */
import { readFileSync } from "node:fs";
import { parseJsonFile, type RuleAction, type RuleMode } from "@redoubt/shared";
import { type Command, Option } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import {
  note,
  print,
  printAdvice,
  printJson,
  printPreviewId,
  printResult,
  printTable,
  shortened,
} from "../../output.ts";
import { type CommonOptions, previewOption, subcommand, wholeNumber, withCommonOptions } from "../shared-options.ts";
import { backtestLines, followBacktest } from "./backtest.ts";
import {
  type ChangeOptions,
  checkExpression,
  type DefinitionOptions,
  type PredicateOptions,
  type Rule,
  rateOf,
  settingsOf,
  withDefinition,
  withRate,
  withReason,
  withSkipBacktest,
} from "./rule-options.ts";

/** Slightly less than the administration API accepts in one call. */
const IMPORT_BYTES_MAX = 250 * 1024;

export function registerRule(program: Command): void {
  const rule = program.command("rule").description("manage screening rules, which reject, hold or count requests");
  registerReading(rule);
  registerWriting(rule);
  registerModes(rule);
  registerTesting(rule);
  registerFiles(rule);
}

async function findRule(administration: Administration, name: string): Promise<Rule> {
  const found = (await administration.rules.list.query()).rules.find((rule) => rule.name === name);
  if (!found) throw new CommandFailure(`there is no rule named ${name}; redoubt rule list shows them all`);
  return found;
}

const modeOf = ({ mode, isExpired }: Rule): string => (isExpired ? "expired" : mode);
const oneLine = (text: string): string => text.trim().replace(/\s*\n\s*/g, " ");
const brief = (text: string): string => (text.length > 80 ? `${text.slice(0, 79)}…` : text);

function registerReading(rule: Command): void {
  subcommand(rule, "list", "list the rules with their modes and hits").action(async (options: CommonOptions) => {
    const list = await apiOf(options.data).rules.list.query();
    if (options.json) return printJson(list);
    printTable(
      ["rule", "mode", "action", "rate", "hits", "errors", "expression"],
      list.rules.map((each) => {
        const { name, action, rate, hits, errors, expression } = each;
        const rateText = rate ? `${rate.limit}/${rate.seconds}s per ${rate.per}` : "";
        return [name, modeOf(each), action, rateText, hits, errors, brief(oneLine(expression))];
      }),
    );
    for (const { name, problem } of list.rules) if (problem !== null) note(`warning: ${name}: ${problem}`);
    if (!list.isRegulatorReachable) note("warning: the traffic regulator does not answer, so hits may be missing");
  });
  subcommand(rule, "show <name>", "show a rule with its origin and recent hits").action(
    async (name: string, options: CommonOptions) => {
      const found = await administer(options.data, (administration) => findRule(administration, name));
      return options.json ? printJson(found) : printRule(found);
    },
  );
  subcommand(rule, "history [name]", "list the changes of one rule or of all, newest first")
    .option("--limit <count>", "number of changes", wholeNumber(1, 500), 100)
    .action(async (name: string | undefined, { data, json, limit }: CommonOptions & { limit: number }) => {
      const changes = await apiOf(data).rules.history.query({ name, limit });
      if (json) return printJson(changes);
      printTable(
        ["at", "rule", "revision", "change", "by", "mode", "action", "expression", "reason"],
        changes.map(({ at, name: changed, revision, change, by, definition: { mode, action, expression }, reason }) => {
          return [at, changed, revision, change, by, mode, action, brief(oneLine(expression)), reason ?? ""];
        }),
      );
    });
}

function printRule(rule: Rule): void {
  const { backtest, lastHitAt, lastError } = rule;
  const tested = ({ matched, scanned }: { matched: number; scanned: number }): string => `${matched} of ${scanned}`;
  const facts = {
    rule: `${rule.name}, revision ${rule.revision}`,
    description: oneLine(rule.description),
    expression: oneLine(rule.expression),
    action: rule.summary,
    mode: modeOf(rule),
    problem: rule.problem,
    expires: rule.expiresAt ?? "never",
    created: `${rule.createdAt} by ${rule.createdBy} (${rule.origin})`,
    changed: `${rule.updatedAt} by ${rule.updatedBy}`,
    backtest: backtest
      ? `matched ${tested(backtest.verified)} verified and ${tested(backtest.quarantined)} quarantined requests at ${backtest.at}`
      : "none",
    hits: `${rule.hits}${lastHitAt === null ? "" : `, last at ${lastHitAt}`}`,
    errors: `${rule.errors}${lastError === null ? "" : `, last at ${lastError}`}`,
  };
  for (const [title, text] of Object.entries(facts)) if (text) print(`${title.padEnd(13)}${text}`);
  if (rule.recentHits.length === 0) return;
  printTable(
    ["recent hit", "at", "operation", "client", "address", "outcome"],
    rule.recentHits.map((hit) => [
      shortened(hit.requestId),
      hit.at,
      hit.operation,
      hit.client,
      hit.address,
      hit.outcome,
    ]),
  );
}

function report(rule: Rule, { json }: CommonOptions): void {
  const { name, mode, summary, action, backtest, problem } = rule;
  if (problem !== null) note(`warning: ${problem}`);
  const state = { enforce: `is enforced: ${summary}`, shadow: "is in shadow mode: it only counts hits", off: "is off" };
  printResult(json, rule, `rule ${name} ${rule.isExpired ? "has expired" : state[mode]}`);
  if (!json && mode === "shadow" && action !== "count")
    printAdvice(`next: redoubt rule ${backtest ? "enforce" : "backtest"} ${name}`);
}

function registerWriting(rule: Command): void {
  withDefinition(
    rule.command("add <name> <expression>").description("add a rule with a CEL expression, such as 'input.amount < 0'"),
    true,
  ).action(async (name: string, expression: string, options: DefinitionOptions & { action: RuleAction }) => {
    const { action, reason, skipBacktest } = options;
    const definition = { ...settingsOf(options), name, expression, action };
    const added = await administer(options.data, async (administration) => {
      await checkExpression(administration, expression);
      return administration.rules.save.mutate({ rule: definition, revision: null, reason, skipBacktest });
    });
    report(added, options);
  });
  withDefinition(rule.command("edit <name>").description("change a rule; omitted options stay as they are"), false)
    .option("--expression <text>", "the new expression")
    .option("--no-rate", "remove the rate")
    .addOption(new Option("--forever", "never expire").conflicts("for"))
    .action(async (name: string, options: DefinitionOptions) => {
      const edited = await administer(options.data, async (administration) => {
        const current = await findRule(administration, name);
        const { expression = current.expression, action = current.action, reason, skipBacktest } = options;
        // A saved expression may name a field that the current version lacks.
        if (expression !== current.expression) await checkExpression(administration, expression);
        const definition = { ...settingsOf(options, current), name, expression, action };
        return administration.rules.save.mutate({ rule: definition, revision: current.revision, reason, skipBacktest });
      });
      report(edited, options);
    });
  withReason(rule.command("remove <name>").description("remove a rule; its history stays")).action(
    async (name: string, { data, json, reason }: ChangeOptions) => {
      const removed = await apiOf(data).rules.remove.mutate({ name, reason });
      printResult(json, removed, `rule ${name} is removed`);
    },
  );
}

function registerModes(rule: Command): void {
  const modes: readonly (readonly [RuleMode, string])[] = [
    ["enforce", "carry out a rule's action; it must have been backtested"],
    ["shadow", "only count a rule's hits"],
    ["off", "switch a rule off"],
  ];
  for (const [mode, description] of modes) {
    const command = rule.command(`${mode} <name>`).description(description);
    (mode === "enforce" ? withSkipBacktest : withReason)(command).action(
      async (name: string, options: ChangeOptions) => {
        const { data, reason, skipBacktest } = options;
        const order = { name, mode, reason, skipBacktest };
        report(await apiOf(data).rules.setMode.mutate(order), options);
      },
    );
  }
}

function registerTesting(rule: Command): void {
  subcommand(rule, "check <expression>", "check an expression for errors").action(
    async (expression: string, { data, json }: CommonOptions) => {
      const warnings = await administer(data, (administration) => checkExpression(administration, expression));
      printResult(json, { isValid: true, warnings }, "the expression is valid");
    },
  );
  withCommonOptions(
    withRate(
      rule
        .command("backtest [name]")
        .description("show which verified and quarantined requests a rule would have matched")
        .option("--expression <text>", "test this expression, instead of the rule's or without a rule"),
    ).option("--no-rate", "test without the rule's rate"),
  ).action(async (name: string | undefined, options: PredicateOptions) => {
    if (name === undefined && options.expression === undefined)
      throw new CommandFailure("expected the name of a rule, or --expression", 2);
    const result = await administer(options.data, async (administration) => {
      const saved = name === undefined ? undefined : await findRule(administration, name);
      const expression = options.expression ?? saved?.expression ?? "";
      await checkExpression(administration, expression);
      const started = await administration.rules.backtest.mutate({
        name,
        expression,
        rate: rateOf(options, saved?.rate),
      });
      return followBacktest(administration, started.backtestId);
    });
    if (options.json) return printJson(result);
    for (const line of backtestLines(result)) print(line);
  });
}

type RuleFile = Parameters<Administration["rules"]["import"]["mutate"]>[0]["file"];

/** The manager validates the content. */
function readRuleFile(path: string): RuleFile {
  let content: unknown;
  try {
    content = parseJsonFile(readFileSync(path === "-" ? 0 : path));
  } catch (error) {
    throw new CommandFailure(`cannot read ${path} as JSON: ${(error as Error).message}`, 2);
  }
  if (Buffer.byteLength(JSON.stringify(content)) <= IMPORT_BYTES_MAX) return content as RuleFile;
  throw new CommandFailure(`${path} is too large: expected at most ${IMPORT_BYTES_MAX / 1024} KiB of rules`, 2);
}

function registerFiles(rule: Command): void {
  subcommand(rule, "export", "print all rules as JSON").action(async ({ data, json }: CommonOptions) => {
    const file = await apiOf(data).rules.export.query();
    process.stdout.write(`${JSON.stringify(file, null, json ? 0 : 2)}\n`);
  });
  withSkipBacktest(
    rule
      .command("import <file>")
      .description("create and update rules from an exported file; - reads standard input")
      .option("--prune", "also remove the rules that the file does not have")
      .option("--dry-run", "only report what would change")
      .addOption(previewOption()),
  ).action(async (path: string, options: ChangeOptions & { prune?: boolean; dryRun?: boolean; preview?: string }) => {
    const { data, json, prune, dryRun, reason, skipBacktest } = options;
    const order = { file: readRuleFile(path), prune, dryRun, reason, skipBacktest };
    const outcome = await apiOf(data).rules.import.mutate({ ...order, previewId: options.preview });
    if (json) return printJson(outcome);
    const { shadowed, previewId, ...changes } = outcome;
    if (dryRun) print("nothing was changed (dry run)");
    for (const [change, names] of Object.entries(changes)) print(`${change}: ${names.join(", ") || "none"}`);
    if (shadowed.length > 0) print(`in shadow mode until they are backtested and enforced: ${shadowed.join(", ")}`);
    if (previewId !== undefined) printPreviewId(previewId);
  });
}
