import type { RuleRow } from "@redoubt/database";
import { expect, test } from "vitest";
import { planEdit, type RuleOrder } from "./rule-edits.ts";
import { activeRules, predicateKey, withCounts } from "./rule-rows.ts";
import { type RuleBacktest, type RuleDefinition, ruleDefinitionSchema } from "./types.ts";

const author = { name: "ann", origin: "console", reason: null, at: new Date(0) };
const figures: RuleBacktest = { at: "", verified: { scanned: 9, matched: 0 }, quarantined: { scanned: 1, matched: 1 } };
const rule = (more: Partial<RuleDefinition> = {}): RuleDefinition =>
  ruleDefinitionSchema.parse({ name: "negative", expression: "input.amount < 0", action: "reject", ...more });

function plan(
  rows: RuleRow[],
  definitions: RuleDefinition[],
  untested: RuleOrder["untested"],
  tested?: RuleDefinition,
) {
  const backtests = new Map(tested ? [[predicateKey(tested), figures]] : []);
  const { edit, outcome } = planEdit(rows, { definitions, removed: [], untested }, backtests, author);
  const written = edit.written.map((write) => ({ ...write, hits: 0n, errors: 0n, counted: null }) as RuleRow);
  return { outcome, history: edit.history, written };
}

test("a rule is enforced only after a backtest of the same expression and rate", () => {
  const enforced = rule({ mode: "enforce" });
  expect(() => plan([], [enforced], "refuse")).toThrow("Backtest rule negative before you enforce it");
  const { written } = plan([], [rule()], "refuse", rule());
  expect(activeRules(written)).toMatchObject([{ action: "count" }]);
  expect(activeRules(plan(written, [enforced], "refuse").written)).toMatchObject([{ action: "reject", revision: 2 }]);
  for (const edit of [{ expression: "true" }, { rate: { limit: 1, seconds: 1, per: "all" } as const }])
    expect(() => plan(written, [{ ...enforced, ...edit }], "refuse")).toThrow("Backtest");
});

test("an import puts untested rules in shadow mode, and leaves alone those that have not changed", () => {
  const enforced = rule({ mode: "enforce" });
  const { written } = plan([], [enforced], "enforce");
  const { outcome, history } = plan(written, [enforced, { ...enforced, name: "other" }], "shadow");
  expect(outcome).toEqual({
    created: ["other"],
    changed: [],
    unchanged: ["negative"],
    removed: [],
    shadowed: ["other"],
  });
  expect(history).toMatchObject([{ name: "other", change: "created", by: "ann", definition: { mode: "shadow" } }]);
});

test("an invalid expression names its rule and position, and the rules' total size is limited", () => {
  expect(() => plan([], [rule(), rule({ name: "bad", expression: "input.a <" })], "shadow")).toThrow(
    "rule bad: expression: line 1, column 10: the expression ends too early",
  );
  const long = Array.from({ length: 60 }, (_, index) => rule({ name: `r${index}`, expression: "true".padEnd(4_000) }));
  expect(() => plan([], long, "shadow")).toThrow("at most 200 KiB");
});

test("hits are added once, also when the regulator starts to count again", () => {
  let row = plan([], [rule()], "refuse").written[0] as RuleRow;
  const totals = (["a 3", "a 3", "a 5", "a 4", "b 1"] as const).map((report) => {
    const [counter = "", hits] = report.split(" ");
    row = withCounts(row, { id: row.id, revision: 1, counter, hits: Number(hits), errors: 0, recent: [] }) ?? row;
    return Number(row.hits);
  });
  expect(totals).toEqual([3, 3, 5, 5, 6]);
});
