/** The handlers and acceptance tests of the operations with which the manager delivers effects. */
import { LIMITS } from "@redoubt/shared";
import type { QueryRows } from "../../authoring/data-types.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { jsonBytes, OUTBOX_TYPE, PAYLOAD_TYPE, RESULT_TYPE } from "../../model/contract/outbox.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import type { BuiltIn } from "../records/built-in.ts";
import type { OutboxEffect, OutboxEntry, OutboxInput, OutboxOutput } from "../records/outbox-schemas.ts";
import { PROVIDER_HANDLERS, PROVIDER_ROUTINES, type StoredResult } from "./provider-built-ins.ts";

/** Leaves room for the reply's own brackets and commas. */
const READ_BYTES_MAX = LIMITS.replyBytesMax - 1024;

const entryOf = (objects: AcceptanceView["before"], id: string) =>
  objects.get(`${OUTBOX_TYPE}/${id}`) as OutboxEntry | null;

function listReply({ data }: AcceptanceView): OutboxOutput<"$outbox-list"> {
  const { page, pending, failed } = data as Record<"page" | "pending" | "failed", QueryRows<OutboxEntry, number>>;
  return { entries: [...page], next: page.next, pending: pending.count, failed: failed.count };
}

/** The outcomes of the calls among the effects of a request. */
const resultsIn = (data: unknown): readonly StoredResult[] => (data as { results?: StoredResult[] }).results ?? [];

function readReply({ input, before, data }: AcceptanceView): OutboxOutput<"$outbox-read"> {
  const effects: OutboxEffect[] = [];
  let bytes = 0;
  for (const id of (input as OutboxInput<"$outbox-read">).ids) {
    const entry = entryOf(before, id);
    if (!entry) continue;
    const stored = before.get(`${PAYLOAD_TYPE}/${id}`) as { readonly payload: unknown };
    const effect = { ...entry, ...stored, ...resultsIn(data).find((result) => result.id === id) };
    bytes += jsonBytes(effect);
    if (bytes > READ_BYTES_MAX) break;
    effects.push(effect);
  }
  return { effects };
}

type Recording = OutboxInput<"$outbox-record">;

async function record(
  transaction: Transaction<ContractDefinition>,
  { remove, update }: Recording,
  { data }: { readonly data: unknown },
): Promise<void> {
  for (const progress of update) {
    const object = `${OUTBOX_TYPE}/${progress.id}` as const;
    const entry = (await transaction.get(object)) as OutboxEntry | null;
    if (entry) transaction.set(object, { ...entry, ...progress });
  }
  for (const id of remove) for (const type of [OUTBOX_TYPE, PAYLOAD_TYPE]) await transaction.delete(`${type}/${id}`);
  for (const { id } of resultsIn(data)) await transaction.delete(`${RESULT_TYPE}/${id}`);
}

const idsOf = ({ remove, update }: Recording): string[] => [...new Set([...remove, ...update.map(({ id }) => id)])];

/** The scope has no other objects than these, and lets payloads and outcomes only be deleted. */
const recordRoutine: AcceptanceRoutine = {
  accept({ input, before, after, data }) {
    const { remove, update } = input as Recording;
    const kept = resultsIn(data).find(({ id }) => after.get(`${RESULT_TYPE}/${id}`) !== null);
    const wrong =
      kept?.id ??
      idsOf(input as Recording).find((id) => {
        if (remove.includes(id)) return entryOf(after, id) !== null || after.get(`${PAYLOAD_TYPE}/${id}`) !== null;
        const entry = entryOf(before, id);
        return !jsonEqual(entryOf(after, id), entry && { ...entry, ...update.findLast((each) => each.id === id) });
      });
    return wrong === undefined ? undefined : { check: "outbox", detail: `delivery ${wrong} was not recorded as asked` };
  },
  reply: ({ input, before }) => ({ changed: idsOf(input as Recording).filter((id) => entryOf(before, id)).length }),
};

export const OUTBOX_BUILT_IN: BuiltIn = {
  handlers: { "$outbox-record": record, ...PROVIDER_HANDLERS },
  routines: {
    ...PROVIDER_ROUTINES,
    "$outbox-list": { reply: listReply },
    "$outbox-read": { reply: readReply },
    "$outbox-record": recordRoutine,
  },
};
