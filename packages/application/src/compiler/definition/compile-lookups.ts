/** Checks the `lookups` of an object type, and finds out which of its fields they depend on. */
import { keyPosition, templatesOf } from "../../engine/scope/lookups.ts";
import type { ContractJson, JsonSchema, ObjectContract } from "../../model/contract/contract-json.ts";
import { isReserved } from "../../model/names/names.ts";
import { fieldsOf } from "../../model/names/paths.ts";
import { parseTemplate, type PathStep } from "../../model/names/template.ts";
import { fieldAt, isKeySchema } from "../../model/schemas/schema-path.ts";

const NAME = /^[A-Za-z][A-Za-z0-9]{0,63}$/;
/** Lookups of one object type. @limit Contracts and queries */
const LOOKUPS_MAX = 8;

export function checkLookups(
  type: ObjectContract,
  objects: Readonly<Record<string, ObjectContract>>,
  report: (field: string, message: string) => void,
): void {
  const entries = Object.entries(type.lookups ?? {});
  if (entries.length > LOOKUPS_MAX) report("lookups", `at most ${LOOKUPS_MAX} are allowed`);
  if (entries.length > 0 && !type.linked)
    report("lookups", "the type needs linked: true, unless it has an index or a unique field");
  const earlier = new Map<string, JsonSchema>();
  for (const [name, source] of entries) {
    const reportLookup = (message: string): void => report("lookups", `${name}: ${message}`);
    if (!NAME.test(name)) reportLookup("the name must be letters and digits");
    const template = parseTemplate(source);
    const target = template.ok && Object.hasOwn(objects, template.value.type) && objects[template.value.type];
    if (!template.ok) reportLookup(template.error);
    else if (!target || isReserved(target.type))
      reportLookup(`"${source}" does not name an object type of the contract`);
    else {
      if (!target.linked) reportLookup(`"${source}" needs linked: true on the object type ${target.type}`);
      if (target.key.split("/").length !== source.split("/").length - 1)
        reportLookup(`"${source}" must have the key ${target.key}`);
      for (const steps of fieldsOf(template.value)) {
        const problem = pathProblem(type, earlier, steps);
        if (problem !== undefined) reportLookup(`{${pathOf(steps)}}: ${problem}`);
      }
      earlier.set(name, target.schema);
    }
  }
}

export const pathOf = (steps: readonly PathStep[]): string => steps.map(({ name }) => name).join(".");

function pathProblem(
  type: ObjectContract,
  earlier: ReadonlyMap<string, JsonSchema>,
  steps: readonly PathStep[],
): string | undefined {
  if (steps.some(({ each }) => each)) return "a lookup names one object, so its paths cannot have []";
  if (pathOf(steps) === "$user" || keyPosition(type, steps) > 0) return undefined;
  const other = steps.length > 1 ? earlier.get(steps[0]?.name ?? "") : undefined;
  const found = other ? fieldAt(other, steps.slice(1)) : fieldAt(type.schema, steps);
  if (!found.ok) return `${found.error}; expected $user, a part of the key, a field, or a field of an earlier lookup`;
  return isKeySchema(found.value.schema) ? undefined : "must be a string or an integer";
}

/** The fields outside its key that a type's lookups follow, each with the type whose objects have it. */
function followedFields(type: ObjectContract): (readonly [type: string, steps: readonly PathStep[], isOwn: boolean])[] {
  const earlier = new Map<string, string>();
  return templatesOf(type).flatMap(([name, template]) => {
    const fields = fieldsOf(template).flatMap((steps) => {
      const root = steps[0]?.name ?? "";
      const other = steps.length > 1 ? earlier.get(root) : undefined;
      if (other !== undefined) return [[other, steps.slice(1), false] as const];
      return root === "$user" || keyPosition(type, steps) > 0 ? [] : [[type.type, steps, true as boolean] as const];
    });
    earlier.set(name, template.type);
    return fields;
  });
}

/** The type's own fields that select what is looked up. */
export const lookupFieldsOf = (type: ObjectContract): string[] => [
  ...new Set(followedFields(type).flatMap(([, steps, isOwn]) => (isOwn ? pathOf(steps) : []))),
];

/** The paths into stored objects of this type that the lookups of any type follow. */
export const lookupPathsInto = ({ objects }: ContractJson, { type }: ObjectContract): (readonly PathStep[])[] =>
  Object.values(objects)
    .flatMap(followedFields)
    .flatMap(([holder, steps]) => (holder === type ? [steps] : []));
