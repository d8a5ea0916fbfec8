/**
 * The screening rules. The manager's database holds them; the regulator gets them with its configuration, and journals
 * and replicates them with it. Hits are counted by the regulator and added up here.
 */
import { setTimeout } from "node:timers/promises";
import type { ContractJson } from "@redoubt/application/internal";
import type { ManagerOpening, RuleRow } from "@redoubt/database";
import { type ExpressionError, expressionErrorText, RuleMatcher, RuleScope } from "@redoubt/protocol";
import { type RuleCounts, trimOldest } from "@redoubt/shared";
import { checkInputFields, compileExpression } from "../../../adapters/rule-language/index.ts";
import { inputFormsOf } from "../../../applications/input-forms.ts";
import { type Actor, AdministrationError, UnconfirmedOrder } from "../../api/actor.ts";
import { checkPreview, previewIdOf } from "../../api/previews.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { Backtests } from "../backtest/backtests.ts";
import type { Backtest } from "../backtest/types.ts";
import { type Author, compileOrRefuse, planEdit, type RuleOrder } from "./rule-edits.ts";
import { activeRules, definitionOf, predicateKey, showRule, summaryOf, withCounts } from "./rule-rows.ts";
import {
  type ExpressionCheck,
  RULE_FILE_FORMAT,
  type Rule,
  type RuleBacktest,
  type RuleChange,
  type RuleDefinition,
  type RuleFile,
  type RuleImport,
  type RuleList,
  type RulePredicate,
} from "./types.ts";

/** A regulator that crashes loses the hits of at most this long. */
const COUNT_EVERY_MS = 5_000;
const CONFIRM_TIMEOUT_MS = 6_000;
const CONFIRM_RETRY_MS = 200;
const BACKTESTS_REMEMBERED_MAX = 1_000;
const ORIGINS = { console: "console", local: "command line", token: "API token" } as const;

export interface RulesParts {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly regulator: Pick<RegulatorLink, "setRules" | "readRuleCounts" | "readInputs">;
  readonly applications: {
    readonly current: string;
    contractOf(hash: string): ContractJson;
  };
  readonly server: {
    readonly log: { error(fields: object, message: string): void };
    regularly(work: () => void, everyMs: number): void;
  };
}

interface Change {
  readonly reason?: string | undefined;
  /** Enforce even without a backtest. */
  readonly skipBacktest?: boolean | undefined;
}

interface Seen {
  readonly name: string;
  readonly revision?: number | undefined;
}

interface Previewed {
  readonly previewId?: string | undefined;
}

export class Rules {
  readonly backtests: Backtests;
  readonly #parts: RulesParts;
  /** Completed backtests by predicate, also those of rules that have not been saved. */
  readonly #backtested = new Map<string, RuleBacktest>();
  /** Reads and changes run one after the other, so that hits are added once and the last change wins. */
  #queue: Promise<unknown> = Promise.resolve();
  #queued = 0;
  #hasActiveRules = false;

  constructor(parts: RulesParts) {
    this.#parts = parts;
    this.backtests = new Backtests(
      (log, after) => parts.regulator.readInputs(log, after),
      (error) => parts.server.log.error({ error: String(error) }, "a backtest failed"),
    );
  }

