/** Checks an expression's use of `input` against the operations' schemas: a misspelt field would never match. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { type JsonSchema, nearestName } from "@redoubt/application/internal";
import type { ExpressionError } from "@redoubt/protocol";
import { constantOf } from "./compiler.ts";
import { COMPREHENSIONS } from "./comprehensions.ts";
import { operationsOf, parseExpression } from "./expression.ts";
import { Fault, isMap } from "./values.ts";

export interface FieldCheck {
  readonly error: ExpressionError | undefined;
  readonly warnings: readonly string[];
}

/** The schemas of which a value satisfies at least one. */
type Schemas = readonly JsonSchema[];

interface Scope {
  readonly operations: readonly string[];
  readonly variables: ReadonlyMap<string, Schemas>;
}

const ANY: Schemas = [{}];
const COMPARISONS: ReadonlySet<string> = new Set(["==", "!=", "<", "<=", ">", ">="]);

const schemaOf = (value: unknown): JsonSchema[] => (isMap(value) ? [value as JsonSchema] : []);

function choicesOf(schema: JsonSchema): JsonSchema[] {
  const members = [schema.anyOf, schema.oneOf, schema.allOf].flatMap((list) => (Array.isArray(list) ? list : []));
  return members.length > 0 ? members.flatMap(schemaOf).flatMap(choicesOf) : [schema];
}

const isAny = (schema: JsonSchema): boolean => schema.type === undefined;
const propertiesOf = (schema: JsonSchema): JsonSchema => schemaOf(schema.properties)[0] ?? {};

/** An object without `additionalProperties` drops unknown fields before a rule sees them. */
const fieldOf = (schemas: Schemas, name: string): Schemas =>
  schemas.flatMap(choicesOf).flatMap((schema) => {
    if (isAny(schema) || schema.patternProperties) return ANY;
    const properties = propertiesOf(schema);
    return schemaOf(Object.hasOwn(properties, name) ? properties[name] : schema.additionalProperties);
  });

/** The items of a list. Anything for other values, and for a tuple. */
const itemOf = (schemas: Schemas): Schemas =>
  schemas.flatMap(choicesOf).flatMap((schema) => {
    if (schema.type === "null") return [];
    return schema.items && !schema.prefixItems ? schemaOf(schema.items) : ANY;
  });

function allows(schema: JsonSchema, value: string | number | boolean, isExact: boolean): boolean {
  const values = "const" in schema ? [schema.const] : schema.enum;
  if (isExact && Array.isArray(values)) return values.includes(value);
  return isAny(schema) || [schema.type].flat().some((type) => (type === "integer" ? "number" : type) === typeof value);
}

const textOf = (node: ASTNode): string => node.input.slice(node.start, node.end);

class Checker {
  readonly warnings = new Set<string>();
  readonly #inputs: ReadonlyMap<string, JsonSchema>;

  constructor(inputs: ReadonlyMap<string, JsonSchema>) {
    this.#inputs = inputs;
  }

  /** Returns the schemas of the node's value. Throws a {@link Fault} for a field that none of them has. */
  visit(node: ASTNode, scope: Scope): Schemas {
    switch (node.op) {
      case "value":
        return ANY;
      case "id":
        return scope.variables.get(node.args) ?? (node.args === "input" ? this.#inputOf(scope) : ANY);
      case ".":
        return this.#field(node, this.visit(node.args[0], scope), node.args[1], scope);
      case "[]": {
        const [parent, key] = [this.visit(node.args[0], scope), constantOf(node.args[1])];
        this.visit(node.args[1], scope);
        return typeof key === "string" ? this.#field(node, parent, key, scope) : itemOf(parent);
      }
      case "&&": {
        const named = operationsOf(node);
        const operations = scope.operations.filter((name) => named?.includes(name) ?? true);
        return this.#all(node.args, { ...scope, operations });
      }
      case "call":
        for (const argument of node.args[1]) {
          const schemas = this.visit(argument, scope);
          if (node.args[0] === "has" && schemas.every((schema) => "default" in schema))
            this.warnings.add(`${textOf(argument)} has a default, so a rule always finds it.`);
        }
        return ANY;
      case "rcall":
        return this.#method(node.args[0], this.visit(node.args[1], scope), node.args[2], scope);
      default:
        return COMPARISONS.has(node.op) || node.op === "in"
          ? this.#comparison(node.op, node.args as [ASTNode, ASTNode], scope)
          : this.#all([node.args].flat(2) as ASTNode[], scope);
    }
  }

  #all(nodes: readonly ASTNode[], scope: Scope): Schemas {
    for (const node of nodes) this.visit(node, scope);
    return ANY;
  }

  #inputOf({ operations }: Scope): Schemas {
    return operations.length > 0 ? operations.flatMap((name) => schemaOf(this.#inputs.get(name))) : ANY;
  }

  #field(node: ASTNode, parent: Schemas, name: string, { operations }: Scope): Schemas {
    const found = fieldOf(parent, name);
    if (found.length > 0) return found;
    const names = parent.flatMap(choicesOf).flatMap((schema) => Object.keys(propertiesOf(schema)));
    const nearest = nearestName(name, names);
    const where = operations.length === this.#inputs.size ? "any operation" : operations.join(" or ");
    const advice = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
    throw new Fault(node, `there is no such field "${name}" in the input of ${where}${advice}`);
  }

  #method(name: string, target: Schemas, parameters: readonly ASTNode[], scope: Scope): Schemas {
    const [variable, ...body] = parameters;
    if (!COMPREHENSIONS.has(name) || variable?.op !== "id") return this.#all(parameters, scope);
    const items = itemOf(target);
    const variables = new Map(scope.variables).set(variable.args, items.length > 0 ? items : ANY);
    this.#all(body, { ...scope, variables });
    return name === "filter" ? target : ANY;
  }

  #comparison(operator: string, [left, right]: readonly [ASTNode, ASTNode], scope: Scope): Schemas {
    for (const [operand, other] of [[left, right] as const, [right, left] as const]) {
      const choices = this.visit(operand, scope).flatMap(choicesOf);
      const value = operator === "in" ? undefined : constantOf(other);
      if (value === undefined || value === null) continue;
      if (!choices.some((schema) => allows(schema, value, operator === "==" || operator === "!=")))
        this.warnings.add(`${textOf(operand)} is compared with ${textOf(other)}, which its schema does not allow.`);
    }
    return ANY;
  }
}

/** @param expression one that compiles @param inputs the input schema of each operation */
export function checkInputFields(expression: string, inputs: ReadonlyMap<string, JsonSchema>): FieldCheck {
  const checker = new Checker(inputs);
  try {
    checker.visit(parseExpression(expression).ast, { operations: [...inputs.keys()], variables: new Map() });
    return { error: undefined, warnings: [...checker.warnings] };
  } catch (error) {
    if (error instanceof Fault) return { error, warnings: [] };
    throw error;
  }
}
