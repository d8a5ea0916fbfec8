/**
 * Handlers and acceptance tests often import a constant from contract.ts. Tree shaking keeps every call, so they would
 * also get zod and all schemas, which each fresh worker would compile and build for nothing.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type AnyNode, parse } from "acorn";
import { full } from "acorn-walk";
import { type Plugin, transform } from "esbuild";
import { isFunction } from "./handler-imports/module-code.ts";
import { ALLOWED_PACKAGES } from "./trusted-imports.ts";

const WITH_EFFECT = /^((Assignment|Update|Await|Yield|Import)Expression|Class\w+|For(In|Of)Statement)$/;
/** The functions of JavaScript and zod that change their receiver, an argument or global state, or return an iterator. */
const CHANGING = new RegExp(
  `^(${[
    "push|pop|shift|unshift|splice|sort|reverse|fill|copyWithin|add|clear|remove|getOrInsert\\w*|set\\w*|delete\\w*",
    "assign|_*define(Propert|[GS]etter)\\w*|freeze|seal|preventExtensions|eval|Function|Reflect|globalThis",
    "next|iterator|matchAll|exec|test|config|register|globalRegistry|\\w*[pP]arse\\w*",
  ].join("|")})$`,
);
const ITERATING = /^(keys|values|entries)$/;

const nameOf = (node: AnyNode): string => (node.type === "Identifier" ? node.name : "");

function mayChangeState(node: AnyNode): boolean {
  if ("source" in node && node.type !== "ImportExpression" && node.source)
    return !ALLOWED_PACKAGES.test(`${node.source.value}`);
  switch (node.type) {
    case "UnaryExpression":
      return node.operator === "delete";
    case "CallExpression":
      return node.callee.type === "MemberExpression" && node.callee.computed;
    case "MemberExpression":
      return (
        CHANGING.test(nameOf(node.property)) ||
        (ITERATING.test(nameOf(node.property)) && nameOf(node.object) !== "Object")
      );
    case "ObjectPattern":
      return node.properties.some((each) => each.type === "Property" && CHANGING.test(nameOf(each.key)));
    default:
      return WITH_EFFECT.test(node.type) || CHANGING.test(nameOf(node));
  }
}

function initialValuesOf(node: AnyNode): AnyNode[] {
  if (node.type === "ExportDefaultDeclaration") return [node.declaration];
  if (node.type === "ExportNamedDeclaration") return node.declaration ? initialValuesOf(node.declaration) : [];
  return node.type === "VariableDeclaration" ? node.declarations.flatMap(({ init }) => init ?? []) : [];
}

/**
 * Marks every declaration as removable if it is unused. Lines keep their numbers. Undefined if anything in the module
 * may change a value, because an unused declaration could then affect a used one.
 */
export function withPureDeclarations(code: string): string | undefined {
  const program = parse(code, { ecmaVersion: "latest", sourceType: "module" });
  const nodes: AnyNode[] = [];
  full(program, (node) => nodes.push(node));
  if (nodes.some(mayChangeState)) return undefined;
  return program.body
    .flatMap(initialValuesOf)
    .filter((value) => !isFunction(value))
    .reduceRight(
      (text, { start, end }) =>
        `${text.slice(0, start)}/* @__PURE__ */ (() => (${text.slice(start, end)}))()${text.slice(end)}`,
      code,
    );
}

export const leanContract = (folder: string): Plugin => ({
  name: "lean-contract",
  setup({ onLoad }) {
    onLoad({ filter: /contract\.ts$/ }, async ({ path }) => {
      if (path !== join(folder, "contract.ts")) return undefined;
      try {
        const { code } = await transform(await readFile(path, "utf8"), {
          loader: "ts",
          target: "node26",
          sourcefile: "contract.ts",
          sourcemap: "inline",
          sourcesContent: false,
        });
        const contents = withPureDeclarations(code);
        return contents === undefined ? undefined : { contents, loader: "js" };
      } catch {
        // The build reports a syntax error with its place.
        return undefined;
      }
    });
  },
});
