/** Evaluates the conditions of a signature on a request. */
import type { Condition, FieldPath, JsonType, SignaturePattern } from "@redoubt/shared";
import { type Effort, matchesText } from "./text.ts";

export interface ParsedRequest {
  readonly principal: string;
  readonly input: unknown;
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

export const typeOf = (value: unknown): JsonType =>
  value === null ? "null" : Array.isArray(value) ? "array" : (typeof value as JsonType);

const childrenOf = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? value : isObject(value) ? Object.values(value) : [];

/** -1 for a value that has no length. */
export const lengthOf = (value: unknown): number =>
  typeof value === "string" || Array.isArray(value) ? value.length : isObject(value) ? Object.keys(value).length : -1;

export const depthOf = (value: unknown): number =>
  typeof value === "object" && value !== null
    ? 1 + childrenOf(value).reduce<number>((deepest, child) => Math.max(deepest, depthOf(child)), 0)
    : 0;

export function valuesAt(input: unknown, path: FieldPath, effort: Effort = { spent: 0 }): unknown[] {
  const found: unknown[] = [];
  const visit = (value: unknown, index: number): void => {
    effort.spent += 4;
    const step = path[index];
    if (step === undefined) found.push(value);
    else if (typeof step === "string") {
      if (isObject(value) && Object.hasOwn(value, step)) visit(value[step], index + 1);
    } else if (step.any === "item" || step.any === "key") {
      if (Array.isArray(value) === (step.any === "item"))
        for (const child of childrenOf(value)) visit(child, index + 1);
    } else {
      visit(value, index + 1);
      if (step.any === "depth" || isObject(value)) for (const child of childrenOf(value)) visit(child, index);
    }
  };
  visit(input, 0);
  return found;
}

/** The name by which an application knows a principal: a client's ID, or an end user's ID. */
export const callerName = (principal: string): string => principal.slice(principal.indexOf(":") + 1);

const WORD_CHARACTER = /[A-Za-z0-9]/;

/** With `isPart`, "cart-ann" names "ann", but "cart-anne" does not. */
export function namesCaller(value: unknown, principal: string, isPart: boolean): boolean {
  const [text, name] = [String(value), callerName(principal)];
  if (!isPart || name === "") return text === name;
  for (let at = text.indexOf(name); at >= 0; at = text.indexOf(name, at + 1))
    if (!WORD_CHARACTER.test(text.charAt(at - 1) + text.charAt(at + name.length))) return true;
  return false;
}

export const isName = (value: unknown): value is string | number =>
  typeof value === "string" || typeof value === "number";

function holds(condition: Condition, { input, principal }: ParsedRequest, effort: Effort): boolean {
  const values = valuesAt(input, condition.path, effort);
  if (condition.kind === "absent") return values.length === 0;
  if (condition.kind !== "same") return values.some((value) => satisfies(condition, value, principal, effort));
  const names = values.filter(isName);
  const distinct = new Set<unknown>(names);
  if (JSON.stringify(condition.other) === JSON.stringify(condition.path)) return distinct.size < names.length;
  return valuesAt(input, condition.other, effort).some((value) => distinct.has(value));
}

function satisfies(condition: Condition, value: unknown, principal: string, effort: Effort): boolean {
  switch (condition.kind) {
    case "type":
      return typeOf(value) === condition.type;
    case "equals":
      return value === condition.value;
    case "range": {
      const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY, isFraction } = condition;
      return typeof value === "number" && value >= min && value <= max && !(isFraction && Number.isInteger(value));
    }
    case "length":
      return lengthOf(value) >= condition.min;
    case "depth":
      return depthOf(value) >= condition.min;
    case "text":
      return typeof value === "string" && matchesText(condition, value, effort);
    case "unknown-field":
      return isObject(value) && Object.keys(value).some((key) => !condition.known.includes(key));
    case "other-caller":
      return isName(value) && !namesCaller(value, principal, condition.isPart);
    case "unknown-caller":
      return !condition.known.includes(principal);
    default:
      return condition.kind === "present";
  }
}

export const matchesClause = (
  clause: readonly Condition[],
  request: ParsedRequest,
  effort: Effort = { spent: 0 },
): boolean => clause.every((condition) => holds(condition, request, effort));

export const matchesPattern = (
  { operation, anyOf }: SignaturePattern,
  request: ParsedRequest & { readonly operation: string },
): boolean => operation === request.operation && anyOf.some((clause) => matchesClause(clause, request));
