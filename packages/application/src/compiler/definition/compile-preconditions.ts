/** Resolves the guards and `orRefuse` entries of a contract. Only the workers in a bundle evaluate the result. */
import type { AccessDefinition, ContractDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import type { OperationContract, Precondition } from "../../model/contract/contract-json.ts";
import type { Report } from "../../model/contract/problems.ts";
import { nearestName } from "../../model/values/nearest.ts";
import { SHAPES } from "./definition-shape.ts";

/** Gives each operation the access entries of its guard, and the shared refusals that it uses. */
export function withGuards(definition: ContractDefinition, reportIn: (where: string) => Report): ContractDefinition {
  const operations = Object.entries(definition.operations).map(([name, operation]) => [
    name,
    // A wrong shape is reported when the operation is compiled.
    SHAPES.operation.safeParse(operation).success
      ? expanded(definition, operation, reportIn(`operation ${name}`))
      : operation,
  ]);
  return { ...definition, operations: Object.fromEntries(operations) };
}

function expanded(definition: ContractDefinition, written: OperationDefinition, report: Report): OperationDefinition {
  const { guards = {}, users } = definition;
  const guard = written.guard === undefined ? undefined : named(guards, written.guard, "guard", report);
  const access = [...(guard?.access ?? []), ...written.access];
  const operation = { ...(guard && users && { allow: ["user"] }), ...written, access };
  for (const [at, entry] of access.entries()) {
    const problem = entry.orRefuse === undefined ? undefined : lookupProblem(entry);
    if (problem !== undefined) report("access", `${entryLabels(written, guards)(at)}: orRefuse ${problem}`);
  }
  const { preconditions = [] } = compilePreconditions(operation, guards);
  const needed = [
    ...preconditions.map(({ refusal }) => ({ refusal, field: "refusals" })),
    ...Object.values(written.onConflict ?? {}).map((refusal) => ({ refusal, field: "onConflict" })),
  ];
  if (needed.length === 0) return operation;
  const declared = { ...definition.refusals, ...written.refusals };
  const used = needed.flatMap(({ refusal, field }) => {
    const found = named(declared, refusal, field, report);
    return found ? [[refusal, found] as const] : [];
  });
  return { ...operation, refusals: { ...Object.fromEntries(used), ...written.refusals } };
}

/** Names an entry of the expanded access list by its place in the source: a guard's entries come first. */
export function entryLabels(
  { guard: name }: OperationDefinition,
  guards: ContractDefinition["guards"] = {},
): (at: number) => string {
  const count = name !== undefined && Object.hasOwn(guards, name) ? (guards[name]?.access.length ?? 0) : 0;
  return (at) => (at < count ? `entry ${at + 1} of the guard "${name}"` : `entry ${at - count + 1}`);
}

function named<Value>(
  values: Readonly<Record<string, Value>>,
  name: string,
  field: string,
  report: Report,
): Value | undefined {
  if (Object.hasOwn(values, name)) return values[name];
  const nearest = nearestName(name, Object.keys(values));
  report(field, `"${name}" is not declared${nearest === undefined ? "" : `: did you mean "${nearest}"?`}`);
  return undefined;
}

function lookupProblem({ object, where = {}, as, when, unless, mode }: AccessDefinition): string | undefined {
  if (as === undefined) return "needs a name for the result: add as";
  if ([object, ...Object.values(where)].some((path) => /\{.*\[\].*\}/.test(String(path))))
    return "applies to one object, but a path with [] names a list";
  if (when !== undefined || unless !== undefined) return "cannot be combined with when or unless";
  return mode === "create" ? "requires the object to exist, so its mode cannot be create" : undefined;
}

/** The guard goes before the operation's lookups, so that a caller whom it refuses does not learn what exists. */
export function compilePreconditions(
  { access, guard: name }: OperationDefinition,
  guards: ContractDefinition["guards"] = {},
): Pick<OperationContract, "preconditions"> {
  const guard = name !== undefined && Object.hasOwn(guards, name) ? guards[name] : undefined;
  const all = access.flatMap(({ as = "", orRefuse }): Precondition[] =>
    orRefuse === undefined ? [] : [{ refusal: orRefuse, result: as }],
  );
  if (name !== undefined && guard) {
    const ownLookups = guard.access.filter(({ orRefuse }) => orRefuse !== undefined).length;
    all.splice(ownLookups, 0, { refusal: guard.refusal, guard: name });
  }
  return all.length > 0 ? { preconditions: all } : {};
}

export const guardOf = ({ preconditions = [] }: Pick<OperationContract, "preconditions"> = {}): string | undefined =>
  preconditions.flatMap((each) => ("guard" in each ? each.guard : []))[0];
