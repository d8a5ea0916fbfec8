/** Groups the cases of one operation, so that the attack does not repeat work that has the same outcome. */
import { OUTBOX_TYPE, PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import { isIndexObject, typeOfObject } from "../../model/names/names.ts";
import { changedFields } from "../../model/values/json-values.ts";
import type { HonestCase } from "./types.ts";

/** The last item with each key. Of cases, those of the scenarios come last. */
export const onePer = <Item>(items: readonly Item[], keyOf: (item: Item, at: number) => string): Item[] => [
  ...new Map(items.map((item, at) => [keyOf(item, at), item])).values(),
];

/** Equal for cases with the same refusal, or the same changed fields. */
export const shapeOf = ({ record: { reply, writes } }: Pick<HonestCase, "record">): string =>
  JSON.stringify(
    reply.status === 200
      ? writes
          .filter(({ object }) => !isIndexObject(object))
          .map(({ object, before, after }) => [typeOfObject(object), changedFields(before, after)])
      : reply.body,
  );

/** Equal for cases that differ only in the id of the request, and so in the names of its effects. */
export function contentOf({ record: { input, principal, now, reads, writes, reply } }: HonestCase): string {
  const objects = [...reads, ...writes].filter(
    ({ object }) => ![OUTBOX_TYPE, PAYLOAD_TYPE].includes(typeOfObject(object)),
  );
  return JSON.stringify([input, principal, now, objects, reply]);
}
