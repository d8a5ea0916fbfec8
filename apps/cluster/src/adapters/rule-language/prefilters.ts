/** Derives from an expression the cheap tests under which the regulator indexes its rule. */
import type { ASTNode } from "@marcbachmann/cel-js";
import type { Prefilter, Operand } from "@redoubt/protocol";
import { Compiler, constantOf, constantsOf, VARIABLES } from "./compiler.ts";
import { size } from "./functions.ts";
import { leadingBitsOf, leadingBitsRange } from "./networks.ts";
import { requiredLiterals } from "./pattern-literals.ts";
import { pathOf } from "./sharing.ts";
import { contentsOf, isFault } from "./values.ts";

type Prefilters = Prefilter[] | undefined;

interface Context {
  /** Inside `exists`. Only its variable is an operand there, so that reading one also checks the collection. */
  readonly loop?: { readonly name: string; readonly items: Operand };
  /** Paths without which an enclosing `&&` is false, because it tests them with `has`. */
  readonly present: readonly string[];
}

const CONTENTS = new Set(["depth", "keys", "strings"]);
const TEXT_FUNCTIONS = new Set(["contains", "startsWith", "endsWith"]);
const SELECTIVE_FIRST: readonly Prefilter["kind"][] = ["equals", "contains", "range"];

const ADDRESS: Operand = {
  key: "leading bits of address",
  kind: "derived",
  derive: ({ request }) => leadingBitsOf(request.address),
};

/** The expression must have compiled. */
export function prefiltersOf(node: ASTNode, context: Context = { present: [] }): Prefilters {
  switch (node.op) {
    case "&&":
      return ofConjunction(node, context);
    case "||": {
      const [left, right] = node.args.map((side) => prefiltersOf(side, context));
      return left && right && [...left, ...right];
    }
    case "==":
    case "in":
      return ofEquality(node, node.args[0], node.args[1], context);
    case "<":
    case "<=":
    case ">":
    case ">=": {
      const [operand, bound] = [operandOf(node.args[0], context), constantOf(node.args[1])];
      if (!operand || typeof bound !== "number") return undefined;
      const [min, max] = node.op.startsWith("<") ? [-Infinity, bound] : [bound, Infinity];
      return [{ operand, kind: "range", min, max }];
    }
    case "rcall":
      return ofMethod(node.args[0], node.args[1], node.args[2], context);
    default:
      return undefined;
  }
}

const conjunctsOf = (node: ASTNode): ASTNode[] => (node.op === "&&" ? node.args.flatMap(conjunctsOf) : [node]);

/** One false operand makes `&&` false, whatever errors the others have. */
function ofConjunction(node: ASTNode, context: Context): Prefilters {
  const conjuncts = conjunctsOf(node);
  const tested = conjuncts.flatMap((each) => (each.op === "call" && each.args[0] === "has" ? each.args[1] : []));
  const inner = { ...context, present: [...context.present, ...tested.flatMap((each) => pathOf(each) ?? [])] };
  const rankOf = (prefilters: Prefilter[]): number =>
    Math.max(...prefilters.map(({ kind }) => SELECTIVE_FIRST.indexOf(kind)));
  return conjuncts
    .map((each) => prefiltersOf(each, inner))
    .filter((prefilters) => prefilters !== undefined)
    .sort((one, other) => rankOf(one) - rankOf(other))[0];
}

function ofEquality(node: ASTNode, left: ASTNode, right: ASTNode, context: Context): Prefilters {
  const equals = (operand: Operand | undefined, values: readonly unknown[]): Prefilters =>
    operand && values.map((value) => ({ operand, kind: "equals", value }));
  if (node.op === "in") {
    const [members, sought] = [constantsOf(right), constantOf(left)];
    if (sought !== undefined) return equals(itemsOf(operandOf(right, context)), [sought]);
    return members?.length ? equals(operandOf(left, context), members) : undefined;
  }
  const constant = constantOf(right);
  if (constant !== undefined) return equals(operandOf(left, context), [constant]);
  const paths = [left, right].map(pathOf);
  return context.loop || paths.includes(undefined) ? undefined : equals(evaluated(paths.join(" == "), node), [true]);
}

function ofMethod(name: string, target: ASTNode, [first, body]: readonly ASTNode[], context: Context): Prefilters {
  const operand = operandOf(target, context);
  if (!operand || !first) return undefined;
  if (name === "exists" && first.op === "id" && body) {
    const items = itemsOf(operand) as Operand;
    return prefiltersOf(body, { loop: { name: first.args, items }, present: [] });
  }
  const text = constantOf(first);
  if (typeof text !== "string" || text === "") return undefined;
  if (name === "inNetwork" && operand.key === "address")
    return [{ operand: ADDRESS, kind: "range", ...leadingBitsRange(text) }];
  const literals = name === "matches" ? requiredLiterals(text) : TEXT_FUNCTIONS.has(name) ? [text] : undefined;
  return literals?.map((literal) => ({ operand, kind: "contains", text: literal }));
}

function operandOf(node: ASTNode, context: Context): Operand | undefined {
  if (node.op === ".") {
    const parent = operandOf(node.args[0], context);
    return parent && fieldOf(parent, node.args[1], context.present.includes(pathOf(node) ?? ""));
  }
  if (node.op === "call") {
    const [name, [argument]] = node.args;
    const parent = argument && operandOf(argument, context);
    if (!parent) return undefined;
    if (name === "size") return { key: `size(${parent.key})`, parent, kind: "derived", derive: size };
    if (!CONTENTS.has(name)) return undefined;
    return fieldOf({ key: `contents(${parent.key})`, parent, kind: "derived", derive: contentsOf }, name, false);
  }
  if (node.op !== "id") return undefined;
  if (context.loop) return node.args === context.loop.name ? context.loop.items : undefined;
  // Rules are indexed by operation already.
  const variable = node.args !== "operation" && Object.hasOwn(VARIABLES, node.args) ? VARIABLES[node.args] : undefined;
  return variable && { key: node.args, kind: "derived", derive: variable[1] };
}

function evaluated(key: string, node: ASTNode): Operand {
  const evaluate = new Compiler().compile(node);
  return {
    key,
    kind: "derived",
    derive(scope) {
      const value = evaluate(scope);
      return isFault(value) ? undefined : value;
    },
  };
}

function fieldOf(parent: Operand, name: string, isOptional: boolean): Operand {
  return { key: `${parent.key}.${isOptional ? "?" : ""}${name}`, parent, kind: "field", name, isOptional };
}

const itemsOf = (parent: Operand | undefined): Operand | undefined =>
  parent && { key: `${parent.key}[]`, parent, kind: "items" };
