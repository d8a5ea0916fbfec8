/**
 * Compares a version's indexes with those that are stored. It keeps every one that is still right under its stored name, and
 * gives the others new names, under which a build fills them while the active version goes on using its own.
 */
import { canonicalJson } from "@redoubt/shared";
import { rangeIndexesOf } from "../../engine/constraints/ranges.ts";
import { buildOf, type IndexPart, partsOf, storedAs, uniqueEntryOf } from "../../engine/indexes/stored-names.ts";
import type {
  ContractJson,
  IndexContract,
  ObjectContract,
  OperationContract,
} from "../../model/contract/contract-json.ts";
import { uniqueDefinition } from "../../model/contract/unique-entries.ts";
import { changedFields } from "./compare-data.ts";

export interface ChangedPart extends IndexPart {
  readonly type: string;
}

export type StoredPart = Omit<ChangedPart, "fields">;

export interface IndexChange {
  /** The contract with the stored names; the given one itself if they are all as it declares them. */
  readonly contract: ContractJson;
  readonly built: readonly ChangedPart[];
  readonly dropped: readonly ChangedPart[];
  /** Indexes that replicas take over under their stored names, so that their pages are obsolete. */
  readonly madeLocal: readonly ChangedPart[];
  /** Types whose objects move to the linked object cluster. */
  readonly moved: readonly string[];
  readonly converted: readonly string[];
  /** Types whose stored objects must be checked against invariants. */
  readonly checked: readonly string[];
}

/** What the contracts do not show. */
export interface StoredFindings {
  /** Built again although their definitions are unchanged. */
  readonly damaged?: readonly StoredPart[];
  /** Types whose upgrade converts values, so that the two versions must not run side by side. */
  readonly converted?: readonly string[];
}

export const hasWork = ({ built, dropped, madeLocal, moved, converted, checked }: IndexChange): boolean =>
  built.length + dropped.length + madeLocal.length + moved.length + converted.length + checked.length > 0;

/** Each type as the version that served it last has it. `served` is oldest first. */
export const storedTypes = (served: readonly ContractJson[]): ReadonlyMap<string, ObjectContract> =>
  new Map(served.flatMap(({ objects }) => Object.entries(objects)));

/** @param target as it was bundled */
export function planIndexChange(
  stored: ReadonlyMap<string, ObjectContract>,
  target: ContractJson,
  build: number,
  { damaged = [], converted = [] }: StoredFindings = {},
): IndexChange {
  const [built, dropped, moved]: [ChangedPart[], ChangedPart[], string[]] = [[], [], []];
  const objects: Record<string, ObjectContract> = {};
  const [madeLocal, checked]: [ChangedPart[], string[]] = [[], []];
  for (const declared of Object.values(target.objects)) {
    const { type } = declared;
    const old = stored.get(type);
    const next = old ? withStoredNames(old, declared, build, damaged) : declared;
    const convertedAt = converted.includes(type) ? declared.version : old?.convertedAt;
    if (old && needsCheck(old, next, build)) checked.push(type);
    const checkedAt = checked.includes(type) ? build : old?.checkedAt;
    objects[type] = {
      ...next,
      ...(convertedAt !== undefined && { convertedAt }),
      ...(checkedAt !== undefined && { checkedAt }),
    };
    if (!old) continue;
    built.push(...lackedBy(old, next));
    dropped.push(...lackedBy(next, old));
    madeLocal.push(...madeLocalBy(old, next));
    if (next.linked && !old.linked) moved.push(type);
  }
  const work = { built, dropped, madeLocal, moved, converted, checked };
  if (canonicalJson(objects) === canonicalJson(target.objects)) return { contract: target, ...work };
  const operations = Object.values(target.operations).map((each) => [each.name, withIndexNames(each, target, objects)]);
  return { contract: { ...target, objects, operations: Object.fromEntries(operations) }, ...work };
}

const indexOf = ({ indexes }: ObjectContract, { kind, stored }: IndexPart): IndexContract | undefined =>
  kind === "index" ? indexes?.[stored] : undefined;

/** The indexes whose pages `old` maintains as objects, and `next` leaves to the replicas. */
export const madeLocalBy = (old: ObjectContract, next: ObjectContract): ChangedPart[] =>
  partsOf(old)
    .filter((part) => !indexOf(old, part)?.local && indexOf(next, part)?.local)
    .map((part) => ({ ...part, type: old.type }));

