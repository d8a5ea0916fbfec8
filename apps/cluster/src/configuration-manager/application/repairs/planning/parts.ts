/**
 * Divides a repair into parts that each fit one state change. Every part is run here on the recorded state, by the code
 * that the replicas check it with, so a repair that they would refuse is noticed before anything is written.
 */
import { isIndexObject, type RepairInput, repairWriteOf } from "@redoubt/application";
import { canonicalJson, LIMITS, REPAIR_OPERATION } from "@redoubt/shared";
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

/** An object that gives up a unique value is written together with the one that takes it. */
function groupsOf({ data }: Version, repairs: readonly ObjectRepair[]): Part[] {
  const byValue = new Map<string, ObjectRepair>();
  const groups = new Set<ObjectRepair[]>();
  const groupOf = new Map<ObjectRepair, ObjectRepair[]>();
  for (const repair of repairs) {
    const group = [repair];
    for (const value of [repair.restored ?? repair.before, repair.after]) {
      const derived = data.deriveIndexWrites([{ object: repair.object, value: value ?? "null" }], () => null);
      for (const { object } of derived.kind === "derived" ? derived.writes : []) {
        if (!object.startsWith("$unique/")) continue;
        const holder = byValue.get(object);
        const other = holder && groupOf.get(holder);
        if (other && groups.delete(other)) group.push(...other);
        byValue.set(object, repair);
      }
    }
    groups.add(group);
    for (const member of group) groupOf.set(member, group);
  }
  return [...groups];
}

const refused = (problem: string): AdministrationError =>
  new AdministrationError("refused", `The repair cannot be written: ${problem}.`);

/** The writes of a part with those to indexes; undefined if it is too large. */
function rehearse({ data }: Version, input: RepairInput, read: Read): readonly Write[] | undefined {
  const declared = data.declare(REPAIR_OPERATION, input, undefined);
  if (!declared.ok) throw refused(declared.error);
  const values = new Map(input.writes.map(({ object }) => [object, read(object)]));
  if ([...values.values()].includes(undefined)) return undefined;
  const { reply, writes } = data.repair(canonicalJson(input), (object) => values.get(object) ?? null);
  if (reply.status !== 200) throw refused((JSON.parse(reply.body) as { readonly detail: string }).detail);
  const derived = data.deriveIndexWrites(writes, read);
  if (derived.kind === "failed" && derived.reason !== "oversize") throw refused(derived.detail);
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

/** @param version the one that serves now */
export async function partsOf(planner: Planner, version: Version, repair: number, sendsNew: boolean): Promise<Part[]> {
  const { state, effects } = planner;
  const groups = [...groupsOf(version, await upgradedRepairs(planner, version)), ...effects.repairs(sendsNew)];
  const written = new Map<string, string>();
  const parts: Part[] = [];
  const add = async (chosen: readonly Part[]): Promise<void> => {
    const part = chosen.flat();
    const run = (read: Read) =>
      rehearse(version, inputOf(repair, part), (object) => written.get(object) ?? read(object));
    const writes = fitsInput(repair, part) ? (await state.evaluate("recorded", run)).result : undefined;
    for (const { object, value } of writes ?? []) written.set(object, value);
    if (writes) parts.push(part);
    else if (chosen.length === 1)
      throw refused(`${part[0]?.object} does not fit into one change with what belongs to it`);
    else {
      await add(chosen.slice(0, chosen.length >> 1));
      await add(chosen.slice(chosen.length >> 1));
    }
  };
  for (let from = 0; from < groups.length; from += PART_OBJECTS_MAX)
    await add(groups.slice(from, from + PART_OBJECTS_MAX));
  return parts;
}
