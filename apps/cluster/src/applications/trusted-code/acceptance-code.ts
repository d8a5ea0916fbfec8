/** What only the text of acceptance.ts and its helpers tells: its literals, and where it is asynchronous. */
import type { ContractJson } from "@redoubt/application/internal";
import { type AnyNode, type Comment, parse } from "acorn";
import { fullAncestor } from "acorn-walk";
import { isInFolder } from "../trusted-imports.ts";

type AcceptanceCode = NonNullable<ContractJson["acceptanceCode"]>;

function nameOf(node: AnyNode): string[] {
  const name = node.type === "Property" || node.type === "MethodDefinition" ? node.key : "id" in node && node.id;
  if (!name) return [];
  return name.type === "Identifier" ? [name.name] : name.type === "Literal" ? [String(name.value)] : [];
}

const hasCheckedTotals = ({ operations, objects }: ContractJson): boolean =>
  Object.values(operations).some(({ access }) =>
    access.some(
      ({ object, query, distinct }) =>
        (query?.count || query?.sum || distinct) &&
        (objects[object.split("/")[0] ?? ""]?.policy?.rules.read ?? "all") !== "all",
    ),
  );

/** @param code acceptance.ts, bundled. A comment with its name precedes each file's code, and packages are skipped. */
export function acceptanceCodeOf(code: string, contract: ContractJson): AcceptanceCode {
  const comments: Comment[] = [];
  const program = parse(code, { ecmaVersion: "latest", sourceType: "module", onComment: comments });
  const headings = comments.filter(({ type, start }) => type === "Line" && (code[start - 1] ?? "\n") === "\n");
  const literals = new Set<string | number>();
  const asynchronous = new Map<string, AcceptanceCode["asynchronous"][number]>();
  const fileOf = (node: AnyNode): string =>
    headings.findLast(({ start }) => start < node.start)?.value.trim() ?? "acceptance.ts";
  const own = { ...program, body: program.body.filter((statement) => isInFolder(fileOf(statement))) };
  fullAncestor(own, (node, _, ancestors) => {
    if (node.type === "Literal" && (typeof node.value === "string" || Number.isFinite(node.value)))
      literals.add(node.value as string | number);
    if (node.type === "TemplateLiteral" && node.expressions.length === 0)
      literals.add(node.quasis[0]?.value.cooked ?? "");
    if (!("async" in node && node.async) && !(node.type === "Identifier" && node.name === "Promise")) return;
    const file = fileOf(node);
    const name = ancestors.flatMap(nameOf).filter((each) => !each.endsWith("_default"));
    asynchronous.set(`${file} ${name}`, { file, name: name.join(".") });
  });
  return { ...(hasCheckedTotals(contract) && { literals: [...literals] }), asynchronous: [...asynchronous.values()] };
}
