/**
 * Removes from a bundled contract the statements of execution.ts and its files that the contract does not need. Tree
 * shaking is not enough, because it keeps every call and import. In doubt a statement stays, so that the contract keeps
 * its meaning. Pure.
 */
import type { AnyNode } from "acorn";
import { ALLOWED_PACKAGES } from "../trusted-imports.ts";
import { definitionOf, isAssigned, isFunction, type Statement, statementsOf, type Use } from "./module-code.ts";

/** The code must pass the default export of execution.ts to this function, which does not exist. */
export const MARKER = "globalThis.redoubtHandlers?.";

export interface Slice {
  /** Lines keep their numbers, so the source map still fits. */
  readonly code: string;
  /** The names and packages that remain of the untrusted files. */
  readonly taken: readonly string[];
  readonly hasHandlers: boolean;
}

export function slice(code: string, files: ReadonlySet<string>, trusted: ReadonlySet<string>): Slice {
  const all = statementsOf(code, files);
  const marker = all.find(({ node }) => code.startsWith(MARKER, node.start));
  const statements = all.filter((each) => each !== marker);
  const handlers = findHandlers(statements, marker?.uses[1]?.node.name ?? "");
  const roots = statements.filter(({ file, node }) => trusted.has(file) || node.type.startsWith("Export"));
  const kept = neededBy(roots, statements, handlers);
  const edits = all.flatMap((each): { node: AnyNode; text: string }[] => {
    const { node, uses } = each;
    if (!kept.has(each)) return [{ node, text: code.slice(node.start, node.end).replace(/[^\n]/g, "") }];
    return uses.filter((use) => handlers.listings.has(use)).map((use) => ({ node: use.node, text: handlers.names }));
  });
  edits.sort((one, other) => other.node.start - one.node.start);
  const taken = statements.filter((each) => kept.has(each) && each.file !== "" && !trusted.has(each.file));
  return {
    code: edits.reduce((rest, { node, text }) => rest.slice(0, node.start) + text + rest.slice(node.end), code),
    taken: [...new Set(taken.flatMap(labelsOf))],
    hasHandlers: !marker || taken.some(({ declared }) => declared.some((name) => handlers.variables.has(name))),
  };
}

function labelsOf({ node, declared }: Statement): readonly string[] {
  if (node.type !== "ImportDeclaration") return declared;
  return ALLOWED_PACKAGES.test(`${node.source.value}`) ? [] : [`the module ${node.source.raw}`];
}

interface Handlers {
  /** The variables that hold one handler or several. */
  readonly variables: ReadonlySet<string>;
  /** Uses that need only the handlers' names, and the text of an object with those keys. */
  readonly listings: ReadonlySet<Use>;
  readonly names: string;
}

function findHandlers(statements: readonly Statement[], exported: string): Handlers {
  const tables = new Set([exported]);
  const single: string[] = [];
  /** Undefined stands for keys that are known only at run time. */
  const keysOf = (node: AnyNode | undefined): (string | undefined)[] => {
    if (node?.type === "Identifier" && !tables.has(node.name)) {
      tables.add(node.name);
      return keysOf(definitionOf(statements, node.name));
    }
    if (node?.type === "CallExpression" && /^defineExecution\d*$/.test(nameOf(node.callee)))
      return keysOf(node.arguments[0]);
    if (node?.type !== "ObjectExpression") return [undefined];
    return node.properties.flatMap((each) => {
      if (each.type === "SpreadElement") return keysOf(each.argument);
      single.push(nameOf(each.value));
      if (each.key.type === "Literal") return each.key.raw;
      return each.computed ? undefined : nameOf(each.key);
    });
  };
  const keys = keysOf(definitionOf(statements, exported));
  const others = statements.filter(({ declared }) => !declared.some((name) => tables.has(name)));
  const uses = others.flatMap((each) => each.uses).filter(({ node }) => tables.has(node.name));
  const isListed = !keys.includes(undefined) && uses.every((use) => use.node.name === exported && listsKeys(use));
  return {
    variables: new Set([...tables, ...single]),
    listings: new Set(isListed ? uses : []),
    names: `{ ${keys.map((key) => `${key}: null`).join(", ")} }`,
  };
}

