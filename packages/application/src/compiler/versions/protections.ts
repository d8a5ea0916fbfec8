/**
 * The protections that a change of version gives up, in either direction. Each kind is one row of a table: the field of the
 * contract that declares it, and a function that describes what `from` has and `to` lacks. An opening takes a check of the
 * caller out of force, or stores a secret, and needs consent. The others are warnings.
 */
import { rangeIndexesOf } from "../../engine/constraints/ranges.ts";
import type {
  ContractJson,
  JsonSchema,
  ObjectContract,
  OperationContract,
  OperationStrength,
} from "../../model/contract/contract-json.ts";
import { EFFECT_LIMITS } from "../../model/contract/effect-contract.ts";
import type { Transitions } from "../../model/contract/invariant-contract.ts";
import { alternativesOf, isScalarSchema, typesOf } from "../../model/contract/json-schema.ts";
import { POLICY_ACTIONS } from "../../model/contract/policy-contract.ts";
import { type Consent, consentTo, type ContractProblem } from "../../model/contract/problems.ts";
import { conditionText, uniqueDefinition, uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { declaredFields } from "../../model/schemas/optional-fields.ts";
import { narrowings } from "../../model/schemas/schema-inclusion.ts";
import { literalsOf } from "../../model/schemas/schema-path.ts";
import { jsonEqual, ownField } from "../../model/values/json-values.ts";
import { guardOf } from "../definition/compile-preconditions.ts";
import { widerExposure } from "../definition/internal-fields.ts";

type Kinds<Part> = Readonly<Record<string, (from: Part, to: Part) => string[]>>;
type Named<Value> = Readonly<Record<string, Value>>;
type TestedOperation = OperationContract & { readonly strength: OperationStrength | undefined };

const OPENINGS_OF_TYPE: Kinds<ObjectContract> = { policy: openedPolicy };

const OPENINGS_OF_OPERATION: Kinds<OperationContract> = {
  allow: (from, to) => newCallers(from, to).filter(isEndUserRole).map(mayAlsoCall),
  guard: (from, to) => {
    const guard = guardOf(from);
    return guard !== undefined && guardOf(to) === undefined ? [lostRule("guard", guard, false)] : [];
  },
  input: (from, to) =>
    without(from.secrets?.fields, to.secrets?.fields).map(
      (field) => `"${field}" is no longer a secret(), so it may be stored in clear text`,
    ),
  route: ({ route: from }, { route: to }) =>
    from?.verify && to && !to.verify ? ["the signatures of webhooks are no longer verified"] : [],
};

const OF_CONTRACT: Kinds<ContractJson> = {
  $across: (from, to) => lostRules("invariant", from.acrossDigests, to.acrossDigests),
  $effects: ({ effectRules: from = {} }, { effectRules: to }) =>
    Object.entries(from)
      .filter(([name, rule]) => rule !== "all" && ![rule, "all"].includes(at(to, name) ?? "all"))
      .map(([name]) => lostRule("effect's rule", name, true)),
  users: ({ users: from }, { users: to }) =>
    from && to && to.tokenLifetimeSeconds > from.tokenLifetimeSeconds
      ? [`new tokens last ${to.tokenLifetimeSeconds} seconds instead of ${from.tokenLifetimeSeconds}`]
      : [],
  cors: ({ cors: from }, { cors: to }) => [
    ...(from?.origins.includes("*") ? [] : without(to?.origins, from?.origins)).map(
      (origin) => `pages of ${origin === "*" ? "every origin" : origin} are no longer refused`,
    ),
    ...(to?.credentials && !from?.credentials ? ["requests with credentials are no longer refused"] : []),
  ],
};

const OF_TYPE: Kinds<ObjectContract> = {
  policy: weakerPolicy,
  invariants: (from, to) => lostRules("invariant", from.predicates, to.predicates),
  immutable: (from, to) => without(from.immutable, to.immutable).map((field) => `"${field}" is no longer immutable`),
  transitions: (from, to) =>
    Object.entries(from.transitions ?? {}).flatMap(([field, own]) => newSteps(field, own, at(to.transitions, field))),
  noOverlap: (from, to) => lostRules("invariant", rangesOf(from), rangesOf(to)),
  unique: (from, to) => lostRules("unique constraint", uniquesOf(from), uniquesOf(to)),
  schema: (from, to) => widerBounds(from.schema, to.schema),
  confidential: (from, to) =>
    without(confidentialOf(from), confidentialOf(to)).map((field) => `"${field}" is no longer confidential`),
  sensitive: lostSensitive,
  keepHistory: (from, to) =>
    from.keepHistory && !to.keepHistory ? ["deleted objects no longer keep their history"] : [],
};

const OF_OPERATION: Kinds<TestedOperation> = {
  allow: (from, to) =>
    to.allow.length === 0 && from.allow.length > 0 && !from.allow.includes("anonymous")
      ? ["every client with a key may call it"]
      : newCallers(from, to)
          .filter((role) => from.allow.length > 0 && !isEndUserRole(role))
          .map(mayAlsoCall),
  guard: (from, to) => {
    const [guard, other] = [guardOf(from), guardOf(to)];
    const [digest, otherDigest] = [from.strength?.guard, to.strength?.guard];
    // A migrated contract may have no digest.
    const isKept = digest && otherDigest ? digest === otherDigest : guard === other;
    return guard === undefined || other === undefined || isKept ? [] : [lostRule("guard", guard, guard === other)];
  },
  refusals: (from, to) => {
    const implied = [
      ...(from.preconditions ?? []).map(({ refusal }) => refusal),
      ...Object.values(from.onConflict ?? {}),
    ];
    return without(Object.keys(from.refusals), [...Object.keys(to.refusals), ...implied]).map(
      (name) => `it no longer refuses with "${name}"`,
    );
  },
  access: (from, to) => [
    ...without(requiredResults(from), requiredResults(to)).map((name) => `orRefuse no longer requires "${name}"`),
    ...without(writtenTypes(to), writtenTypes(from)).map((type) => `it may also write ${type} objects`),
  ],
  acceptance: ({ strength: from }, { strength: to }) =>
    // A change leaves only one correct result.
    from && to && (from.combinators.change || !to.combinators.change)
      ? Object.entries(from.combinators)
          .filter(([kind, count]) => count > (to.combinators[kind] ?? 0))
          .map(([kind, count]) => `its "${kind}" checks go from ${count} to ${to.combinators[kind] ?? 0}`)
      : [],
  input: (from, to) => widerBounds(from.input, to.input),
  sensitive: lostSensitive,
  route: ({ route: from }, { route: to }) => {
    if (!from?.verify || !to?.verify) return [];
    const own = from.verify.toleranceSeconds ?? EFFECT_LIMITS.toleranceSeconds;
    const other = to.verify.toleranceSeconds ?? EFFECT_LIMITS.toleranceSeconds;
    return other > own ? [`a signature is accepted for ${other} seconds instead of ${own}`] : [];
  },
};

/** Both contracts are as they were bundled. A type or an operation that `to` lacks needs no protection there. */
export function lostProtections(from: ContractJson, to: ContractJson): ContractProblem[] {
  return [
    ...lostIn(OF_CONTRACT, "contract", from, to),
    ...lostInEach(OF_TYPE, "object", from.objects, to.objects),
    ...lostInEach(OF_OPERATION, "operation", testedOperations(from), testedOperations(to)),
  ];
}

/** Both contracts are as they were bundled. */
export const openings = (from: ContractJson, to: ContractJson): Consent[] =>
  [
    ...lostInEach(OPENINGS_OF_TYPE, "object", from.objects, to.objects),
    ...lostInEach(OPENINGS_OF_OPERATION, "operation", from.operations, to.operations),
    ...widerExposure(from, to),
    ...openedEffects(from, to),
  ].map(consentTo);

/** The objects of a type outlast a rollback to a version without it, and so does the need for consent to open them. */
export function openingsOfAbandoned(served: readonly ContractJson[], to: ContractJson): Consent[] {
  const active = served.at(-1)?.objects ?? {};
  const types = served.flatMap(({ objects }) => Object.entries(objects)).filter(([name]) => !at(active, name));
  return lostInEach(OPENINGS_OF_TYPE, "object", Object.fromEntries(types), to.objects).map(consentTo);
}

const lostIn = <Part>(kinds: Kinds<Part>, where: string, from: Part, to: Part): ContractProblem[] =>
  Object.entries(kinds).flatMap(([field, lost]) => lost(from, to).map((message) => ({ where, field, message })));

const lostInEach = <Part>(kinds: Kinds<Part>, noun: string, from: Named<Part>, to: Named<Part>): ContractProblem[] =>
  Object.entries(from).flatMap(([name, own]) => {
    const other = isReserved(name) ? undefined : at(to, name);
    return other ? lostIn(kinds, `${noun} ${name}`, own, other) : [];
  });

const testedOperations = ({ operations, strength }: ContractJson): Named<TestedOperation> =>
  Object.fromEntries(
    Object.values(operations).map((each) => [each.name, { ...each, strength: at(strength, each.name) }]),
  );

const at = <Value>(values: Named<Value> | undefined, name: string): Value | undefined =>
  values && Object.hasOwn(values, name) ? values[name] : undefined;

const without = <Item>(items: readonly Item[] = [], others: readonly Item[] = []): Item[] =>
  [...new Set(items)].filter((item) => !others.includes(item));

/** Nothing can tell whether other code allows more, so it counts as lost. */
const lostRule = (noun: string, name: string, isRedefined: boolean): string =>
  `the ${noun} "${name}" ${isRedefined ? "has another definition, which may allow more" : "is no longer checked"}`;

/** For rules that are known by name, each with its definition or a digest of it. One that was only renamed is kept. */
const lostRules = (noun: string, from: Named<unknown> = {}, to: Named<unknown> = {}): string[] =>
  Object.entries(from)
    .filter(([, rule]) => !Object.values(to).some((other) => jsonEqual(rule, other)))
    .map(([name]) => lostRule(noun, name, Object.hasOwn(to, name)));

const rangesOf = (type: ObjectContract): Named<unknown> =>
  Object.fromEntries(
    rangeIndexesOf(type).map(({ by, order, exclusion: { name, inclusive, where } }) => [
      name,
      [by, order, inclusive, conditionText(where)],
    ]),
  );

const uniquesOf = (type: ObjectContract): Named<string> =>
  Object.fromEntries(uniqueEntriesOf(type).map((entry) => [entry.name, uniqueDefinition(entry)]));

function openedPolicy({ policy: from }: ObjectContract, { policy: to }: ObjectContract): string[] {
  const limited = POLICY_ACTIONS.filter((action) => from && from.rules[action] !== "all");
  if (limited.length === 0) return [];
  if (!to) return ["its policy is no longer checked"];
  const opened = limited.filter((action) => to.rules[action] === "all");
  return [
    ...(from?.mode === "enforce" && to.mode === "report" ? ["its policy only reports violations"] : []),
    ...(opened.length > 0 ? [`its policy lets everybody ${opened.join(", ")}`] : []),
  ];
}

/** What has no rule is denied, so a new rule allows more. */
function weakerPolicy({ policy: from, lookups = {} }: ObjectContract, other: ObjectContract): string[] {
  const { policy: to } = other;
  if (!from || !to) return [];
  const rules = POLICY_ACTIONS.flatMap((action) => {
    const [own, next] = [from.rules[action], to.rules[action]];
    if (next === undefined || own === next || own === "all" || next === "all") return [];
    return own === undefined ? `its policy no longer denies every ${action}` : lostRule("policy rule", action, true);
  });
  const moved = Object.entries(lookups).filter(
    ([name, template]) => (at(other.lookups, name) ?? template) !== template,
  );
  return [...rules, ...moved.map(([name]) => lostRule("policy's lookup", name, true))];
}

function newSteps(field: string, from: Transitions, to: Transitions | undefined): string[] {
  if (!to) return [`the transitions of "${field}" are no longer checked`];
  const stepsOf = ({ next }: Transitions): string[] =>
    Object.entries(next).flatMap(([value, others]) => others.map((other) => `change from ${value} to ${other}`));
  const starts = !from.initial ? [] : to.initial ? without(to.initial, from.initial) : ["any value"];
  return [...starts.map((value) => `begin with ${value}`), ...without(stepsOf(to), stepsOf(from))].map(
    (step) => `"${field}" may also ${step}`,
  );
}

/** Lengths, ranges and patterns. Another type or another value of an enum is a feature, and not a weaker check. */
function widerBounds(from: JsonSchema, to: JsonSchema): string[] {
  const others = declaredFields(to);
  const isBounded = (schema: JsonSchema): boolean => isScalarSchema(schema) && !alternativesOf(schema).some(literalsOf);
  return [...declaredFields(from)].flatMap(([name, { schema }]) => {
    const other = others.get(name)?.schema;
    const isAlike = other && isBounded(schema) && [...typesOf(schema)].join() === [...typesOf(other)].join();
    return isAlike && narrowings(other, schema).length > 0 ? [`"${name}" accepts more values`] : [];
  });
}

const confidentialOf = ({ confidential }: ObjectContract): string[] => confidential.map(({ field }) => field);

function lostSensitive(from: Pick<ObjectContract, "sensitive">, to: Pick<ObjectContract, "sensitive">): string[] {
  return without(from.sensitive, to.sensitive).map((field) => `"${field}" is no longer sensitive`);
}

const newCallers = ({ allow: from }: OperationContract, { allow: to }: OperationContract): string[] =>
  from.includes("anonymous") ? [] : without(to, from);

const isEndUserRole = (role: string): boolean => role === "user" || role === "anonymous";

const mayAlsoCall = (role: string): string => `"${role}" may also call it`;

const requiredResults = ({ preconditions = [] }: OperationContract): string[] =>
  preconditions.flatMap((each) => ("result" in each ? each.result : []));

const writtenTypes = ({ access }: OperationContract): string[] =>
  access.flatMap(({ object, mode }) => (mode === "read" || isReserved(object) ? [] : typeOfObject(object)));

/** The rules that `to` gives up for effects that it still has. */
export const openedEffects = (from: ContractJson, to: ContractJson): ContractProblem[] =>
  Object.entries(from.effectRules ?? {}).flatMap(([name, rule]) =>
    rule !== "all" && ownField(to.effects, name) && (ownField(to.effectRules, name) ?? "all") === "all"
      ? { where: `effect ${name}`, field: "policy", message: "its policy is no longer checked" }
      : [],
  );
