/** What a contract with effects gets before it is compiled: the outbox's object types and operations, and each operation's access to its effects. */
import type { AccessDefinition, ContractDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import { OUTBOX_OBJECTS, OUTBOX_OPERATIONS } from "../../engine/records/outbox-schemas.ts";
import { effectLabel } from "../../engine/records/recorded-effects.ts";
import { EFFECT_LIMITS } from "../../model/contract/effect-contract.ts";
import { OUTBOX_BATCH_MAX, OUTBOX_TYPE, PAYLOAD_TYPE, RECEIPT_TYPE, RESULT_TYPE } from "../../model/contract/outbox.ts";
import { followUpsOf, withSchedulerRole } from "./compile-providers.ts";

type Parts = Pick<ContractDefinition, "objects" | "operations">;

/** Expired receipts that each new one deletes. */
const PRUNED_MAX = 4;

const CALL_PARTS: Parts = {
  objects: { [RESULT_TYPE]: { title: "Outcome of a call", key: "{id}", schema: OUTBOX_OBJECTS.result } },
  operations: {
    "$outbox-resolve": {
      ...OUTBOX_OPERATIONS["$outbox-resolve"],
      title: "Record the outcome of call {id}",
      derived: true,
      access: [
        { object: `${OUTBOX_TYPE}/{id}`, mode: "read", as: "entry" },
        { object: `${RESULT_TYPE}/{id}`, mode: "create", as: "result" },
      ],
    },
  },
};

const INCOMING_PARTS: Parts = {
  objects: {
    [RECEIPT_TYPE]: {
      title: "Receipt of a webhook",
      key: "{id}",
      schema: OUTBOX_OBJECTS.receipt,
      indexes: { expiry: { order: ["expiresAt"] } },
    },
  },
  operations: {
    "$outbox-receive": {
      ...OUTBOX_OPERATIONS["$outbox-receive"],
      title: "Receive a webhook of {name}",
      derived: true,
      access: [
        { object: `${RECEIPT_TYPE}/{id}`, mode: "create", as: "receipt" },
        { object: `${OUTBOX_TYPE}/{id}`, mode: "create", as: "entry" },
        { object: `${PAYLOAD_TYPE}/{id}`, mode: "create" },
        { query: RECEIPT_TYPE, max: "{$now}", limit: PRUNED_MAX, mode: "delete", as: "expired" },
      ],
    },
  },
};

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

export function withOutboxDefinitions(definition: ContractDefinition): ContractDefinition {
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
