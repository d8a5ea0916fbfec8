/** Parses and type-checks an expression with the CEL library, and compiles it for evaluation under a cost limit. */
import { type ASTNode, Environment } from "@marcbachmann/cel-js";
import type { CompiledExpression, CompileExpression } from "@redoubt/protocol";
import { fail, ok } from "@redoubt/shared";
import { Compiler, constantOf, constantsOf, VARIABLES } from "./compiler.ts";
import { prefiltersOf } from "./prefilters.ts";
import { compileLogic } from "./operators.ts";
import { type Evaluate, Fault } from "./values.ts";

/** Nesting depth of a rule's expression. @limit Screening rules */
const EXPRESSION_DEPTH_MAX = 32;
/** Functions beyond standard CEL. The library only checks their types. */
const DECLARATIONS = [
  "strings(dyn): list<string>",
  "keys(dyn): list<string>",
  "depth(dyn): int",
  "string.inNetwork(string): bool",
];

let environment: Environment | undefined;

function createEnvironment(): Environment {
  const created = new Environment({ homogeneousAggregateLiterals: false, limits: { maxDepth: EXPRESSION_DEPTH_MAX } });
  for (const [name, [type]] of Object.entries(VARIABLES)) created.registerVariable(name, type);
  for (const declaration of DECLARATIONS) created.registerFunction(declaration, () => undefined);
  return created;
}

export const compileExpression: CompileExpression = (expression) => {
  try {
    return ok(compile(expression));
  } catch (error) {
    return fail(error instanceof Fault ? error : faultOf(expression, error));
  }
};

export function parseExpression(expression: string): ReturnType<Environment["parse"]> {
  environment ??= createEnvironment();
  return environment.parse(expression);
}

function compile(expression: string): CompiledExpression {
  const { ast, check } = parseExpression(expression);
  const { valid, type, error } = check();
  if (!valid) throw error;
  const notBoolean = new Fault(ast, "the expression must be true or false");
  if (type !== "bool" && type !== "dyn") throw new Fault(ast, `${notBoolean.cause}, but its type is ${type}`);
  const run = compileUnindexed(ast);
  return {
    operations: operationsOf(ast),
    prefilters: prefiltersOf(ast),
    evaluate(scope) {
      const value = run(scope);
      return typeof value === "boolean" || value instanceof Fault ? value : notBoolean;
    },
  };
}

/** Leaves out a leading comparison with `operation`, which the index has already made. */
function compileUnindexed(node: ASTNode): Evaluate {
  const compiler = new Compiler();
  if (node.op !== "&&") return compiler.compile(node);
  const [left, right] = node.args;
  if ((left.op === "==" || left.op === "in") && operationsOf(left)) return compiler.compile(right);
  return compileLogic(node, false, compileUnindexed(left), compiler.compile(right));
}

const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  [/^Unexpected token: EOF$/, "the expression ends too early"],
  [/^Unexpected character: =$/, "unexpected '='; compare with '=='"],
  [/^Unknown variable: (.*)$/, `unknown variable $1; expected one of ${Object.keys(VARIABLES).join(", ")}`],
  [/^no such overload: (.*)$/, "the types do not fit: $1"],
  [/^found no matching overload for (.*)$/, "unknown function or wrong arguments: $1"],
  [/^Exceeded maxDepth \((\d+)\)$/, "the expression is nested more than $1 levels deep"],
];

/** Converts an error of the library. */
function faultOf(input: string, error: unknown): Fault {
  const { summary = "the expression is too complex", range = { start: 0, end: input.length } } = error as {
    readonly summary?: string;
    readonly range?: { readonly start: number; readonly end: number };
  };
  const cause = REWORDINGS.reduce((text, [pattern, wording]) => text.replace(pattern, wording), summary);
  return new Fault({ input, start: range.start, end: range.end }, cause);
}

/** The operations outside of which the expression is false, if its comparisons with `operation` show that. */
export function operationsOf(node: ASTNode): string[] | undefined {
  if (node.op === "&&" || node.op === "||") {
    const [left, right] = node.args.map(operationsOf);
    if (node.op === "||") return left && right && [...new Set([...left, ...right])];
    return left && right ? left.filter((operation) => right.includes(operation)) : (left ?? right);
  }
  if (node.op !== "==" && node.op !== "in") return undefined;
  const [left, right] = node.args;
  if (left.op !== "id" || left.args !== "operation") return undefined;
  const names = node.op === "in" ? constantsOf(right) : [constantOf(right)];
  return names?.every((name) => typeof name === "string") ? names : undefined;
}
