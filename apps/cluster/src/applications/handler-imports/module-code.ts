/**
 * The top-level statements of a module that esbuild has bundled. In its output no inner name shadows a top-level one,
 * so names can be compared without tracking scopes. Pure.
 */
import { type AnyNode, type Comment, type Identifier, parse } from "acorn";
import { fullAncestor } from "acorn-walk";

export interface Use {
  readonly node: Identifier;
  /** From the parent outwards. */
  readonly parents: readonly AnyNode[];
}

export interface Statement {
  readonly node: AnyNode;
  /** Empty for esbuild's own helpers. */
  readonly file: string;
  readonly declared: readonly string[];
  readonly uses: readonly Use[];
}

export function statementsOf(code: string, files: ReadonlySet<string>): Statement[] {
  const comments: Comment[] = [];
  const { body } = parse(code, { ecmaVersion: "latest", sourceType: "module", onComment: comments });
  // esbuild starts each file with its name.
  const headings = comments.filter(({ start, value }) => (code[start - 1] ?? "\n") === "\n" && files.has(value.trim()));
  return body.map((node) => {
    const file = headings.findLast(({ end }) => end < node.start)?.value.trim() ?? "";
    const own = declaredBy(node);
    const uses = usesIn(node).filter((use) => !own.includes(use.node));
    return { node, file, declared: own.map(({ name }) => name), uses };
  });
}

function usesIn(statement: AnyNode): Use[] {
  if (statement.type === "ExportNamedDeclaration")
    return statement.specifiers.map(({ local }) => ({ node: local as Identifier, parents: [statement] }));
  const uses: Use[] = [];
  fullAncestor(statement, (node, _, ancestors) => {
    if (node.type === "Identifier") uses.push({ node, parents: ancestors.slice(0, -1).reverse() });
  });
  return uses;
}

function declaredBy(node: AnyNode | null): Identifier[] {
  switch (node?.type) {
    case "Identifier":
      return [node];
    case "ImportDeclaration":
      return node.specifiers.map(({ local }) => local);
    case "VariableDeclaration":
      return node.declarations.flatMap(({ id }) => declaredBy(id));
    case "FunctionDeclaration":
    case "ClassDeclaration":
      return declaredBy(node.id);
    case "ObjectPattern":
      return node.properties.flatMap((each) => declaredBy(each.type === "Property" ? each.value : each));
    case "ArrayPattern":
      return node.elements.flatMap(declaredBy);
    case "RestElement":
      return declaredBy(node.argument);
    case "AssignmentPattern":
      return declaredBy(node.left);
    default:
      return [];
  }
}

/** The function, import or initial value that declares a name. */
export function definitionOf(statements: readonly Statement[], name: string): AnyNode | undefined {
  const node = statements.find(({ declared }) => declared.includes(name))?.node;
  if (node?.type !== "VariableDeclaration") return node;
  return node.declarations.find(({ id }) => id.type === "Identifier" && id.name === name)?.init ?? undefined;
}

export const isFunction = ({ type }: AnyNode): boolean => type.includes("Function");

/** The name, or a member of it, may be the target of an assignment. */
export const isAssigned = ({ node, parents }: Use): boolean =>
  parents.some((parent) => {
    if (parent.type === "UpdateExpression") return true;
    return (
      /^(AssignmentExpression|For(In|Of)Statement)$/.test(parent.type) &&
      "left" in parent &&
      node.end <= parent.left.end
    );
  });
