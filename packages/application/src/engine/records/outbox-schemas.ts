/** The values of the outbox's objects, and the inputs and replies of its operations. */
import { z } from "zod";
import { CALL_OUTCOME, type CallOutcome } from "../../authoring/calls.ts";
import { EFFECT_LIMITS } from "../../model/contract/effect-contract.ts";
import { OUTBOX_BATCH_MAX } from "../../model/contract/outbox.ts";

export const OUTBOX_ERROR_LENGTH_MAX = 500;
export const OUTBOX_STATES = ["pending", "failed"] as const;

const id = z.string().regex(/^[0-9a-f]{32}$/);
const time = z.int().min(0).max(EFFECT_LIMITS.atMax);
const count = z.int().min(0);
const name = z.string().min(1).max(64);

const progress = z.strictObject({
  id,
  state: z.enum(OUTBOX_STATES),
  /** Pending: when the next attempt is due. Failed: when it failed. */
  due: time,
  attempts: count,
  /** Of the last attempt. */
  error: z.string().max(OUTBOX_ERROR_LENGTH_MAX).nullable(),
  /** Of a scheduled operation: how many of its idempotency keys were closed without it having run. */
  closedKeys: count,
});
const entry = progress.extend({ name, emittedBy: name, emittedAt: time });
const stored = z.strictObject({ payload: z.unknown() });
/** Makes each request unique. */
const nonce = z.string().max(64);

export const OUTBOX_OBJECTS = {
  entry,
  stored,
  result: z.strictObject({ id, outcome: CALL_OUTCOME }),
  receipt: z.strictObject({ id, expiresAt: time }),
} as const;

export const OUTBOX_OPERATIONS = {
  /** The entries of one effect in one state, earliest first, and how many there are in each state. */
  "$outbox-list": {
    input: z.strictObject({ name, state: z.enum(OUTBOX_STATES), after: z.string().max(2_000).optional(), nonce }),
    output: z.strictObject({ entries: z.array(entry), next: z.string().nullable(), pending: count, failed: count }),
  },
  /** Those of the effects that exist, with their payloads, as far as they fit into one reply. */
  "$outbox-read": {
    input: z.strictObject({ ids: z.array(id).min(1).max(OUTBOX_BATCH_MAX), nonce }),
    output: z.strictObject({ effects: z.array(entry.extend({ ...stored.shape, outcome: CALL_OUTCOME.optional() })) }),
  },
  /** Removes and updates those of the effects that exist. */
  "$outbox-record": {
    input: z.strictObject({
      remove: z.array(id).max(OUTBOX_BATCH_MAX),
      update: z.array(progress).max(OUTBOX_BATCH_MAX),
      nonce,
    }),
    output: z.strictObject({ changed: count }),
  },
  /** Stores the outcome of a call unless it has one, and returns the one that counts; null if the call has left the outbox. */
  "$outbox-resolve": {
    input: z.strictObject({ id, outcome: CALL_OUTCOME, nonce }),
    output: z.strictObject({ outcome: CALL_OUTCOME.nullable() }),
  },
  /** Adds a provider's webhook to the outbox, unless this id was received before. */
  "$outbox-receive": {
    input: z.strictObject({ id, name, payload: z.unknown(), keepMs: time, nonce }),
    output: z.strictObject({ id }),
  },
} as const;

export type OutboxState = (typeof OUTBOX_STATES)[number];
export type OutboxProgress = z.output<typeof progress>;
export type OutboxEntry = z.output<typeof entry>;
export type OutboxEffect = OutboxEntry & { readonly payload: unknown; readonly outcome?: CallOutcome | undefined };
export type OutboxOperation = keyof typeof OUTBOX_OPERATIONS;
export type OutboxInput<Name extends OutboxOperation> = z.output<(typeof OUTBOX_OPERATIONS)[Name]["input"]>;
export type OutboxOutput<Name extends OutboxOperation> = z.output<(typeof OUTBOX_OPERATIONS)[Name]["output"]>;
