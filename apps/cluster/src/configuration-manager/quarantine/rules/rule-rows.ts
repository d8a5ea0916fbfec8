/** Converts stored rules to what the regulator applies and to what administrators see. */
import type { RuleRow, StoredRule } from "@redoubt/database";
import { type ActiveRule, formatDuration, type RuleCounts } from "@redoubt/shared";
import type { Rule, RuleBacktest, RuleDefinition, RulePredicate } from "./types.ts";

/** Rows were validated when they were written. The fields are in the order of an exported file. */
export function definitionOf(row: StoredRule): RuleDefinition {
  const rate = row.rate as RuleDefinition["rate"];
  return {
    name: row.name,
    description: row.description,
    expression: String(row.expression),
    rate: rate && { limit: rate.limit, seconds: rate.seconds, per: rate.per },
    action: row.action as RuleDefinition["action"],
    holdSeconds: row.holdSeconds,
    mode: row.mode as RuleDefinition["mode"],
    expiresAt: row.expiresAt?.toISOString() ?? null,
  };
}

export const predicateKey = ({ expression, rate }: RulePredicate): string =>
  JSON.stringify([expression.trim(), rate?.limit, rate?.seconds, rate?.per]);

export function activeRules(rows: readonly StoredRule[]): ActiveRule[] {
  return rows
    .filter(({ mode }) => mode !== "off")
    .map((row) => {
      const { name, expression, rate, action, holdSeconds, mode } = definitionOf(row);
      return {
        id: row.id,
        name,
        revision: row.revision,
        expression,
        action: mode === "enforce" ? action : "count",
        holdMs: holdSeconds * 1_000,
        ...(rate ? { rate } : {}),
        ...(row.expiresAt ? { until: row.expiresAt.getTime() } : {}),
      };
    });
}

const SCOPES = { client: "per client or user", address: "per address", all: "in total" } as const;

export function summaryOf({ action, rate, holdSeconds }: RuleDefinition): string {
  const beyond = rate && ` beyond ${rate.limit} in ${formatDuration(rate.seconds * 1_000)} ${SCOPES[rate.per]}`;
  const requests = `matching requests${beyond ?? ""}`;
  return {
    reject: `Reject ${requests}`,
    hold: `Hold ${requests} for review, for up to ${formatDuration(holdSeconds * 1_000)}`,
    suspect: `Run ${requests} in the suspect lane`,
    count: `Count ${requests}`,
  }[action];
}

/** @param counts the regulator's report on this rule; null if the regulator does not answer */
export function showRule(row: RuleRow, counts: RuleCounts | undefined | null, now: Date): Rule {
  const definition = definitionOf(row);
  const isBehind = counts !== null && (row.mode === "off" ? counts !== undefined : counts?.revision !== row.revision);
  return {
    ...definition,
    revision: row.revision,
    summary: summaryOf(definition),
    isExpired: row.expiresAt !== null && row.expiresAt <= now,
    origin: row.origin,
    createdBy: row.createdBy,
    createdAt: row.createdAt.toISOString(),
    updatedBy: row.updatedBy,
    updatedAt: row.updatedAt.toISOString(),
    hits: Number(row.hits),
    lastHitAt: row.lastHitAt?.toISOString() ?? null,
    errors: Number(row.errors),
    lastError: counts?.lastError ?? null,
    problem: isBehind ? "The traffic regulator has not applied this revision yet." : (counts?.problem ?? null),
    backtest: row.backtest as RuleBacktest | null,
    recentHits: (counts?.recent ?? []).map(({ clientId, at, ...hit }) => ({
      ...hit,
      client: clientId,
      at: new Date(at).toISOString(),
    })),
  };
}

/** The counts of a report that a row's totals already include. */
type Counted = Pick<RuleCounts, "counter" | "hits" | "errors">;

/** The row with the report's new hits and errors added; undefined if there are none. */
export function withCounts(row: RuleRow, { counter, hits, errors, recent }: RuleCounts): RuleRow | undefined {
  const stored = row.counted as Counted | null;
  const before = stored?.counter === counter ? stored : { hits: 0, errors: 0 };
  if (hits <= before.hits && errors <= before.errors) return undefined;
  return {
    ...row,
    hits: row.hits + BigInt(hits - before.hits),
    errors: row.errors + BigInt(errors - before.errors),
    lastHitAt: recent[0] ? new Date(recent[0].at) : row.lastHitAt,
    counted: { counter, hits, errors },
  };
}
