/** CEL's binary operators on JSON values. All numbers are doubles, as in CEL's mapping of JSON. */
import type { ASTNode } from "@marcbachmann/cel-js";
import type { RuleScope } from "@redoubt/protocol";
import { type Evaluate, Fault, isEqual, isFault, isMap, scanCost, spend, tooCostly } from "./values.ts";

/** Returns undefined if the operands have the wrong types. */
type Apply = (left: unknown, right: unknown, scope: RuleScope) => unknown;

const ordering =
  (holds: (left: number, right: number) => boolean): Apply =>
  (left, right, scope) => {
    if (typeof left === "number" && typeof right === "number") return holds(left, right);
    if (typeof left !== "string" || typeof right !== "string" || !spend(scope, scanCost(left))) return undefined;
    return holds(Number(left > right), Number(left < right));
  };

const arithmetic =
  (compute: (left: number, right: number) => number | undefined): Apply =>
  (left, right) =>
    typeof left === "number" && typeof right === "number" ? compute(left, right) : undefined;

const add: Apply = (left, right, scope) => {
  if (typeof left === "number" && typeof right === "number") return left + right;
  // A step per character or element also bounds the size of the result.
  if (typeof left === "string" && typeof right === "string")
    return spend(scope, left.length + right.length) && left + right;
  if (Array.isArray(left) && Array.isArray(right))
    return spend(scope, left.length + right.length) && left.concat(right);
  return undefined;
};

const contains: Apply = (item, collection, scope) => {
  if (Array.isArray(collection)) return scope.steps >= 0 && collection.some((each) => isEqual(scope, item, each));
  return isMap(collection) ? typeof item === "string" && Object.hasOwn(collection, item) : undefined;
};

const elementOf: Apply = (container, key) => {
  if (Array.isArray(container)) return Number.isInteger(key) ? container[key as number] : undefined;
  return isMap(container) && typeof key === "string" && Object.hasOwn(container, key) ? container[key] : undefined;
};

const COMPARABLE = "expected two numbers or two strings";
const ITERABLE = "expected a list or a map after 'in'";
const OPERATORS: Readonly<Record<string, readonly [Apply, string]>> = {
  "==": [(left, right, scope) => isEqual(scope, left, right), ""],
  "!=": [(left, right, scope) => !isEqual(scope, left, right), ""],
  "<": [ordering((left, right) => left < right), COMPARABLE],
  "<=": [ordering((left, right) => left <= right), COMPARABLE],
  ">": [ordering((left, right) => left > right), COMPARABLE],
  ">=": [ordering((left, right) => left >= right), COMPARABLE],
  "+": [add, "expected two numbers, two strings or two lists"],
  "-": [arithmetic((left, right) => left - right), "expected two numbers"],
  "*": [arithmetic((left, right) => left * right), "expected two numbers"],
  "/": [
    arithmetic((left, right) => (right === 0 ? undefined : left / right)),
    "expected two numbers, the second not 0",
  ],
  "%": [
    arithmetic((left, right) => (right === 0 ? undefined : left % right)),
    "expected two numbers, the second not 0",
  ],
  in: [contains, ITERABLE],
  "[]": [elementOf, "no such key or index"],
};

const divideIntegers = arithmetic((left, right) => (right === 0 ? undefined : Math.trunc(left / right)));

/** The type checker records each node's type. */
const isInteger = (node: ASTNode): boolean =>
  (node as { readonly checkedType?: { readonly name: string } }).checkedType?.name === "int";

export function compileOperator(node: ASTNode, left: Evaluate, right: Evaluate): Evaluate {
  const operator = OPERATORS[node.op];
  if (!operator) throw new Fault(node, `the operator ${node.op} is not supported`);
  const apply = node.op === "/" && isInteger(node) ? divideIntegers : operator[0];
  const [mismatch, exhausted] = [new Fault(node, operator[1]), tooCostly(node)];
  return (scope) => {
    const one = left(scope);
    if (isFault(one)) return one;
    const other = right(scope);
    if (isFault(other)) return other;
    const result = apply(one, other, scope);
    if (scope.steps < 0) return exhausted;
    return result === undefined ? mismatch : result;
  };
}

type Constant = string | number | boolean | null;

/**
 * Comparisons with a literal are most of what rules do, so they have their own closures, which cost no steps. Undefined
 * for any other operator.
 */
export function compileComparison(node: ASTNode, left: Evaluate, constant: Constant): Evaluate | undefined {
  const { op } = node;
  if (op === "==" || op === "!=") {
    const wanted = op === "==";
    return (scope) => {
      const value = left(scope);
      return isFault(value) ? value : (value === constant) === wanted;
    };
  }
  if (typeof constant !== "number" || !["<", "<=", ">", ">="].includes(op)) return undefined;
  const [ifLess, ifEqual, ifGreater] = [op.startsWith("<"), op.endsWith("="), op.startsWith(">")];
  const mismatch = new Fault(node, COMPARABLE);
  return (scope) => {
    const value = left(scope);
    if (typeof value === "number") return value < constant ? ifLess : value > constant ? ifGreater : ifEqual;
    return isFault(value) ? value : mismatch;
  };
}

/** `literal in collection`. */
export function compileLookup(node: ASTNode, constant: Constant, right: Evaluate): Evaluate {
  const [mismatch, exhausted] = [new Fault(node, ITERABLE), tooCostly(node)];
  return (scope) => {
    const collection = right(scope);
    if (Array.isArray(collection)) return spend(scope, collection.length) ? collection.includes(constant) : exhausted;
    if (isMap(collection)) return typeof constant === "string" && Object.hasOwn(collection, constant);
    return isFault(collection) ? collection : mismatch;
  };
}

/** `value in [literals]` is one lookup, however long the list. */
export function compileMembership(left: Evaluate, constants: readonly Constant[]): Evaluate {
  const members = new Set<unknown>(constants);
  return (scope) => {
    const value = left(scope);
    return isFault(value) ? value : members.has(value);
  };
}

/**
 * `&&` and `||`. As in CEL, an operand that decides the result overrides an error in the other, in either order.
 * @param decisive false for `&&`, true for `||`
 */
export function compileLogic(node: ASTNode, decisive: boolean, left: Evaluate, right: Evaluate): Evaluate {
  const mismatch = new Fault(node, "expected true or false on both sides");
  return (scope) => {
    const one = left(scope);
    if (one === decisive) return one;
    const other = right(scope);
    if (other === decisive || (one === !decisive && other === !decisive)) return other;
    return worseOf(one, other) ?? mismatch;
  };
}

/** An exhausted budget makes the rule match, so no other error may hide it. */
export function worseOf(one: unknown, other: unknown): Fault | undefined {
  if (isFault(other) && (other.isTooCostly || !isFault(one))) return other;
  return isFault(one) ? one : undefined;
}
