/** Checks the fields that an object type or an operation lists as `sensitive`. */
import { ANY_KEY, beginsWith, stepsOf } from "../../engine/privacy/masked-fields.ts";
import type { JsonSchema } from "../../model/contract/contract-json.ts";
import { alternativesOf, fieldNamesOf, fieldSchemas } from "../../model/contract/json-schema.ts";

function hasPath(schema: JsonSchema, steps: readonly string[]): boolean {
  const [step, ...rest] = steps;
  if (step === undefined) return true;
  return alternativesOf(schema).some((each) => {
    const items = [each.items, each.prefixItems].flat().filter((item) => typeof item === "object") as JsonSchema[];
    if (items.length > 0) return items.some((item) => hasPath(item, steps));
    const inner = step === ANY_KEY ? each.additionalProperties : fieldSchemas(each).get(step);
    return typeof inner === "object" && hasPath(inner as JsonSchema, rest);
  });
}

const namesObjects = (template: string, field: string): boolean =>
  [...template.matchAll(/\{([^}]*)\}/g)].some(([, path = ""]) => beginsWith(stepsOf(path), stepsOf(field)));

/** @param templates the key or access templates, whose fields become parts of object names */
export function compileSensitive(
  sensitive: readonly string[] | undefined,
  schema: JsonSchema | undefined,
  templates: readonly string[],
  report: (field: string, message: string) => void,
): { readonly sensitive?: readonly string[] } {
  if (!sensitive?.length || !schema) return {};
  const fields = alternativesOf(schema).every(({ type }) => type === "object") ? fieldNamesOf(schema) : [];
  for (const field of sensitive) {
    const steps = stepsOf(field);
    const naming = templates.find((template) => namesObjects(template, field));
    if (!fields.includes(field) && !(fields.includes(steps[0] ?? "") && hasPath(schema, steps)))
      report(
        "sensitive",
        steps.length > 1
          ? `there is no field "${field}"`
          : `there is no top-level field "${field}"; write a nested one as a path, such as "address.street"`,
      );
    else if (naming)
      report("sensitive", `"${field}" is part of "${naming}", and the names of objects are never masked`);
  }
  return { sensitive };
}