function needsCheck(old: ObjectContract, next: ObjectContract, build: number): boolean {
  // An upgrade may lead to values that an unchanged rule rejects, and a helper may have changed its meaning.
  const isAllNew = next.version > old.version || (next.invariantCode ?? old.invariantCode) !== old.invariantCode;
  const differ = (kind: "predicates" | "counters"): boolean =>
    Object.entries(next[kind] ?? {}).some(([name, digest]) => isAllNew || old[kind]?.[name] !== digest);
  return (
    rangeIndexesOf(next).some(({ stored }) => buildOf(stored) === build) || differ("predicates") || differ("counters")
  );
}

function lackedBy(one: ObjectContract, other: ObjectContract): ChangedPart[] {
  const has = (part: IndexPart): boolean =>
    partsOf(one).some(({ kind, stored }) => kind === part.kind && stored === part.stored);
  return partsOf(other).flatMap((part) => (has(part) ? [] : [{ ...part, type: other.type }]));
}

function withStoredNames(
  old: ObjectContract,
  declared: ObjectContract,
  build: number,
  damaged: readonly StoredPart[],
): ObjectContract {
  const changed = changedFields(old, declared);
  const usable = partsOf(old).filter(
    ({ kind, stored, fields }) =>
      !damaged.some((each) => each.type === old.type && each.kind === kind && each.stored === stored) &&
      !fields.some((field) => changed.has(field)) &&
      (old.recordedBuilds?.[buildOf(stored)] ?? 0) <= declared.version,
  );
  const definitionOf = (type: ObjectContract, part: IndexPart): string => {
    const entry = uniqueEntryOf(type, part);
    if (entry) return uniqueDefinition(entry);
    const { by = [], order = [], sum = [], exclusion = null } = indexOf(type, part) ?? {};
    return canonicalJson([part.kind, part.fields, by, order, sum, exclusion]);
  };
  // An index that has counts keeps them, because the active version may go on reading them.
  const serves = (kept: IndexPart, part: IndexPart): boolean =>
    definitionOf(old, kept) === definitionOf(declared, part) &&
    (!indexOf(old, kept)?.uncounted || indexOf(declared, part)?.uncounted === true) &&
    (!indexOf(old, kept)?.local || indexOf(declared, part)?.local === true);
  const parts = partsOf(declared).map((part) => {
    const at = usable.findIndex((each) => serves(each, part));
    const [kept] = at < 0 ? [] : usable.splice(at, 1);
    const [own, taken] = [indexOf(declared, part), kept && indexOf(old, kept)];
    const index = taken ? { ...taken, ...(own?.local && { local: true }) } : own;
    return { ...part, index, name: part.stored, stored: kept?.stored ?? storedAs(part.stored, build) };
  });
  const indexes = parts.flatMap(({ index, stored }) => (index ? [[stored, index]] : []));
  const uniqueNames = parts.flatMap(({ kind, name, stored }) =>
    kind === "unique" && stored !== name ? [[name, stored]] : [],
  );
  const recordedBuilds = parts.flatMap(({ stored }) => {
    const version = buildOf(stored) === build ? declared.version : old.recordedBuilds?.[buildOf(stored)];
    return version !== undefined && version > 1 ? [[buildOf(stored), version]] : [];
  });
  return {
    ...declared,
    ...(indexes.length > 0 && { indexes: Object.fromEntries(indexes) }),
    ...(uniqueNames.length > 0 && { uniqueNames: Object.fromEntries(uniqueNames) }),
    ...(recordedBuilds.length > 0 && { recordedBuilds: Object.fromEntries(recordedBuilds) }),
    // Objects never move back.
    ...(old.linked && { linked: true }),
  };
}

/** `distinct` is the only entry that names its index. */
function withIndexNames(
  operation: OperationContract,
  declared: ContractJson,
  objects: ContractJson["objects"],
): OperationContract {
  const access = operation.access.map((entry) => {
    if (!entry.distinct) return entry;
    const type = entry.object.split("/")[0] ?? "";
    const position = Object.keys(declared.objects[type]?.indexes ?? {}).indexOf(entry.distinct.index);
    return {
      ...entry,
      distinct: { ...entry.distinct, index: Object.keys(objects[type]?.indexes ?? {})[position] ?? "" },
    };
  });
  return { ...operation, access };
}

/** By type: equal in two versions only if each can use the values and indexes that the other maintains. */
export const indexLayoutOf = ({ objects }: ContractJson): ReadonlyMap<string, string> =>
  new Map(
    Object.values(objects).map((type) => {
      const parts = partsOf(type).map((part) => `${indexOf(type, part)?.local ? "local" : part.kind} ${part.stored}`);
      if (type.checkedAt !== undefined) parts.push(`checked ${type.checkedAt}`);
      return [type.type, [type.linked === true, ...parts.sort(), type.convertedAt ?? []].flat().join()];
    }),
  );
