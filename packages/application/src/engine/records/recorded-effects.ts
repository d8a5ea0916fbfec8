/** Finds the effects of a request among its writes. */
import type { Effect } from "../../authoring/effect-types.ts";
import { EFFECT_LIMITS } from "../../model/contract/effect-contract.ts";
import { OUTBOX_TYPE, PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import type { RequestFacts } from "../../model/names/request-facts.ts";
import type { OutboxEntry } from "./outbox-schemas.ts";
import type { RecordedWrite } from "./record.ts";

export type Facts = Pick<RequestFacts, "id" | "now">;

/** The label of the key of a request's effect at this position; in braces it is part of an access template. */
export const effectLabel = (position: number): string => `$effect${position}`;

export const LABELS = Array.from({ length: EFFECT_LIMITS.perRequestMax }, (_, position) => effectLabel(position));

const OUTBOX_PREFIX = `${OUTBOX_TYPE}/`;
const isNewEntry = ({ object, before, after }: RecordedWrite): boolean =>
  !before && Boolean(after) && object.startsWith(OUTBOX_PREFIX);

/** Lists the effects in the order of emission. Any position is accepted, because other versions assign them differently. */
export function placedEffects(
  writes: readonly RecordedWrite[],
  id: Facts["id"],
): { effect: Effect; position: number }[] {
  return writes.filter(isNewEntry).flatMap(({ object, after }) => {
    const key = object.slice(OUTBOX_TYPE.length + 1);
    const position = LABELS.findIndex((label) => id(label) === key);
    const stored = writes.find((write) => write.object === `${PAYLOAD_TYPE}/${key}`)?.after;
    if (position < 0 || !stored) return [];
    const [{ name, due }, { payload = null }] = [after as OutboxEntry, stored as { readonly payload?: unknown }];
    return [{ effect: { name, payload, at: due }, position }];
  });
}

/** The effects that writes create, in the order in which they were emitted. */
export const effectsIn = (writes: readonly RecordedWrite[], id: Facts["id"]): Effect[] =>
  placedEffects(writes, id).map(({ effect }) => effect);
