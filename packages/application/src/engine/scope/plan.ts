/** An operation's access list, parsed once: what each entry depends on, and which kinds of objects the operation can reach. */
import type {
  AccessTemplate,
  ContractJson,
  ObjectContract,
  OperationContract,
} from "../../model/contract/contract-json.ts";
import { indexPrefixesOf, isReserved, recordsPrefix, typeOfObject } from "../../model/names/names.ts";
import { fieldsOf } from "../../model/names/paths.ts";
import { parseFieldPath, parseTemplate, type PathStep, type Template } from "../../model/names/template.ts";

/** A constant, or the path of `{…}`. */
export type Expression = { readonly constant: unknown } | { readonly steps: readonly PathStep[] };

export function parseExpression(source: unknown): Expression {
  const steps = typeof source === "string" && /^\{.*\}$/.test(source) ? parseFieldPath(source.slice(1, -1)) : undefined;
  return steps ? { steps } : { constant: source };
}

export interface Step {
  readonly entry: AccessTemplate;
  readonly type: ObjectContract;
  /** Set for an entry that names objects. */
  readonly template: Template | undefined;
  readonly where: readonly (readonly [field: string, Expression])[];
  /** The input and the ticket alone determine which objects it names. */
  readonly isStatic: boolean;
  /** Its type has lookups, and its policy may need them for this entry. */
  readonly hasLookups: boolean;
  readonly sets: ReadonlyMap<string, Expression>;
  readonly expressions: Readonly<
    Record<"when" | "unless" | "sort" | "limit" | "offset" | "after" | "min" | "max", Expression>
  >;
}

/** Objects selected by stored data, of which only the name prefix is known in advance. */
export interface Reach {
  readonly object: string;
  readonly mode: "read" | "write";
  /** `query`: a replica computes which of them are in scope. `index`: index maintenance may need any of them. */
  readonly prefix: "query" | "index";
}

export interface Plan {
  readonly steps: readonly Step[];
  /** Empty for an operation that touches no linked type. */
  readonly reach: readonly Reach[];
}

/** Matches no object. It puts the linked object cluster into the ticket. */
export const NOTHING_LINKED: Reach = { object: "$none/", mode: "read", prefix: "query" };

const plans = new WeakMap<OperationContract, Plan>();

export function planOf(contract: Pick<ContractJson, "objects">, operation: OperationContract): Plan {
  let plan = plans.get(operation);
  if (!plan) {
    const results = new Set(operation.access.flatMap(({ as }) => as ?? []));
    const steps = operation.access.map((entry) => stepOf(contract, entry, results, !isReserved(operation.name)));
    const own = (operation.indexPrefixes ?? []).map((object): Reach => ({ object, mode: "write", prefix: "index" }));
    const reach = steps.some(({ type }) => type.linked) ? [NOTHING_LINKED, ...steps.flatMap(reachOf), ...own] : [];
    plan = { steps, reach };
    plans.set(operation, plan);
  }
  return plan;
}

function stepOf(
  contract: Pick<ContractJson, "objects">,
  entry: AccessTemplate,
  results: ReadonlySet<string>,
  isChecked: boolean,
): Step {
  const { find, query, distinct, listed } = entry;
  const parsed = find || query || distinct || listed ? undefined : parseTemplate(entry.object);
  const type = contract.objects[typeOfObject(entry.object)];
  if (!type || parsed?.ok === false) throw new Error(`contract: "${entry.object}" is not a valid access template`);
  const template = parsed?.value;
  const limitsReads = !entry.internal && type.policy?.rules.read !== "all";
  return {
    entry,
    type,
    template,
    where: Object.entries((find ?? query)?.where ?? {}).map(([field, value]) => [field, parseExpression(value)]),
    isStatic: template ? fieldsOf(template).every(([root]) => !results.has(root?.name ?? "")) : listed === true,
    hasLookups: isChecked && type.lookups !== undefined && (entry.mode !== "read" || limitsReads),
    sets: new Map(Object.entries(entry.sets ?? {}).map(([field, value]) => [field, parseExpression(value)])),
    expressions: {
      when: parseExpression(entry.when),
      unless: parseExpression(entry.unless),
      sort: parseExpression(query?.sort),
      limit: parseExpression(query?.limit),
      offset: parseExpression(query?.offset),
      after: parseExpression((query ?? distinct)?.after),
      min: parseExpression(query?.min),
      max: parseExpression(query?.max),
    },
  };
}

/** The name prefixes of all that index maintenance may touch for a type. */
export const maintainedPrefixesOf = ({
  type,
  indexes,
  unique,
  partialUnique,
  recordedBuilds = {},
}: ObjectContract): string[] =>
  indexes || unique || partialUnique
    ? [...indexPrefixesOf(type), ...Object.keys(recordedBuilds).map((build) => recordsPrefix(type, build))]
    : [];

function reachOf({ entry, type, template, isStatic, hasLookups }: Step): Reach[] {
  const isWrite = entry.mode !== "read";
  const indexes = maintainedPrefixesOf(type);
  const reach: Reach[] = [];
  if (!isStatic) reach.push({ object: `${type.type}/`, mode: isWrite ? "write" : "read", prefix: "query" });
  for (const object of indexes) {
    if (isWrite) reach.push({ object, mode: "write", prefix: "index" });
    else if (!template && !isStatic) reach.push({ object, mode: "read", prefix: "query" });
  }
  for (const lookup of hasLookups ? Object.values(type.lookups ?? {}) : [])
    reach.push({ object: `${typeOfObject(lookup)}/`, mode: "read", prefix: "query" });
  return reach;
}

export type Path = readonly PathStep[];

export const pathsIn = (...expressions: readonly Expression[]): Path[] =>
  expressions.flatMap((each) => ("steps" in each ? [each.steps] : []));

/** The paths that select an entry's objects. */
export const pathsOf = ({ template, where, expressions: { min, max } }: Step): Path[] => [
  ...(template ? fieldsOf(template) : []),
  ...pathsIn(min, max, ...where.map(([, value]) => value)),
];

export const setPathsOf = ({ sets }: Step): Path[] => pathsIn(...sets.values());