  /** Must precede the first configuration, which would otherwise remove the regulator's rules. */
  open({ rules }: Pick<ManagerOpening, "rules">): void {
    this.#send(rules);
    this.#parts.server.regularly(() => {
      // An unavailable database is reported elsewhere, and the next round adds these hits.
      if (this.#hasActiveRules && this.#queued === 0) this.list().catch(() => undefined);
    }, COUNT_EVERY_MS);
  }

  async list(): Promise<RuleList> {
    const counts = await this.#readCounts();
    return this.#serially(async () => show(await this.#addCounts(await this.#load(), counts), counts));
  }

  check(expression: string): ExpressionCheck {
    const compiled = compileExpression(expression);
    if (!compiled.ok) return invalid(compiled.error);
    const { applications } = this.#parts;
    const known = applications.contractOf(applications.current).operations;
    const { operations } = compiled.value;
    const warnings = (operations ?? [])
      .filter((name) => !Object.hasOwn(known, name))
      .map((name) => `The application has no operation "${name}".`);
    if (operations?.length === 0) warnings.push("No operation can satisfy this expression.");
    const inputs = new Map(Object.entries(known).map(([name, { input }]) => [name, input]));
    const fields = checkInputFields(expression, inputs);
    return fields.error ? invalid(fields.error) : { error: null, warnings: [...warnings, ...fields.warnings] };
  }

  /** @param revision the revision that was edited; null to create a rule */
  async save(change: Change & { rule: RuleDefinition; revision: number | null }, actor: Actor): Promise<Rule> {
    const { rule, revision } = change;
    const { list } = await this.#edit(authorOf(actor, change), (rows) => {
      const row = revision === null ? rows.find(({ name }) => name === rule.name) : findSeen(rows, rule.name, revision);
      if (row && revision === null)
        throw new AdministrationError("conflict", `name: a rule named ${rule.name} already exists.`, "name");
      const isNewExpiry = rule.expiresAt !== null && rule.expiresAt !== row?.expiresAt?.toISOString();
      if (isNewExpiry && Date.parse(rule.expiresAt ?? "") <= Date.now())
        throw new AdministrationError("invalid", "expiresAt: expected a time in the future.", "expiresAt");
      return { definitions: [rule], removed: [], untested: change.skipBacktest ? "enforce" : "refuse" };
    });
    return find(list.rules, rule.name);
  }

  async setMode(change: Change & Seen & Pick<RuleDefinition, "mode">, actor: Actor): Promise<Rule> {
    const { name, mode, skipBacktest } = change;
    const { list } = await this.#edit(authorOf(actor, change), (rows) => {
      const { expiresAt } = findSeen(rows, name, change.revision);
      if (mode === "enforce" && expiresAt !== null && expiresAt.getTime() <= Date.now())
        throw new AdministrationError("refused", `Rule ${name} has expired; give it a new expiry first.`);
      const definition = { ...definitionOf(find(rows, name)), mode };
      return { definitions: [definition], removed: [], untested: skipBacktest ? "enforce" : "refuse" };
    });
    return find(list.rules, name);
  }

  async remove(change: Change & Seen, actor: Actor): Promise<{ name: string }> {
    const { name } = change;
    await this.#edit(authorOf(actor, change), (rows) => ({
      definitions: [],
      removed: [findSeen(rows, name, change.revision)],
      untested: "refuse",
    }));
    return { name };
  }

  async export(): Promise<RuleFile> {
    const rows = await this.#parts.database.answering((store) => store.rules.list());
    return { format: RULE_FILE_FORMAT, rules: rows.map(definitionOf) };
  }

  /** Creates and updates rules by name, all or none. `prune` also removes the rules that the file lacks. */
  async import(
    change: Change & { file: RuleFile; prune: boolean; dryRun: boolean } & Previewed,
    actor: Actor,
  ): Promise<RuleImport & { previewId?: string }> {
    const { file, prune, dryRun, skipBacktest } = change;
    const names = file.rules.map(({ name }) => name);
    const repeated = names.find((name, index) => names.indexOf(name) !== index);
    if (repeated !== undefined)
      throw new AdministrationError("invalid", `file: two rules are named ${repeated}.`, "file");
    const author = { ...authorOf(actor, change), origin: "import" };
    const orderOf = (rows: readonly RuleRow[]): RuleOrder => ({
      definitions: file.rules,
      removed: prune ? rows.filter(({ name }) => !names.includes(name)) : [],
      untested: skipBacktest ? "enforce" : "shadow",
    });
    const previewOf = (rows: readonly RuleRow[]) => {
      const { outcome, edit } = planEdit(rows, orderOf(rows), this.#backtested, author);
      const edits = edit.history.map((each) => [each.change, each.revision, each.definition]);
      return { outcome, previewId: previewIdOf(edits) };
    };
    if (dryRun) {
      const { outcome, previewId } = previewOf(await this.#parts.database.answering((store) => store.rules.list()));
      return { ...outcome, previewId };
    }
    const { outcome } = await this.#edit(author, (rows) => {
      if (change.previewId !== undefined) checkPreview(change.previewId, previewOf(rows).previewId);
      return orderOf(rows);
    });
    return outcome;
  }

  /** Newest first. A removed rule keeps its history. */
  async history(name: string | undefined, limit: number): Promise<RuleChange[]> {
    const rows = await this.#parts.database.answering((store) => store.rules.history(name, limit));
    return rows.map(({ id: _id, change, definition: stored, at, ...row }) => {
      const definition = stored as RuleDefinition;
      const summary = summaryOf(definition);
      return { ...row, change: change as RuleChange["change"], definition, summary, at: at.toISOString() };
    });
  }

  /** Backtests a predicate, saved or not, with the matcher that the regulator enforces with. */
  backtest(predicate: RulePredicate & { name?: string | undefined }, actor: Actor): Backtest {
    const matcher = new RuleMatcher(compileOrRefuse(predicate.expression), predicate.rate ?? undefined);
    const { applications } = this.#parts;
    const { normaliseInput } = inputFormsOf(applications.contractOf(applications.current));
    // Requests are logged as they complete, which is not quite the order in which they arrived.
    let clock = 0;
    return this.backtests.start(
      {
        subject: predicate.name === undefined ? "an unsaved rule" : `rule ${predicate.name}`,
        matches: (request, reportError) => {
          if (!matcher.appliesTo(request.operation)) return false;
          clock = Math.max(clock, request.at);
          const scope = new RuleScope(request, request.roles, (sent) => normaliseInput(sent.operation, sent.inputText));
          const { isMatch, error } = matcher.match(scope, clock);
          if (error) reportError(expressionErrorText(error));
          return isMatch;
        },
        onDone: (result) => this.#serially(() => this.#recordBacktest(predicateKey(predicate), result)),
      },
      actor.name,
    );
  }

  async #recordBacktest(key: string, { verified, quarantined }: Backtest): Promise<void> {
    const figures: RuleBacktest = {
      at: new Date().toISOString(),
      verified: { scanned: verified.scanned, matched: verified.matched },
      quarantined: { scanned: quarantined.scanned, matched: quarantined.matched },
    };
    this.#backtested.set(key, figures);
    trimOldest(this.#backtested, BACKTESTS_REMEMBERED_MAX);
    const ids = (await this.#load()).filter((row) => predicateKey(definitionOf(row)) === key).map(({ id }) => id);
    if (ids.length > 0) await this.#parts.database.answering((store) => store.rules.setBacktest(ids, figures));
  }

  /** Stores a change, and resolves once the regulator applies it. */
  async #edit(author: Author, orderOf: (rows: readonly RuleRow[]) => RuleOrder) {
    // The regulator forgets the counts of a rule that is switched off.
    const countsBefore = await this.#readCounts();
    return this.#serially(async () => {
      const before = await this.#addCounts(await this.#load(), countsBefore);
      const { edit, outcome } = planEdit(before, orderOf(before), this.#backtested, author);
      if (edit.history.length > 0) await this.#parts.database.answering((store) => store.rules.edit(edit));
      const rows = await this.#load();
      return { outcome, list: show(rows, await this.#confirm(rows)) };
    });
  }

  async #confirm(rows: readonly RuleRow[]): Promise<readonly RuleCounts[]> {
    const revisionsOf = (rules: readonly { id: string; revision: number }[]): string =>
      rules.map(({ id, revision }) => `${id}/${revision}`).join();
    const deadline = performance.now() + CONFIRM_TIMEOUT_MS;
    while (performance.now() < deadline) {
      const counts = await this.#readCounts();
      if (counts && revisionsOf(counts) === revisionsOf(activeRules(rows))) return counts;
      await setTimeout(CONFIRM_RETRY_MS);
    }
    throw new UnconfirmedOrder(
      "The change is saved, but the traffic regulator has not confirmed it. It takes effect when the regulator is back.",
    );
  }

  /** Also sends the rules, in case a write succeeded although it reported an error. */
  async #load(): Promise<RuleRow[]> {
    const rows = await this.#parts.database.answering((store) => store.rules.list());
    this.#send(rows);
    return rows;
  }

  #send(rows: ManagerOpening["rules"]): void {
    const rules = activeRules(rows);
    this.#hasActiveRules = rules.length > 0;
    this.#parts.regulator.setRules(rules);
  }

  #readCounts(): Promise<readonly RuleCounts[] | null> {
    return this.#parts.regulator.readRuleCounts().catch(() => null);
  }

  async #addCounts(rows: readonly RuleRow[], counts: readonly RuleCounts[] | null): Promise<RuleRow[]> {
    const counted: RuleRow[] = [];
    for (const row of rows) {
      const reported = counts?.find(({ id }) => id === row.id);
      const updated = reported && withCounts(row, reported);
      if (updated) await this.#parts.database.answering((store) => store.rules.setTotals(updated));
      counted.push(updated ?? row);
    }
    return counted;
  }

  #serially<Value>(work: () => Promise<Value>): Promise<Value> {
    this.#queued++;
    const result = this.#queue.then(work).finally(() => this.#queued--);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

