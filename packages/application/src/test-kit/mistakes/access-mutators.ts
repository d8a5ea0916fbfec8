/** The usual mistakes in access control: a check that is missing in whole or in part, and the wrong caller. */
import type { Node } from "typescript/ast";
import * as is from "typescript/ast/is";
import { brief, type Mutator, replaced, sourceOf } from "../instrumentation/mutants.ts";
import { PROBES } from "../instrumentation/probes.ts";

const TRUTH_VALUES = ["true", "false"];

const constantPredicates: Mutator = (node, scope) => {
  const body = is.isFunctionLikeDeclaration(node) ? (node as { readonly body?: Node }).body : undefined;
  if (!body) return [];
  return TRUTH_VALUES.map((value) => ({
    ...replaced(
      body,
      is.isBlock(body) ? `{ return ${value}; }` : value,
      `${value} instead of ${brief(sourceOf(body, scope))}`,
    ),
    needsPredicate: true,
  }));
};

const missingConditions: Mutator = (node, scope) => {
  if (!is.isBinaryExpression(node)) return [];
  const operator = sourceOf(node.operatorToken, scope);
  if (/^([!=]==?|[<>]=?)$/.test(operator))
    return TRUTH_VALUES.map((value) => replaced(node, value, `${value} instead of ${brief(sourceOf(node, scope))}`));
  if (operator !== "&&" && operator !== "||") return [];
  const [left, right] = [sourceOf(node.left, scope), sourceOf(node.right, scope)];
  return [
    replaced(node, left, `without ${brief(`${operator} ${right}`)}`),
    replaced(node, right, `without ${brief(`${left} ${operator}`)}`),
  ];
};

/** `user` and `principal`, also as fields of the view. */
const CALLER = /^((?!(input|data)\.)\w+\.)?(user|principal)$/;

const wrongCallers: Mutator = (node, scope) => {
  if (!is.isIdentifier(node) && !is.isPropertyAccessExpression(node)) return [];
  const text = sourceOf(node, scope);
  const { parent } = node;
  if (!CALLER.test(text) || !parent || is.isBindingElement(parent)) return [];
  const [by, what] = [`${PROBES}.another(${text})`, `another caller instead of ${text}`];
  if (is.isShorthandPropertyAssignment(parent)) return [replaced(node, `${text}: ${by}`, what)];
  return (parent as { readonly name?: Node }).name === node ? [] : [replaced(node, by, what)];
};

export const ACCESS_MUTATORS: readonly Mutator[] = [constantPredicates, missingConditions, wrongCallers];
