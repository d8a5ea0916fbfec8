/** Forgeries of lists, of indexes, of effects, and of writes that a request's scope allows although it does not ask for them. */
import { emitterOf } from "../../engine/effects/emitted.ts";
import type { AcceptanceRecord, RecordedWrite } from "../../engine/records/record.ts";
import { effectsIn } from "../../engine/records/recorded-effects.ts";
import { MAY } from "../../engine/scope/scope.ts";
import { OUTBOX_TYPE, PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import { isIndexObject, isReserved, typeOfObject } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { jsonEqual, valueAt } from "../../model/values/json-values.ts";
import type { Forgery, HonestCase } from "../cases/types.ts";
import { arbitraryOf } from "../cluster/arbitraries.ts";
import { sample } from "../cluster/sample.ts";
import { leavesOf, listsOf, named, withLeaf } from "../cluster/leaves.ts";
import type { ForgeryContext } from "./behaviours.ts";
import { validObjects, validVariants } from "./valid-values.ts";

type Variant = readonly [what: string, value: unknown];

const reordered = (items: readonly unknown[]): Variant[] =>
  items.length < 2
    ? []
    : [
        ["with two rows exchanged", [items[1], items[0], ...items.slice(2)]],
        ["in reverse order", [...items].reverse()],
      ];

/** The added row is a genuine one, from the reply to another request. */
export function forgedRows({ record }: HonestCase, { otherWork }: ForgeryContext): Forgery[] {
  const { status, body } = record.reply;
  if (status !== 200) return [];
  return listsOf(body).flatMap(({ path, items }) => {
    const foreign = otherWork
      .flatMap(({ record: other }) => valueAt(other.reply.body, path) ?? [])
      .find((row) => !items.some((item) => jsonEqual(item, row)));
    const added: Variant[] =
      foreign === undefined
        ? []
        : [
            ["with a row of another request", [...items, foreign]],
            ["with a row replaced by one of another request", [foreign, ...items.slice(1)]],
          ];
    return [...reordered(items), ...added].map(([what, list]) => ({
      record: { ...record, reply: { status, body: withLeaf(body, path, list) } },
      what: `${named("reply", path)} ${what}`,
    }));
  });
}

const withWrite = (record: AcceptanceRecord, write: RecordedWrite): AcceptanceRecord => ({
  ...record,
  writes: [...record.writes.filter(({ object }) => object !== write.object), write],
});

function otherShapes(type: string, value: unknown): Variant[] {
  const lists = listsOf(value).flatMap(({ path, items }) => {
    const variants: Variant[] = [
      ["without an item", items.slice(1)],
      [
        "with another item",
        [...items, typeof items[0] === "object" || typeof items[0] === "number" ? items[0] : "forged"],
      ],
      ...reordered(items),
    ];
    return variants.map(([what, list]): Variant => [`${named(type, path)} ${what}`, withLeaf(value, path, list)]);
  });
  const fields = leavesOf(value)
    .filter(({ path }) => typeof path.at(-1) === "string")
    .flatMap(({ path, value: leaf }): Variant[] => [
      [
        `${named(type, path)} ${leaf === null ? "filled in" : "= null"}`,
        withLeaf(value, path, leaf === null ? "forged" : null),
      ],
      [`${named(type, path)} left out`, withLeaf(value, path, undefined)],
    ]);
  return [...lists, ...fields];
}

export const forgedLists = ({ record }: HonestCase): Forgery[] =>
  record.writes.flatMap((write) =>
    otherShapes(typeOfObject(write.object), write.after).map(([what, after]) => ({
      record: withWrite(record, { ...write, after }),
      what,
    })),
  );

function changedLeaves(type: string, value: unknown): Variant[] {
  return leavesOf(value).flatMap(({ path, value: leaf }): Variant[] => {
    if (leaf === null) return [];
    const other = typeof leaf === "number" ? leaf + 1 : typeof leaf === "string" ? `${leaf}x` : !leaf;
    return [[`${named(type, path)} changed`, withLeaf(value, path, other)]];
  });
}

/** Objects in scope that the honest handler leaves alone are created, changed and deleted, as far as their mode allows. */
export function unwantedWrites({ record }: HonestCase, { contract, scope, objects }: ForgeryContext): Forgery[] {
  if (record.reply.status !== 200) return [];
  const written = new Set(record.writes.map(({ object }) => object));
  return [...(scope?.access.values() ?? [])].flatMap(({ object, rights }) => {
    if (written.has(object) || isReserved(object)) return [];
    const type = typeOfObject(object);
    const before = objects.get(object) ?? null;
    const variants: Variant[] = [];
    if (before !== null && rights & MAY.delete) variants.push([`${type} deleted`, null]);
    if (before !== null && rights & MAY.replace)
      variants.push(
        ...changedLeaves(type, before),
        ...validObjects(contract, object, before).map(({ what, value }): Variant => [what, value]),
      );
    const model = before === null && rights & MAY.create && [...objects].find(([name]) => typeOfObject(name) === type);
    if (model) variants.push([`${type} created`, model[1]]);
    return variants.map(([what, after]) => ({
      record: withWrite(record, { object, before, after }),
      what: `${what} unasked`,
    }));
  });
}

/** Each of them would later omit a row from a query, add one, or let a unique value be taken twice. */
export function forgedIndexes({ record }: HonestCase): Forgery[] {
  return record.writes
    .filter(({ object }) => isIndexObject(object))
    .flatMap((write) => {
      const kind = typeOfObject(write.object);
      const [changed] = changedLeaves(kind, write.after).slice(-1);
      return [
        { record: { ...record, writes: record.writes.filter((each) => each !== write) }, what: `${kind} not updated` },
        ...(changed
          ? [{ record: withWrite(record, { ...write, after: changed[1] }), what: `${kind} with a wrong entry` }]
          : []),
      ];
    });
}

/**
 * Re-emits them as a handler would, so that the outbox's checks pass. State forgeries cover wrong times.
 */
export function forgedEffects({ record }: HonestCase, { contract, operation }: ForgeryContext): Forgery[] {
  if (!operation.effects || record.reply.status !== 200) return [];
  const facts = factsOfTicket(record);
  const honest = effectsIn(record.writes, facts.id);
  const added = Object.entries(operation.effects).flatMap(([name, { max }]) => {
    const same = honest.filter((effect) => effect.name === name);
    const schema = contract.effects?.[name]?.payload ?? {};
    const [payload] = same[0] ? [same[0].payload] : sample(arbitraryOf(schema), 1, 1);
    return same.length < max
      ? [{ what: `effect ${name} added`, effects: [...honest, { name, payload, at: record.now }] }]
      : [];
  });
  const omitted = honest.map((effect) => ({
    what: `effect ${effect.name} left out`,
    effects: honest.filter((other) => other !== effect),
  }));
  const changed = honest.flatMap((effect) =>
    validVariants(`effect ${effect.name}`, contract.effects?.[effect.name]?.payload ?? {}, effect.payload).map(
      ({ what, value: payload }) => ({
        what,
        effects: honest.map((other) => (other === effect ? { ...effect, payload } : other)),
      }),
    ),
  );
  const others = record.writes.filter(({ object }) => ![OUTBOX_TYPE, PAYLOAD_TYPE].includes(typeOfObject(object)));
  return [...omitted, ...added, ...changed].flatMap(({ what, effects }) => {
    const emit = emitterOf({ contract, operation }, facts);
    try {
      const emitted = effects.flatMap(({ name, payload, at: due }) => emit(name, payload, { at: due }));
      const writes = [...others, ...emitted.map(({ object, value }) => ({ object, before: null, after: value }))];
      return [{ record: { ...record, writes }, what }];
    } catch {
      // A generated payload that the contract's rules refuse.
      return [];
    }
  });
}