const invalid = ({ line, column, start, end, cause }: ExpressionError): ExpressionCheck => ({
  error: { line, column, start, end, cause },
  warnings: [],
});

const authorOf = ({ name, via }: Actor, { reason }: Change): Author => ({
  name,
  origin: ORIGINS[via],
  reason: reason ?? null,
  at: new Date(),
});

function find<Named extends { readonly name: string }>(rules: readonly Named[], name: string): Named {
  const found = rules.find((rule) => rule.name === name);
  if (!found) throw new AdministrationError("not-found", `name: there is no rule named ${name}.`, "name");
  return found;
}

function show(rows: readonly RuleRow[], counts: readonly RuleCounts[] | null): RuleList {
  const now = new Date();
  const rules = rows.map((row) =>
    showRule(row, counts?.find(({ id }) => id === row.id) ?? (counts ? undefined : null), now),
  );
  return { asOf: now.toISOString(), isRegulatorReachable: counts !== null, rules };
}

function findSeen(rows: readonly RuleRow[], name: string, revision: number | undefined): RuleRow {
  const row = find(rows, name);
  if (revision === undefined || row.revision === revision) return row;
  throw new AdministrationError(
    "conflict",
    `${row.updatedBy} has changed rule ${name} in the meantime. Open it again and repeat your change.`,
  );
}
