/** Plans changes to the rules as data. A dry run of an import describes the same plan that a real one stores. */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { RuleEdit, RuleRow, RuleWrite } from "@redoubt/database";
import { type CompiledExpression, expressionErrorText } from "@redoubt/protocol";
import { compileExpression } from "../../../adapters/rule-language/index.ts";
import { AdministrationError } from "../../api/actor.ts";
import { definitionOf, predicateKey } from "./rule-rows.ts";
import { type RuleBacktest, type RuleDefinition, type RuleImport, RULES_MAX } from "./types.ts";

/** All rules together, as JSON, so that an export fits into one call to import it. @limit Screening rules */
const RULES_BYTES_MAX = 200 * 1024;

export interface Author {
  readonly name: string;
  readonly origin: string;
  readonly reason: string | null;
  readonly at: Date;
}

export interface RuleOrder {
  readonly definitions: readonly RuleDefinition[];
  readonly removed: readonly RuleRow[];
  /** What to do with a rule that is to be enforced without a backtest. */
  readonly untested: "refuse" | "shadow" | "enforce";
}

export function compileOrRefuse(expression: string, where = ""): CompiledExpression {
  const compiled = compileExpression(expression);
  if (compiled.ok) return compiled.value;
  throw new AdministrationError("invalid", `${where}expression: ${expressionErrorText(compiled.error)}`, "expression");
}

const hasEffect = ({ mode, action }: RuleDefinition): boolean => mode === "enforce" && action !== "count";

/** @param backtests completed backtests by {@link predicateKey} */
export function planEdit(
  rows: readonly RuleRow[],
  { definitions, removed, untested }: RuleOrder,
  backtests: ReadonlyMap<string, RuleBacktest>,
  author: Author,
): { readonly edit: RuleEdit; readonly outcome: RuleImport } {
  const outcome: RuleImport = { created: [], changed: [], unchanged: [], removed: [], shadowed: [] };
  const written: RuleWrite[] = [];
  const history: RuleEdit["history"][number][] = [];
  const after = new Map(rows.map((row) => [row.name, definitionOf(row)]));
  const note = (change: "created" | "changed" | "removed", definition: RuleDefinition, revision: number): void => {
    const { name: by, reason, at } = author;
    outcome[change].push(definition.name);
    history.push({ id: randomUUID(), name: definition.name, revision, change, definition, by, reason, at });
  };
  for (const wanted of definitions) {
    const row = rows.find(({ name }) => name === wanted.name);
    const before = row && definitionOf(row);
    const isSamePredicate = before !== undefined && predicateKey(before) === predicateKey(wanted);
    if (!isSamePredicate) compileOrRefuse(wanted.expression, definitions.length > 1 ? `rule ${wanted.name}: ` : "");
    const backtest = backtests.get(predicateKey(wanted)) ?? (isSamePredicate ? row?.backtest : null) ?? null;
    const needsBacktest = hasEffect(wanted) && backtest === null && !(isSamePredicate && hasEffect(before));
    if (needsBacktest && untested === "refuse")
      throw new AdministrationError(
        "refused",
        `Backtest rule ${wanted.name} before you enforce it: this expression and rate have not been tested yet.`,
      );
    const isShadowed = needsBacktest && untested === "shadow";
    if (isShadowed) outcome.shadowed.push(wanted.name);
    const definition: RuleDefinition = isShadowed ? { ...wanted, mode: "shadow" } : wanted;
    if (isDeepStrictEqual(before, definition)) {
      outcome.unchanged.push(wanted.name);
      continue;
    }
    const write = writeOf(definition, row, backtest, author);
    written.push(write);
    after.set(definition.name, definition);
    note(row ? "changed" : "created", definition, write.revision);
  }
  for (const row of removed) {
    after.delete(row.name);
    note("removed", definitionOf(row), row.revision + 1);
  }
  checkSize([...after.values()]);
  return { edit: { written, removedIds: removed.map(({ id }) => id), history }, outcome };
}

function writeOf(definition: RuleDefinition, row: RuleRow | undefined, backtest: unknown, author: Author): RuleWrite {
  return {
    ...definition,
    id: row?.id ?? randomUUID(),
    expiresAt: definition.expiresAt === null ? null : new Date(definition.expiresAt),
    revision: (row?.revision ?? 0) + 1,
    backtest,
    origin: row?.origin ?? author.origin,
    createdBy: row?.createdBy ?? author.name,
    createdAt: row?.createdAt ?? author.at,
    updatedBy: author.name,
    updatedAt: author.at,
  };
}

function checkSize(definitions: readonly RuleDefinition[]): void {
  if (definitions.length > RULES_MAX)
    throw new AdministrationError("refused", `A cluster can have at most ${RULES_MAX} rules; remove some first.`);
  if (Buffer.byteLength(JSON.stringify(definitions)) > RULES_BYTES_MAX)
    throw new AdministrationError(
      "refused",
      `All rules together may take at most ${RULES_BYTES_MAX / 1024} KiB; shorten or remove some first.`,
    );
}
