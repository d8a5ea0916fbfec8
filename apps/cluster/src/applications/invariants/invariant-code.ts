/** A function's own text does not show that a helper or a constant has changed its meaning, so this digests all that it uses. Pure. */
import type { ContractJson } from "@redoubt/application/internal";
import type { AnyNode } from "acorn";
import { full } from "acorn-walk";
import { statementsOf } from "../handler-imports/module-code.ts";
import { sha256 } from "../load-application.ts";

const isNamed = (node: AnyNode, name: string): boolean =>
  node.type === "Property" &&
  !node.computed &&
  (node.key.type === "Identifier" ? node.key.name : node.key.type === "Literal" && node.key.value) === name;

/** The values of an object literal's members of this name. Any other expression, or one with a spread, is taken whole. */
function memberOf(node: AnyNode, name: string): AnyNode[] {
  if (node.type !== "ObjectExpression") return [node];
  return node.properties.flatMap((each): AnyNode[] => {
    if (each.type !== "Property" || each.computed) return [each];
    return isNamed(each, name) ? [each.value] : [];
  });
}

/** @param code the bundle of acceptance.ts */
export function withInvariantCode(contract: ContractJson, code: string): ContractJson {
  const checked = Object.values(contract.objects).filter(({ predicates, counters }) => predicates ?? counters);
  if (checked.length === 0) return contract;
  const statements = statementsOf(code, new Set());
  const declaring = new Map(statements.flatMap((each) => each.declared.map((name) => [name, each] as const)));
  const sections = { $invariants: [] as AnyNode[], $across: [] as AnyNode[] };
  for (const { node } of statements)
    full(node, (inner) => {
      for (const [name, found] of Object.entries(sections))
        if (inner.type === "Property" && isNamed(inner, name)) found.push(inner.value);
    });
  const rulesIn = (section: readonly AnyNode[], name: string): AnyNode[] =>
    section.length > 0 ? section.flatMap((each) => memberOf(each, name)) : statements.map(({ node }) => node);
  const objects = { ...contract.objects };
  for (const type of checked) {
    const used = new Set([
      ...(type.predicates ? rulesIn(sections.$invariants, type.type) : []),
      ...Object.keys(type.counters ?? {}).flatMap((name) => rulesIn(sections.$across, name)),
    ]);
    for (const node of used)
      full(node, (inner) => {
        const declaration = inner.type === "Identifier" ? declaring.get(inner.name) : undefined;
        if (declaration) used.add(declaration.node);
      });
    const text = [...used].map(({ start, end }) => code.slice(start, end)).join("\n");
    objects[type.type] = { ...type, invariantCode: sha256(text).slice(0, 16) };
  }
  return { ...contract, objects };
}
