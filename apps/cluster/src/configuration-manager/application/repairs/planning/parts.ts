/**
 * Divides a repair into parts that each fit one state change. Every part is run here on the recorded state, by the code
 * that the replicas check it with, so a repair that they would refuse is noticed before anything is written.
 */
import {
  entangledObjects,
  isIndexObject,
  type ObjectContract,
  type RepairInput,
  rangeIndexesOf,
  repairWriteOf,
} from "@redoubt/application/internal";
import { canonicalJson, LIMITS, parseStored, REPAIR_OPERATION } from "@redoubt/shared";
import { AdministrationError } from "../../../api/actor.ts";
import type { ObjectRepair } from "./effect-ledger.ts";
import { upgradedForIndexes } from "./old-schemas.ts";
import type { Plan, Planner } from "./planner.ts";
import type { Version } from "./reexecution.ts";
import type { Read, Write } from "./repaired-state.ts";

export type Part = readonly ObjectRepair[];

/** Objects in one part of a repair. @limit Repair */
const PART_OBJECTS_MAX = 256;
/** The inverse of a part, which rolls it back, may need more index pages. */
const SHARE_OF_LIMITS = 0.6;

export const inputOf = (repair: number, part: Part): RepairInput => ({
  repair,
  writes: part.map(({ object, before, after }) => repairWriteOf(object, before, after)),
});

export const inverseOf = (part: Part): Part =>
  part.map(({ object, before, after, restored }) => ({ object, before: after, after: restored ?? before }));

/** Changes nothing, and is refused if the part has been written. */
export const probeOf = (part: Part): Part => part.map(({ object, before }) => ({ object, before, after: before }));

export const objectRepairs = (overlay: Iterable<Plan["overlay"][number]>): ObjectRepair[] =>
  [...overlay]
    .filter(([object]) => !isIndexObject(object))
    .map(([object, { recorded, repaired }]) => ({ object, before: recorded, after: repaired }))
    .sort((one, other) => (one.object < other.object ? -1 : 1));

const ofType = ({ type }: ObjectContract, repairs: Part): Part =>
  repairs.filter(({ object }) => object.startsWith(`${type}/`));

/** By object: the chains of overlapping old and new ranges that it is in. */
function chainsOf({ contract }: Version, repairs: Part): Map<string, unknown[]> {
  const parsed = (bytes: string | null): unknown => JSON.parse(parseStored(bytes ?? "null").text);
  const chains = new Map<string, unknown[]>();
  for (const type of Object.values(contract.objects))
    for (const index of rangeIndexesOf(type)) {
      const changes = ofType(type, repairs).map(({ object, before, restored, after }) => ({
        object,
        before: parsed(restored ?? before),
        after: parsed(after),
      }));
      for (const chain of entangledObjects(index, changes))
        for (const object of chain) chains.set(object, [...(chains.get(object) ?? []), chain]);
    }
  return chains;
}

const uniqueValuesOf = ({ data }: Version, { object, before, restored, after }: ObjectRepair): string[] =>
  [restored ?? before, after].flatMap((value) => {
    const derived = data.deriveIndexWrites([{ object, value: value ?? "null" }], () => null);
    const written = derived.kind === "derived" ? derived.writes.map((write) => write.object) : [];
    return written.filter((name) => name.startsWith("$unique/"));
  });

/** An object that gives up a unique value or a range is written together with the one that takes it. */
function groupsOf(version: Version, repairs: readonly ObjectRepair[]): Part[] {
  const chains = chainsOf(version, repairs);
  const byValue = new Map<unknown, ObjectRepair>();
  const groups = new Set<ObjectRepair[]>();
  const groupOf = new Map<ObjectRepair, ObjectRepair[]>();
  for (const repair of repairs) {
    const group = [repair];
    for (const value of [...uniqueValuesOf(version, repair), ...(chains.get(repair.object) ?? [])]) {
      const holder = byValue.get(value);
      const other = holder && groupOf.get(holder);
      if (other && groups.delete(other)) group.push(...other);
      byValue.set(value, repair);
    }
    if (group.length > LIMITS.objectsPerRequestMax) throw tooLarge(group);
    groups.add(group);
    for (const member of group) groupOf.set(member, group);
  }
  return [...groups];
}

