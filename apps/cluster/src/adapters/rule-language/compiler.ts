/** Turns a checked CEL syntax tree into closures. Throws a {@link Fault} for anything outside the supported subset. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { isEndUser, isUserPrincipal, userPrincipal } from "@redoubt/shared";
import { type Cell, COMPREHENSIONS, compileComprehension } from "./comprehensions.ts";
import { compileFunction } from "./functions.ts";
import { compileComparison, compileLogic, compileLookup, compileMembership, compileOperator } from "./operators.ts";
import { pathOf, shared } from "./sharing.ts";
import { type Evaluate, Fault, isFault, isMap, TYPES } from "./values.ts";

/** Steps for evaluating one node in a loop. */
const NODE_COST = 3;
const USER_PREFIX_LENGTH = userPrincipal("").length;

/** Each variable's CEL type and its value. */
export const VARIABLES: Readonly<Record<string, readonly [string, Evaluate]>> = {
  operation: ["string", (scope) => scope.request.operation],
  input: ["dyn", (scope) => scope.input],
  inputSize: ["int", (scope) => scope.request.inputText.length],
  client: ["string", ({ request: { clientId } }) => (isEndUser(clientId) ? "" : clientId)],
  user: [
    "string",
    ({ request: { clientId } }) => (isUserPrincipal(clientId) ? clientId.slice(USER_PREFIX_LENGTH) : ""),
  ],
  roles: ["list<string>", (scope) => scope.roles],
  address: ["string", (scope) => scope.request.address],
};

type Constant = string | number | boolean | null;

/** The value of a literal; undefined for any other node. */
export function constantOf(node: ASTNode): Constant | undefined {
  if (node.op === "-_") {
    const operand = constantOf(node.args);
    return typeof operand === "number" ? -operand : undefined;
  }
  if (node.op !== "value") return undefined;
  const value = node.args;
  if (typeof value === "bigint") return Number(value);
  if (typeof value === "object" && value !== null)
    throw new Fault(node, "bytes and unsigned numbers are not supported");
  return value;
}

export function constantsOf(node: ASTNode): Constant[] | undefined {
  const items = node.op === "list" ? node.args.map(constantOf) : [undefined];
  return items.every((item) => item !== undefined) ? items : undefined;
}

export class Compiler {
  /** Iteration variables in scope, innermost last. */
  readonly #loops: { readonly name: string; readonly cell: Cell }[] = [];
  #nodes = 0;

  readonly compile = (node: ASTNode): Evaluate => {
    this.#nodes++;
    switch (node.op) {
      case "value": {
        const constant = constantOf(node);
        return () => constant;
      }
      case "id":
        return this.#identifier(node, node.args);
      case ".": {
        const field = compileField(node, this.compile(node.args[0]), node.args[1]);
        const path = this.#loops.length === 0 ? pathOf(node) : undefined;
        return path === undefined ? field : shared(path, field);
      }
      case "list":
        return compileList(node.args.map(this.compile));
      case "!_":
      case "-_":
        return compileNegation(node, this.compile(node.args));
      case "?:":
        return compileChoice(node, node.args.map(this.compile) as [Evaluate, Evaluate, Evaluate]);
      case "&&":
      case "||":
        return compileLogic(node, node.op === "||", this.compile(node.args[0]), this.compile(node.args[1]));
      case "call":
        return this.#call(node, node.args[0], node.args[1]);
      case "rcall":
        return this.#call(node, node.args[0], [node.args[1], ...node.args[2]]);
      case "map":
      case ".?":
      case "[?]":
        throw new Fault(node, "map literals and optional values are not supported");
      default:
        return this.#binary(node, node.args[0], node.args[1]);
    }
  };

