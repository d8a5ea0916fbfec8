/** Checks the fields that `internal` entries name, and finds what they expose. */
import type { AccessDefinition } from "../../authoring/define-contract.ts";
import { orderPath } from "../../engine/indexes/index-entries.ts";
import { maskedFieldsOf } from "../../engine/privacy/masked-fields.ts";
import type { AccessTemplate, ContractJson, JsonSchema, ObjectContract } from "../../model/contract/contract-json.ts";
import { alternativesOf } from "../../model/contract/json-schema.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { nearestName } from "../../model/values/nearest.ts";

/** Every field at any depth. `*` stands for the items of an array and the values of a record. */
function pathsOf(schema: unknown, prefix = ""): string[] {
  if (typeof schema !== "object" || schema === null) return [];
  const paths = alternativesOf(schema as JsonSchema).flatMap((each) => [
    ...Object.entries(each.properties ?? {}).flatMap(([name, field]) => [
      prefix + name,
      ...pathsOf(field, `${prefix}${name}.`),
    ]),
    ...[each.items, each.prefixItems, each.additionalProperties].flat().flatMap((item) => pathsOf(item, `${prefix}*.`)),
    ...[each.allOf].flat().flatMap((part) => pathsOf(part, prefix)),
  ]);
  return [...new Set(paths)];
}

const namablePathsOf = ({ schema }: ObjectContract): string[] => pathsOf(schema).filter((path) => !path.includes("*"));

const covers = (named: readonly string[], path: string): boolean =>
  named.some((each) => path === each || path.startsWith(`${each}.`));

export function internalProblems(entry: AccessDefinition, type: ObjectContract, order: readonly string[]): string[] {
  const { internal: named, field, sum = [], after } = entry;
  if (typeof named !== "object") return [];
  const paths = namablePathsOf(type);
  if (paths.length === 0) return [`internal: ${type.type} has no fields to name; write internal: true`];
  const unknown = named
    .filter((path) => !paths.includes(path))
    .map((path) => {
      const nearest = nearestName(path, paths);
      return `internal: ${type.type} has no field "${path}" outside arrays and records${nearest ? `: did you mean "${nearest}"?` : ""}`;
    });
  // A cursor holds the values by which the rows are sorted.
  const revealed = [...(field === undefined ? [] : [field]), ...sum, ...(after ? order.map(orderPath) : [])];
  const unnamed = [...new Set(revealed)].filter((path) => !covers(named, path));
  return [...unknown, ...unnamed.map((path) => `internal must also name "${path}", which its result reveals`)];
}

const hidesRows = (type: ObjectContract | undefined): type is ObjectContract =>
  type?.policy !== undefined && type.policy.rules.read !== "all";

interface InternalEntry {
  readonly operation: string;
  readonly entry: AccessTemplate;
  readonly type: ObjectContract;
}

/** Those that bypass a rule. */
const internalEntriesOf = ({ objects, operations }: ContractJson): InternalEntry[] =>
  Object.values(operations).flatMap(({ name, access }) =>
    access.flatMap((entry) => {
      const type = objects[typeOfObject(entry.object)];
      return entry.internal && !isReserved(name) && hidesRows(type) ? { operation: name, entry, type } : [];
    }),
  );

const quoted = (names: readonly string[]): string => names.map((name) => `"${name}"`).join(", ");

export function unnamedInternalFields(contract: ContractJson): ContractProblem[] {
  const unnamed = internalEntriesOf(contract).filter(
    ({ entry, type }) => !entry.exposes && !entry.distinct && namablePathsOf(type).length > 0,
  );
  return [...new Set(unnamed.map(({ type }) => type))].map((type) => {
    const operations = new Set(unnamed.flatMap((each) => (each.type === type ? each.operation : [])));
    const masked = maskedFieldsOf(type).map((path) => path.split(/[.[]/)[0]);
    const fields = namablePathsOf(type).filter((path) => !path.includes("."));
    const [plain, others] = [false, true].map((isMasked) =>
      fields.filter((path) => masked.includes(path) === isMasked),
    );
    const omitted = others?.length ? ` (without ${quoted(others)}, which the contract masks)` : "";
    return {
      where: `object ${type.type}`,
      field: "internal",
      message: `internal: true lets ${[...operations].join(", ")} show every field to any caller, also those that are added later. In contract.ts, replace it with the fields that these operations need, chosen from internal: [${quoted(plain ?? [])}]${omitted}`,
    };
  });
}

function exposedPaths({ entry: { exposes, distinct }, type }: InternalEntry): string[] {
  const named = exposes ?? (distinct && type.indexes?.[distinct.index]?.by.slice(0, 1));
  return pathsOf(type.schema).filter((path) => !named || covers(named, path));
}

/** What the operations of `from` get to see without a policy's check under `to`. A named object may have gained fields. */
export function widerExposure(from: ContractJson, to: ContractJson): ContractProblem[] {
  const earlier = internalEntriesOf(from);
  const found = new Map<string, { type: string; what: string; operations: Set<string> }>();
  for (const each of internalEntriesOf(to)) {
    const { operation, entry, type } = each;
    if (!Object.hasOwn(from.operations, operation) || !hidesRows(from.objects[type.type])) continue;
    const same = earlier.filter((other) => other.operation === operation && other.entry.object === entry.object);
    const known = same.flatMap(exposedPaths);
    const added = exposedPaths(each).filter((path) => !known.includes(path));
    if (same.length > 0 && added.length === 0) continue;
    const what = same.length > 0 ? quoted(added) : entry.object;
    const key = `${type.type} ${what}`;
    found.set(key, { type: type.type, what, operations: (found.get(key)?.operations ?? new Set()).add(operation) });
  }
  return [...found.values()].map(({ type, what, operations }) => ({
    where: `object ${type}`,
    field: "internal",
    message: `no policy checks who reads ${what} through ${[...operations].join(", ")}`,
  }));
}
