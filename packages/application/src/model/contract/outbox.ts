/**
 * The outbox as stored objects and built-in operations. An effect is two objects: `$effect/<id>` holds its payload and never changes,
 * `$outbox/<id>` holds the state of its delivery. A failed attempt therefore appends little, however large the payload is.
 */
import { canonicalJson } from "@redoubt/shared";

export const OUTBOX_TYPE = "$outbox";
export const PAYLOAD_TYPE = "$effect";
export const RESULT_TYPE = "$result";
/** `$received/<id>` records that a provider's webhook was accepted. */
export const RECEIPT_TYPE = "$received";
export const isOutboxType = (type: string): boolean =>
  [OUTBOX_TYPE, PAYLOAD_TYPE, RESULT_TYPE, RECEIPT_TYPE].includes(type);
/** Effects that one built-in operation reads or updates. */
export const OUTBOX_BATCH_MAX = 32;
/** The size of a value as it is stored or sent. */
export const jsonBytes = (value: unknown): number => new TextEncoder().encode(canonicalJson(value)).length;
