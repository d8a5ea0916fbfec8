/** The values of an evaluation, which are JSON values, types and faults, and the cost of working on them. */
import type { ASTNode } from "@marcbachmann/cel-js";
import type { ExpressionError, RuleScope } from "@redoubt/protocol";

export type Evaluate = (scope: RuleScope) => unknown;
export type JsonMap = Readonly<Record<string, unknown>>;

/**
 * An error at a place in the expression. The compiler throws it. An evaluation returns it as a value, which the compiler
 * has created in advance: a sender decides how often one occurs, and exceptions are slow.
 */
export class Fault implements ExpressionError {
  readonly line: number;
  readonly column: number;
  readonly start: number;
  readonly end: number;
  readonly cause: string;
  readonly isTooCostly: boolean;

  constructor({ input, start, end }: Pick<ASTNode, "input" | "start" | "end">, cause: string, isTooCostly = false) {
    const lines = input.slice(0, start).split("\n");
    this.line = lines.length;
    this.column = (lines.at(-1)?.length ?? 0) + 1;
    this.start = start;
    this.end = end;
    this.cause = cause;
    this.isTooCostly = isTooCostly;
  }
}

/** Most values are primitives, for which `typeof` is much faster than `instanceof`. */
export const isFault = (value: unknown): value is Fault => typeof value === "object" && value instanceof Fault;

export const tooCostly = (node: ASTNode): Fault => new Fault(node, "the evaluation exceeded its cost limit", true);

/** Takes steps from the budget. If it returns false, the work must not be done. A step is about 20 ns. */
export function spend(scope: RuleScope, steps: number): boolean {
  scope.steps -= steps;
  return scope.steps >= 0;
}

/** The steps for copying or scanning a string in native code. */
export const scanCost = (text: string): number => 1 + (text.length >> 3);
/** The steps for listing one key of a map. */
const KEY_COST = 8;

/** Symbols, so that no input can be mistaken for one. */
export const TYPES = {
  bool: Symbol("bool"),
  double: Symbol("double"),
  list: Symbol("list"),
  map: Symbol("map"),
  null_type: Symbol("null_type"),
  string: Symbol("string"),
} as const;

export const isMap = (value: unknown): value is JsonMap =>
  typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Fault);

export function typeOf(value: unknown): symbol {
  if (typeof value === "string") return TYPES.string;
  if (typeof value === "number") return TYPES.double;
  if (typeof value === "boolean") return TYPES.bool;
  if (Array.isArray(value)) return TYPES.list;
  return value === null ? TYPES.null_type : TYPES.map;
}

export function keysOf(scope: RuleScope, map: JsonMap): readonly string[] {
  if (scope.steps < 0) return [];
  const keys = Object.keys(map);
  spend(scope, KEY_COST * keys.length);
  return keys;
}

/** The result is meaningless if the budget is exhausted afterwards. */
export function isEqual(scope: RuleScope, one: unknown, other: unknown): boolean {
  if (!spend(scope, typeof one === "string" && typeof other === "string" ? 3 + (one.length >> 6) : 3)) return false;
  if (typeof one !== "object" || typeof other !== "object") return one === other;
  if (Array.isArray(one) && Array.isArray(other))
    return one.length === other.length && one.every((item, index) => isEqual(scope, item, other[index]));
  if (!isMap(one) || !isMap(other)) return one === other;
  const keys = keysOf(scope, one);
  return (
    keys.length === keysOf(scope, other).length &&
    keys.every((key) => Object.hasOwn(other, key) && isEqual(scope, one[key], other[key]))
  );
}

export interface Contents {
  readonly strings: string[];
  readonly keys: string[];
  depth: number;
}

/** The strings and keys at any depth. The result is incomplete if the budget is exhausted afterwards. */
export function contentsOf(scope: RuleScope, root: unknown): Contents {
  const contents: Contents = { strings: [], keys: [], depth: 0 };
  collect(scope, contents, root, 1);
  return contents;
}

function collect(scope: RuleScope, contents: Contents, value: unknown, depth: number): void {
  if (!spend(scope, 2)) return;
  if (typeof value === "string") contents.strings.push(value);
  if (typeof value !== "object" || value === null) return;
  contents.depth = Math.max(contents.depth, depth);
  if (Array.isArray(value)) {
    for (const item of value) collect(scope, contents, item, depth + 1);
    return;
  }
  for (const key in value) {
    spend(scope, KEY_COST);
    contents.keys.push(key);
    collect(scope, contents, (value as JsonMap)[key], depth + 1);
  }
}
