/** The functions that rules may call. `f(x, y)` and `x.f(y)` are compiled alike; the type checker knows which exist. */
import type { ASTNode } from "@marcbachmann/cel-js";
import type { RuleScope } from "@redoubt/protocol";
import { RE2JS } from "re2js";
import { compileNetwork } from "./networks.ts";
import {
  contentsOf,
  type Evaluate,
  Fault,
  isFault,
  isMap,
  keysOf,
  scanCost,
  spend,
  tooCostly,
  typeOf,
} from "./values.ts";

/** Returns undefined if an argument is unsuitable. */
type Apply = (scope: RuleScope, value: unknown, argument: unknown) => unknown;

interface Definition {
  readonly arguments: 1 | 2;
  /** What the arguments must be, for the error message. */
  readonly expects: string;
  /** @param argument the second argument's syntax, for functions that need a literal */
  readonly create: (argument: ASTNode) => Apply;
}

/** Instructions of one compiled regular expression; `a{100}` has about 100. @limit Screening rules */
const PATTERN_SIZE_MAX = 2_000;
const PARSE_ADDRESS_COST = 100;
const NUMBER = /^[+-]?\d{1,400}(\.\d{1,400})?(e[+-]?\d{1,3})?$/i;

const unary = (expects: string, apply: Apply): Definition => ({ arguments: 1, expects, create: () => apply });

const onStrings = (cost: (text: string, part: string) => number, test: (text: string, part: string) => boolean) =>
  ({
    arguments: 2,
    expects: "strings",
    create: () => (scope, text, part) =>
      typeof text === "string" && typeof part === "string" && spend(scope, cost(text, part))
        ? test(text, part)
        : undefined,
  }) satisfies Definition;

function literalOf(node: ASTNode, what: string): string {
  if (node.op === "value" && typeof node.args === "string") return node.args;
  throw new Fault(node, `expected ${what} in quotes`);
}

function compilePattern(node: ASTNode): RE2JS {
  const source = literalOf(node, "a regular expression");
  try {
    return RE2JS.compile(source);
  } catch (error) {
    throw new Fault(node, (error as Error).message.replace("error parsing regexp", "invalid RE2 pattern"));
  }
}

function createMatches(node: ASTNode): Apply {
  const pattern = compilePattern(node);
  const size = pattern.programSize();
  if (size > PATTERN_SIZE_MAX) throw new Fault(node, "the pattern is too large; use smaller repetition counts");
  // With a long counted repetition, an input can keep the whole program active at every character.
  const counts = [...pattern.pattern().matchAll(/(?<!\\x)\{(?:\d+,)?(\d+),?\}/g)].map(([, count]) => Number(count));
  const costPerCharacter = counts.some((count) => count > 8) ? 8 * size : 1 + size / 32;
  return (scope, text) =>
    typeof text === "string" && spend(scope, 8 + Math.ceil(text.length * costPerCharacter))
      ? pattern.test(text)
      : undefined;
}

function createInNetwork(node: ASTNode): Apply {
  const test = compileNetwork(node, literalOf(node, "a network"));
  return (scope, text) => {
    if (typeof text !== "string") return undefined;
    return text === scope.request.address || spend(scope, PARSE_ADDRESS_COST + scanCost(text)) ? test(text) : undefined;
  };
}

/** Counts code points, as CEL does. */
function lengthOf(text: string): number {
  let length = text.length;
  for (let index = 0; index < text.length; index++) if ((text.charCodeAt(index) & 0xfc00) === 0xdc00) length--;
  return length;
}

export function size(scope: RuleScope, value: unknown): number | undefined {
  if (typeof value === "string") return spend(scope, 3 * scanCost(value)) ? lengthOf(value) : undefined;
  if (Array.isArray(value)) return value.length;
  return isMap(value) ? keysOf(scope, value).length : undefined;
}

function toNumber(scope: RuleScope, value: unknown): number | undefined {
  if (typeof value === "number") return value;
  return typeof value === "string" && spend(scope, scanCost(value)) && NUMBER.test(value) ? Number(value) : undefined;
}

function toInteger(scope: RuleScope, value: unknown): number | undefined {
  const number = toNumber(scope, value);
  return number === undefined ? undefined : Math.trunc(number);
}

const ASCII = /^\p{ASCII}*$/u;
/** Steps per character for changing the case of only some letters. */
const REPLACE_COST = 12;

const changeCase = (letters: RegExp, change: (text: string) => string): Definition =>
  unary("a string", (scope, text) => {
    if (typeof text !== "string" || !spend(scope, 2 * scanCost(text))) return undefined;
    if (ASCII.test(text)) return change(text);
    return spend(scope, REPLACE_COST * text.length) ? text.replace(letters, change) : undefined;
  });

const FUNCTIONS: Readonly<Record<string, Definition>> = {
  // A search for a part that the sender chose can take time proportional to the product of the lengths.
  contains: onStrings(
    (text, part) => scanCost(text) * (1 + (part.length >> 5)),
    (text, part) => text.includes(part),
  ),
  startsWith: onStrings(
    (_, part) => scanCost(part),
    (text, part) => text.startsWith(part),
  ),
  endsWith: onStrings(
    (_, part) => scanCost(part),
    (text, part) => text.endsWith(part),
  ),
  matches: { arguments: 2, expects: "a string", create: createMatches },
  inNetwork: { arguments: 2, expects: "an IP address", create: createInNetwork },
  lowerAscii: changeCase(/[A-Z]+/g, (text) => text.toLowerCase()),
  upperAscii: changeCase(/[a-z]+/g, (text) => text.toUpperCase()),
  trim: unary("a string", (scope, text) =>
    typeof text === "string" && spend(scope, scanCost(text)) ? text.trim() : undefined,
  ),
  size: unary("a string, a list or a map", size),
  type: unary("a value", (_, value) => typeOf(value)),
  dyn: unary("a value", (_, value) => value),
  double: unary("a number, or a string with one", toNumber),
  int: unary("a number, or a string with one", toInteger),
  string: unary("a string, a number or a boolean", (scope, value) =>
    ["string", "number", "boolean"].includes(typeof value) && spend(scope, 8) ? String(value) : undefined,
  ),
  // Internal: `strings`, `keys` and `depth` are fields of its result.
  contents: unary("a value", contentsOf),
};

export function compileFunction(
  node: ASTNode,
  name: string,
  argumentNodes: readonly ASTNode[],
  compile: (node: ASTNode) => Evaluate,
): Evaluate {
  const definition = Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name] : undefined;
  const [firstNode, secondNode] = argumentNodes;
  if (!firstNode || definition?.arguments !== argumentNodes.length)
    throw new Fault(node, `the function ${name} is not available in rules`);
  const [first, second] = [compile(firstNode), secondNode && compile(secondNode)];
  const apply = definition.create(secondNode ?? node);
  const [mismatch, exhausted] = [new Fault(node, `${name} expects ${definition.expects}`), tooCostly(node)];
  return (scope) => {
    const value = first(scope);
    if (isFault(value)) return value;
    const argument = second?.(scope);
    if (isFault(argument)) return argument;
    const result = apply(scope, value, argument);
    if (scope.steps < 0) return exhausted;
    return result === undefined ? mismatch : result;
  };
}
