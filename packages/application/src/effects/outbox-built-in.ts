/**
 * The built-ins that a contract with effects gets: the outbox's object types and operations, and each operation's
 * access to its effects.
 */
import { LIMITS } from "@redoubt/shared";
import type { AcceptanceView } from "../acceptance/acceptance-view.ts";
import type { AcceptanceRoutine } from "../acceptance/define-acceptance.ts";
import { jsonEqual } from "../acceptance/json-values.ts";
import type { AccessDefinition, ContractDefinition, OperationDefinition } from "../contract/define-contract.ts";
import type { BuiltIn } from "../data/built-ins.ts";
import type { QueryRows } from "../data/data-types.ts";
import type { Transaction } from "../execution/define-execution.ts";
import { RESULT_TYPE } from "./calls.ts";
import { followUpsOf, withSchedulerRole } from "./compile-providers.ts";
import { EFFECT_LIMITS } from "./effect-contract.ts";
import { checkEffects, effectLabel } from "./emitted.ts";
import {
  OUTBOX_BATCH_MAX,
  OUTBOX_OBJECTS,
  OUTBOX_OPERATIONS,
  OUTBOX_TYPE,
  type OutboxEffect,
  type OutboxEntry,
  type OutboxInput,
  type OutboxOutput,
  PAYLOAD_TYPE,
  jsonBytes,
} from "./outbox.ts";
import {
  CALL_PARTS,
  INCOMING_PARTS,
  PROVIDER_HANDLERS,
  PROVIDER_ROUTINES,
  type StoredResult,
} from "./provider-built-ins.ts";

/** Leaves room for the reply's own brackets and commas. */
const READ_BYTES_MAX = LIMITS.replyBytesMax - 1024;

const OBJECTS: ContractDefinition["objects"] = {
  [OUTBOX_TYPE]: {
    title: "Delivery of an effect",
    key: "{id}",
    schema: OUTBOX_OBJECTS.entry,
    indexes: { queue: { by: ["name", "state"], order: ["due"] } },
  },
  [PAYLOAD_TYPE]: { title: "Payload of an effect", key: "{id}", schema: OUTBOX_OBJECTS.stored },
};

const inState = (state: string) => ({ query: OUTBOX_TYPE, where: { name: "{name}", state } });

const operationsOf = (hasCalls: boolean): ContractDefinition["operations"] => ({
  "$outbox-list": {
    ...OUTBOX_OPERATIONS["$outbox-list"],
    title: "List the {state} deliveries of {name}",
    derived: true,
    readOnly: true,
    access: [
      { ...inState("{state}"), limit: OUTBOX_BATCH_MAX, after: "{after}", as: "page" },
      { ...inState("pending"), limit: 0, count: true, as: "pending" },
      { ...inState("failed"), limit: 0, count: true, as: "failed" },
    ],
  },
  "$outbox-read": {
    ...OUTBOX_OPERATIONS["$outbox-read"],
    title: "Read effects to deliver them",
    derived: true,
    readOnly: true,
    access: [
      { object: `${OUTBOX_TYPE}/{ids[]}`, mode: "read" },
      { object: `${PAYLOAD_TYPE}/{ids[]}`, mode: "read" },
      ...(hasCalls ? [{ object: `${RESULT_TYPE}/{ids[]}`, mode: "read", as: "results" } as const] : []),
    ],
  },
  "$outbox-record": {
    ...OUTBOX_OPERATIONS["$outbox-record"],
    title: "Record the outcomes of deliveries",
    derived: true,
    access: [
      { object: `${OUTBOX_TYPE}/{remove[]}`, mode: "delete" },
      { object: `${PAYLOAD_TYPE}/{remove[]}`, mode: "delete" },
      { object: `${OUTBOX_TYPE}/{update[].id}`, mode: "write" },
      ...(hasCalls ? [{ object: `${RESULT_TYPE}/{remove[]}`, mode: "delete", as: "results" } as const] : []),
    ],
  },
});

function extend(definition: ContractDefinition): ContractDefinition {
  const hasIncoming = Object.values(definition.operations).some((operation) => operation?.route?.verify);
  if (Object.keys(definition.effects ?? {}).length === 0 && !hasIncoming) return definition;
  const followUps = followUpsOf(definition);
  const own = Object.entries(definition.operations).map(([name, operation]) => [
    name,
    withSchedulerRole(withEffectAccess(operation), followUps.includes(name)),
  ]);
  const calls = followUps.length > 0 ? CALL_PARTS : undefined;
  const incoming = hasIncoming ? INCOMING_PARTS : undefined;
  return {
    ...definition,
    objects: { ...definition.objects, ...OBJECTS, ...calls?.objects, ...incoming?.objects },
    operations: {
      ...Object.fromEntries(own),
      ...operationsOf(calls !== undefined),
      ...calls?.operations,
      ...incoming?.operations,
    },
  };
}

/** The definition has not been checked yet: what is wrong with it is left for the compiler to report. */
function withEffectAccess(operation: OperationDefinition): OperationDefinition {
  const total = Object.values(operation?.effects ?? {}).reduce((sum, allowance) => sum + Number(allowance?.max), 0);
  if (!(total >= 1 && total <= EFFECT_LIMITS.perRequestMax) || operation.readOnly || !Array.isArray(operation.access))
    return operation;
  const added = Array.from({ length: total }, (_, position): AccessDefinition[] =>
    [OUTBOX_TYPE, PAYLOAD_TYPE].map((type) => ({ object: `${type}/{${effectLabel(position)}}`, mode: "create" })),
  );
  return { ...operation, access: [...operation.access, ...added.flat()] };
}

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
  extend,
  handlers: { "$outbox-record": record, ...PROVIDER_HANDLERS },
  routines: {
    ...PROVIDER_ROUTINES,
    "$outbox-list": { reply: listReply },
    "$outbox-read": { reply: readReply },
    "$outbox-record": recordRoutine,
  },
  check: checkEffects,
};