  #identifier(node: ASTNode, name: string): Evaluate {
    const cell = this.#loops.findLast((loop) => loop.name === name)?.cell;
    if (cell) return () => cell.value;
    const variable = Object.hasOwn(VARIABLES, name) ? VARIABLES[name] : undefined;
    if (variable) return name === "client" || name === "user" ? shared(name, variable[1]) : variable[1];
    if (name === "int" || name === "uint") throw new Fault(node, "every JSON number has the type double");
    if (!Object.hasOwn(TYPES, name)) throw new Fault(node, `${name} is not available in rules`);
    const type = TYPES[name as keyof typeof TYPES];
    return () => type;
  }

  #binary(node: ASTNode, leftNode: ASTNode, rightNode: ASTNode): Evaluate {
    const sought = node.op === "in" ? constantOf(leftNode) : undefined;
    if (sought !== undefined) return compileLookup(node, sought, this.compile(rightNode));
    const left = this.compile(leftNode);
    const members = node.op === "in" ? constantsOf(rightNode) : undefined;
    if (members) return compileMembership(left, members);
    const constant = constantOf(rightNode);
    const comparison = constant === undefined ? undefined : compileComparison(node, left, constant);
    return comparison ?? compileOperator(node, left, this.compile(rightNode));
  }

  #call(node: ASTNode, name: string, argumentNodes: readonly ASTNode[]): Evaluate {
    const [first, variable, bodyNode, ...more] = argumentNodes;
    if (name === "has" && first?.op === ".") return compileHas(node, this.compile(first.args[0]), first.args[1]);
    if (COMPREHENSIONS.has(name) && first && variable?.op === "id" && bodyNode) {
      if (more.length > 0) throw new Fault(node, "map takes two arguments here; apply filter first");
      const range = this.compile(first);
      const cell = { value: undefined };
      const nodesBefore = this.#nodes;
      this.#loops.push({ name: variable.args, cell });
      const body = this.compile(bodyNode);
      this.#loops.pop();
      return compileComprehension(node, {
        name,
        range,
        cell,
        body,
        bodyCost: NODE_COST * (1 + this.#nodes - nodesBefore),
      });
    }
    const path = first && this.#loops.length === 0 ? pathOf(first) : undefined;
    if (first && (name === "strings" || name === "keys" || name === "depth")) {
      const walk = compileFunction(node, "contents", [first], this.compile);
      return compileField(node, path === undefined ? walk : shared(`contents(${path})`, walk), name);
    }
    const call = compileFunction(node, name, argumentNodes, this.compile);
    return path === undefined || argumentNodes.length > 1 ? call : shared(`${name}(${path})`, call);
  }
}

function compileField(node: ASTNode, parent: Evaluate, name: string): Evaluate {
  const missing = new Fault({ input: node.input, start: node.pos, end: node.end }, `no such field: ${name}`);
  return (scope) => {
    const map = parent(scope);
    if (isMap(map)) return Object.hasOwn(map, name) ? map[name] : missing;
    return isFault(map) ? map : missing;
  };
}

function compileHas(node: ASTNode, parent: Evaluate, name: string): Evaluate {
  const mismatch = new Fault(node, "has expects a field of a map");
  return (scope) => {
    const map = parent(scope);
    if (isMap(map)) return Object.hasOwn(map, name);
    return isFault(map) ? map : mismatch;
  };
}

function compileList(items: readonly Evaluate[]): Evaluate {
  return (scope) => {
    const values = items.map((item) => item(scope));
    return values.find((value) => isFault(value)) ?? values;
  };
}

function compileNegation(node: ASTNode, operand: Evaluate): Evaluate {
  const isLogical = node.op === "!_";
  const mismatch = new Fault(node, isLogical ? "expected true or false after '!'" : "expected a number after '-'");
  return (scope) => {
    const value = operand(scope);
    if (isLogical && typeof value === "boolean") return !value;
    if (!isLogical && typeof value === "number") return -value;
    return isFault(value) ? value : mismatch;
  };
}

function compileChoice(node: ASTNode, [condition, ifTrue, ifFalse]: [Evaluate, Evaluate, Evaluate]): Evaluate {
  const mismatch = new Fault(node, "expected true or false before '?'");
  return (scope) => {
    const value = condition(scope);
    if (typeof value === "boolean") return value ? ifTrue(scope) : ifFalse(scope);
    return isFault(value) ? value : mismatch;
  };
}