function nameOf(node: AnyNode): string {
  if (node.type === "MemberExpression") return `${nameOf(node.object)}.${nameOf(node.property)}`;
  return node.type === "Identifier" ? node.name : "";
}

function listsKeys({ parents: [parent] }: Use): boolean {
  if (parent?.type === "CallExpression") return /^Object\.(keys|hasOwn)$/.test(nameOf(parent.callee));
  return parent?.type === "ForInStatement" || (parent?.type === "BinaryExpression" && parent.operator === "in");
}

/** The roots, the declarations that they use, and whatever may change one of those while the module loads. */
function neededBy(roots: readonly Statement[], statements: readonly Statement[], handlers: Handlers): Set<Statement> {
  const namesIn = (uses: readonly Use[]): string[] =>
    uses.filter((use) => !handlers.listings.has(use)).map(({ node }) => node.name);
  const declaring = (uses: readonly Use[]): Statement[] => {
    const names = new Set(namesIn(uses));
    return statements.filter(({ declared }) => declared.some((name) => names.has(name)));
  };
  const touchedBy = ({ uses, declared }: Statement): Set<string> => {
    const isHandler = declared.some((name) => handlers.variables.has(name));
    const atLoad = uses.filter((use) => (isHandler ? !use.parents.some(isFunction) : mayRunAtLoad(use)));
    const called = new Set(declaring(atLoad.filter((use) => isInCall(use, !isHandler))));
    for (const each of called) for (const next of declaring(each.uses)) called.add(next);
    return new Set(namesIn([...atLoad, ...[...called].flatMap((each) => each.uses)]));
  };
  const touched = statements.map(touchedBy);
  const constants = constantsOf(statements);
  const kept = new Set(roots);
  for (const { uses, declared, file } of kept) {
    const changeable = file === "" ? [] : declared.filter((name) => !constants.has(name));
    const changers = statements.filter((_, index) => changeable.some((name) => touched[index]?.has(name)));
    for (const next of [...declaring(uses), ...changers]) kept.add(next);
  }
  return kept;
}

const isCall = (node: AnyNode | undefined): boolean => /^(Call|New|TaggedTemplate)Expression$/.test(node?.type ?? "");

/** Outside all functions, or in a callback. */
function mayRunAtLoad({ parents }: Use): boolean {
  const outermost = parents.findLastIndex(isFunction);
  return outermost < 0 || isCall(parents[outermost + 1]);
}

/** The name, or a member of it, is called or, with `orPassed`, is an argument. */
function isInCall({ node, parents }: Use, orPassed: boolean): boolean {
  const call = parents.find(({ type }) => type !== "MemberExpression");
  return isCall(call) && (orPassed || call?.start === node.start);
}

/** Names whose values nothing can change: primitives, functions, schemas, and Redoubt's and zod's exports. */
function constantsOf(statements: readonly Statement[]): Set<string> {
  const assigned = new Set(statements.flatMap(({ uses }) => uses.filter(isAssigned).map(({ node }) => node.name)));
  const ofZod = new Set<string>();
  const isOfZod = (node: AnyNode): boolean => {
    if (node.type === "ImportDeclaration") return /^zod(\/|$)/.test(`${node.source.value}`);
    if (node.type === "MemberExpression") return !/parse/i.test(nameOf(node.property)) && isOfZod(node.object);
    return node.type === "CallExpression" ? isOfZod(node.callee) : ofZod.has(nameOf(node));
  };
  const constants = new Set<string>();
  for (const name of statements.flatMap(({ declared }) => declared)) {
    const node = definitionOf(statements, name);
    if (!node || assigned.has(name)) continue;
    if (isOfZod(node)) ofZod.add(name);
    const isOurs = node.type === "ImportDeclaration" && ALLOWED_PACKAGES.test(`${node.source.value}`);
    const isPrimitive = /Literal|Binary|Unary/.test(node.type);
    if (isOurs || isPrimitive || isFunction(node) || ofZod.has(name) || constants.has(nameOf(node)))
      constants.add(name);
  }
  return constants;
}
