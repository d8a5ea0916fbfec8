/** Evaluates a subexpression such as `input.amount` or `keys(input)` once per request, however many rules contain it. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { trimOldest } from "@redoubt/shared";
import { type Evaluate, isFault } from "./values.ts";

/** A subexpression that is dropped from the table is merely evaluated more often. */
const CELLS_MAX = 1_000;

/** By source text: the value, and the scope in which it was computed. */
const cells = new Map<string, { serial: number; value: unknown }>();

/** `input.a.b` as text; undefined for any other kind of expression. */
export function pathOf(node: ASTNode): string | undefined {
  if (node.op === "id") return node.args;
  if (node.op !== ".") return undefined;
  const parent = pathOf(node.args[0]);
  return parent && `${parent}.${node.args[1]}`;
}

/** A fault is not shared, because it names a place in one rule. */
export function shared(key: string, evaluate: Evaluate): Evaluate {
  const cell = cells.get(key) ?? { serial: -1, value: undefined };
  cells.set(key, cell);
  trimOldest(cells, CELLS_MAX);
  return (scope) => {
    if (cell.serial === scope.serial) return cell.value;
    const value = evaluate(scope);
    if (isFault(value)) return value;
    cell.serial = scope.serial;
    cell.value = value;
    return value;
  };
}
