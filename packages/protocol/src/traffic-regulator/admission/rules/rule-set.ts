/** The regulator's screening rules: compiled once, indexed by operation and value, and with their hit counts. */
import { type ActiveRule, type RequestId, type RuleCounts, type RuleHit, ruleActions } from "@redoubt/shared";
import { normalInputOf } from "../../input-forms.ts";
import {
  type CompileExpression,
  type ExpressionError,
  expressionErrorText,
  RULE_STEPS_MAX,
  type RuleRequest,
  RuleScope,
} from "../../rule-language.ts";
import type { RegulatedApplication } from "../../types.ts";
import { RuleIndex } from "./rule-index.ts";
import { RuleMatcher } from "./rule-matcher.ts";

/** Recent hits that are shown per rule. @limit Screening rules */
const RECENT_HITS_MAX = 10;

interface Counts {
  counter: string | undefined;
  hits: number;
  errors: number;
  lastError: ExpressionError | undefined;
  /** Oldest first. */
  readonly recent: RuleHit[];
}

interface Entry {
  readonly rule: ActiveRule;
  /** A string: why the rule does not compile. */
  readonly matcher: RuleMatcher | string;
  readonly counts: Counts;
}

/** Entries of one shape, because every request reads many of them. */
interface Applied {
  readonly rule: ActiveRule;
  readonly matcher: RuleMatcher;
  readonly counts: Counts;
  readonly until: number;
  readonly isCounting: boolean;
}

/** The strongest rule that matched. */
export interface Ruling {
  readonly rule: ActiveRule;
  readonly retryAfterMs: number;
  readonly error: ExpressionError | undefined;
}

const predicateOf = ({ expression, rate }: ActiveRule): string =>
  JSON.stringify([expression, rate?.limit, rate?.seconds, rate?.per]);

const indexOf = (rules: readonly Applied[]): RuleIndex<Applied> =>
  new RuleIndex(rules, ({ matcher }) => matcher.prefilters);

export class RuleSet {
  readonly #compile: CompileExpression | undefined;
  #entries = new Map<string, Entry>();
  /** Strongest action first. An operation's list includes the rules for all operations. */
  #byOperation = new Map<string, RuleIndex<Applied>>();
  #general = indexOf([]);
  /** The rate rules that allowed the request that was screened last. */
  #uncharged: { readonly requestId: RequestId; readonly matchers: RuleMatcher[] } | undefined;

  constructor(compile: CompileExpression | undefined) {
    this.#compile = compile;
  }

  /** A rule keeps its counts, and also its senders' rates unless its expression or rate has changed. */
  configure(rules: readonly ActiveRule[] = []): void {
    this.#entries = new Map(rules.map((rule) => [rule.id, this.#entryFor(rule)]));
    const applied = [...this.#entries.values()]
      .flatMap(({ rule, matcher, counts }): Applied[] => {
        if (typeof matcher === "string") return [];
        const until = rule.until ?? Number.POSITIVE_INFINITY;
        return [{ rule, matcher, counts, until, isCounting: rule.action === "count" }];
      })
      .sort((one, other) => strengthOf(one) - strengthOf(other));
    this.#general = indexOf(applied.filter(({ matcher }) => matcher.operations === undefined));
    const operations = new Set(applied.flatMap(({ matcher }) => matcher.operations ?? []));
    this.#byOperation = new Map(
      [...operations].map((operation) => [
        operation,
        indexOf(applied.filter(({ matcher }) => matcher.appliesTo(operation))),
      ]),
    );
  }

  #entryFor(rule: ActiveRule): Entry {
    const known = this.#entries.get(rule.id);
    if (known && predicateOf(known.rule) === predicateOf(rule)) return { ...known, rule };
    const counts = known?.counts ?? { counter: undefined, hits: 0, errors: 0, lastError: undefined, recent: [] };
    counts.lastError = undefined;
    const compiled = this.#compile?.(rule.expression);
    if (compiled?.ok) return { rule, matcher: new RuleMatcher(compiled.value, rule.rate), counts };
    return { rule, matcher: compiled ? expressionErrorText(compiled.error) : "rules are not supported", counts };
  }

  /** Evaluates every rule that may match the request, and counts the hits. */
  screen(
    request: RuleRequest & { readonly requestId: RequestId },
    roles: readonly string[],
    { now, wall }: { readonly now: number; readonly wall: number },
    application: RegulatedApplication,
  ): Ruling | undefined {
    this.#uncharged = undefined;
    const index = this.#byOperation.get(request.operation) ?? this.#general;
    if (index.rules.length === 0) return undefined;
    const scope = new RuleScope(request, roles, (sent) => normalInputOf(application, sent));
    let ruling: Ruling | undefined;
    let hit: RuleHit | undefined;
    let isRefilled = false;
    for (const { rule, matcher, counts, until, isCounting } of index.candidates(scope)) {
      if (until <= wall) continue;
      if (isCounting && !isRefilled) {
        scope.steps = RULE_STEPS_MAX;
        isRefilled = true;
      }
      const { isMatch, error, retryAfterMs, isWithinRate } = matcher.test(scope, now);
      if (isWithinRate) {
        this.#uncharged ??= { requestId: request.requestId, matchers: [] };
        this.#uncharged.matchers.push(matcher);
      }
      if (error) {
        counts.errors++;
        counts.lastError = error;
      }
      if (!isMatch) continue;
      ruling ??= { rule, retryAfterMs, error };
      const { requestId, operation, clientId, address } = request;
      hit ??= { requestId, operation, clientId, address, outcome: rule.action, at: Math.trunc(wall) };
      counts.hits++;
      if (counts.recent.push(hit) > RECENT_HITS_MAX) counts.recent.shift();
    }
    return ruling;
  }

  /** Counts the request that was just screened against the rules' rates. */
  charge(request: RuleRequest & { readonly requestId: RequestId }, now: number): void {
    if (this.#uncharged?.requestId !== request.requestId) return;
    for (const matcher of this.#uncharged.matchers) matcher.charge(request, now);
    this.#uncharged = undefined;
  }

  report(makeKey: () => string): RuleCounts[] {
    return [...this.#entries.values()].map(({ rule: { id, revision }, matcher, counts }) => {
      counts.counter ??= makeKey().slice(0, 16);
      const { counter, hits, errors, lastError, recent } = counts;
      return {
        id,
        revision,
        counter,
        hits,
        errors,
        ...(lastError ? { lastError: expressionErrorText(lastError) } : {}),
        ...(typeof matcher === "string" ? { problem: matcher } : {}),
        recent: recent.toReversed(),
      };
    });
  }
}

/** Of two rules that reject, one without a rate comes first: its answer does not invite a retry. */
const strengthOf = ({ rule }: Applied): number => 2 * ruleActions.indexOf(rule.action) + (rule.rate ? 1 : 0);