const refused = (problem: string): AdministrationError =>
  new AdministrationError("refused", `The repair cannot be written: ${problem}.`);

const tooLarge = (group: Part): AdministrationError =>
  refused(`${group[0]?.object} does not fit into one change with what belongs to it`);

/** The writes of a part with those to indexes; undefined if it is too large. */
function rehearse({ data }: Version, input: RepairInput, read: Read): readonly Write[] | undefined {
  const declared = data.declare(REPAIR_OPERATION, input, undefined);
  if (!declared.ok) throw refused(declared.error);
  const values = new Map(input.writes.map(({ object }) => [object, read(object)]));
  if ([...values.values()].includes(undefined)) return undefined;
  const { reply, writes } = data.repair(canonicalJson(input), (object) => values.get(object) ?? null);
  if (reply.status !== 200) throw refused((JSON.parse(reply.body) as { readonly detail: string }).detail);
  const derived = data.deriveIndexWrites(writes, read);
  if (derived.kind === "failed" && derived.failure?.kind !== "limit") throw refused(derived.detail);
  if (derived.kind === "failed") return undefined;
  const all = [...writes, ...derived.writes];
  const bytes = all.reduce((sum, { value }) => sum + Buffer.byteLength(value), 0);
  const objects = input.writes.length + derived.reads.length;
  return Math.max(objects / LIMITS.versionsPerChangeMax, bytes / LIMITS.changeBytesMax) <= SHARE_OF_LIMITS
    ? all
    : undefined;
}

const fitsInput = (repair: number, part: Part): boolean =>
  part.length <= LIMITS.objectsPerRequestMax &&
  [part, inverseOf(part)].every(
    (each) => Buffer.byteLength(canonicalJson(inputOf(repair, each))) <= LIMITS.inputBytesMax,
  );

async function upgradedRepairs({ state, upgrade }: Planner, version: Version): Promise<ObjectRepair[]> {
  const repairs = objectRepairs(state.overlay);
  const upgraded = (side: "before" | "after"): Promise<Map<string, string>> =>
    upgradedForIndexes(
      upgrade,
      version,
      repairs.map((repair) => [repair.object, repair[side]]),
    );
  const [restored, written] = [await upgraded("before"), await upgraded("after")];
  return repairs.map(({ object, before, after }) => ({
    object,
    before,
    after: written.get(object) ?? after,
    restored: restored.get(object),
  }));
}

/** A restored value may be older than an invariant. Overlaps are found when the parts are rehearsed. */
async function checkValues(planner: Planner, version: Version, repairs: Part): Promise<void> {
  for (const type of Object.values(version.contract.objects)) {
    if (!type.predicates && rangeIndexesOf(type).length === 0) continue;
    const stored = ofType(type, repairs).map(({ object, after }) => [object, after ?? "null"] as const);
    const found = await planner.violation(version, type, stored);
    if (found) throw refused(`${found.object} would violate the invariant "${found.name}"`);
  }
}

/** @param version the one that serves now */
export async function partsOf(planner: Planner, version: Version, repair: number, sendsNew: boolean): Promise<Part[]> {
  const { state, effects } = planner;
  const repairs = await upgradedRepairs(planner, version);
  await checkValues(planner, version, repairs);
  const groups = [...groupsOf(version, repairs), ...effects.repairs(sendsNew)];
  const written = new Map<string, string>();
  const parts: Part[] = [];
  const add = async (chosen: readonly Part[]): Promise<void> => {
    const part = chosen.flat();
    const run = (read: Read) =>
      rehearse(version, inputOf(repair, part), (object) => written.get(object) ?? read(object));
    const writes = fitsInput(repair, part) ? (await state.evaluate("recorded", run)).result : undefined;
    for (const { object, value } of writes ?? []) written.set(object, value);
    if (writes) parts.push(part);
    else if (chosen.length === 1) throw tooLarge(part);
    else {
      await add(chosen.slice(0, chosen.length >> 1));
      await add(chosen.slice(chosen.length >> 1));
    }
  };
  for (let from = 0; from < groups.length; from += PART_OBJECTS_MAX)
    await add(groups.slice(from, from + PART_OBJECTS_MAX));
  return parts;
}
