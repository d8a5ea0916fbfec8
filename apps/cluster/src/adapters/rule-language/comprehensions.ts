/** CEL's macros over lists and over the keys of maps. Each iteration is charged for the size of its body. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { worseOf } from "./operators.ts";
import { type Evaluate, Fault, isFault, isMap, keysOf, spend, tooCostly } from "./values.ts";

export const COMPREHENSIONS: ReadonlySet<string> = new Set(["exists", "all", "exists_one", "filter", "map"]);

/** The current value of an iteration variable. Evaluation is synchronous and never recursive, so one cell is enough. */
export interface Cell {
  value: unknown;
}

export interface Loop {
  readonly name: string;
  readonly range: Evaluate;
  readonly cell: Cell;
  readonly body: Evaluate;
  readonly bodyCost: number;
}

export function compileComprehension(node: ASTNode, loop: Loop): Evaluate {
  const { name, range, cell, body, bodyCost } = loop;
  const notIterable = new Fault(node, `${name} expects a list or a map`);
  const notBoolean = new Fault(node, `the condition of ${name} must be true or false`);
  const exhausted = tooCostly(node);
  /** The condition's value that ends the loop. */
  const decisive = name === "exists" ? true : name === "all" ? false : undefined;
  return (scope) => {
    const collection = range(scope);
    if (isFault(collection)) return collection;
    const items = Array.isArray(collection) ? collection : isMap(collection) ? keysOf(scope, collection) : undefined;
    if (!items) return notIterable;
    const results: unknown[] | undefined = decisive === undefined ? [] : undefined;
    let fault: Fault | undefined;
    for (const item of items) {
      if (!spend(scope, bodyCost)) return exhausted;
      cell.value = item;
      const value = body(scope);
      if (value === decisive) return value;
      if (isFault(value)) fault = worseOf(fault, value);
      else if (name === "map") results?.push(value);
      else if (typeof value !== "boolean") fault ??= notBoolean;
      else if (value) results?.push(item);
    }
    if (scope.steps < 0) return exhausted;
    if (fault) return fault;
    if (!results) return !decisive;
    return name === "exists_one" ? results.length === 1 : results;
  };
}
