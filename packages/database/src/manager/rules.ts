/** Screening rules, with their hit counts and their history. */
import { Prisma, type ScreeningRule, type ScreeningRuleChange } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { storableJson, storableText } from "./storable.ts";

export type RuleRow = ScreeningRule;
type RuleChangeRow = ScreeningRuleChange;

/** What a new manager reads of a rule, to configure the regulator. */
export type StoredRule = Pick<
  RuleRow,
  "id" | "name" | "description" | "expression" | "rate" | "action" | "holdSeconds" | "mode" | "revision" | "expiresAt"
>;

type Json<Row, Field extends keyof Row> = Omit<Row, Field> & { readonly [Each in Field]: unknown };

/** Everything that an administrator's change sets. */
export type RuleWrite = Json<
  Omit<RuleRow, "operation" | "hits" | "errors" | "lastHitAt" | "counted">,
  "expression" | "rate" | "backtest"
>;

export interface RuleEdit {
  readonly written: readonly RuleWrite[];
  readonly removedIds: readonly string[];
  readonly history: readonly Json<RuleChangeRow, "definition">[];
}

type RuleTotals = Json<Pick<RuleRow, "id" | "hits" | "errors" | "lastHitAt" | "counted">, "counted">;

const nullableJson = (value: unknown) => (value === null ? Prisma.DbNull : storableJson(value));

export class RuleRepository extends Repository {
  async list(): Promise<RuleRow[]> {
    return this.client.screeningRule.findMany({ orderBy: { name: "asc" } });
  }

  /** Atomic and idempotent. */
  async edit({ written, removedIds, history }: RuleEdit): Promise<void> {
    const upserts = written.map((rule) => {
      const data = {
        ...rule,
        expression: storableJson(rule.expression),
        rate: nullableJson(rule.rate),
        backtest: nullableJson(rule.backtest),
      };
      return { where: { id: rule.id }, create: data, update: data, select: { id: true } };
    });
    const changes = history.map((change) => ({
      ...change,
      definition: storableJson(change.definition),
      reason: change.reason === null ? null : storableText(change.reason),
    }));
    await this.atomically(({ screeningRule, screeningRuleChange }) => [
      screeningRule.deleteMany({ where: { id: { in: [...removedIds] } } }),
      ...upserts.map((upsert) => screeningRule.upsert(upsert)),
      screeningRuleChange.createMany({ data: changes, skipDuplicates: true }),
    ]);
  }

  async setTotals({ id, hits, errors, lastHitAt, counted }: RuleTotals): Promise<void> {
    const data = { hits, errors, lastHitAt, counted: storableJson(counted) };
    await this.client.screeningRule.updateMany({ where: { id }, data });
  }

  async setBacktest(ids: readonly string[], backtest: unknown): Promise<void> {
    await this.client.screeningRule.updateMany({
      where: { id: { in: [...ids] } },
      data: { backtest: storableJson(backtest) },
    });
  }

  /** Newest first; of all rules unless one is named. */
  async history(name: string | undefined, limit: number): Promise<RuleChangeRow[]> {
    return this.client.screeningRuleChange.findMany({
      where: name === undefined ? {} : { name },
      orderBy: [{ at: "desc" }, { revision: "desc" }],
      take: limit,
    });
  }
}
