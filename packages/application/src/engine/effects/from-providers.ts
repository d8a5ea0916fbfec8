/** Turns what a provider sent into what the outbox stores. The manager, the regulator and the test kit share it. */
import { canonicalJson, fail, isNestedWithin, LIMITS, ok, type Result } from "@redoubt/shared";
import { CALL_DETAIL_LENGTH_MAX, type CallOutcome } from "../../authoring/calls.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { type CallContract, EFFECT_LIMITS, type EffectContract } from "../../model/contract/effect-contract.ts";
import { jsonBytes } from "../../model/contract/outbox.ts";
import { normalizedInput, readerOf } from "../../model/schemas/contract-readers.ts";
import { problemSentence } from "../../model/schemas/expected.ts";
import { nameHash } from "../../model/values/name-hash.ts";
import type { OutboxInput } from "../records/outbox-schemas.ts";

/** How long an incoming webhook's id is remembered. A GitHub event that is identified by its body is remembered for good. @limit Contracts and queries */
const RECEIPT_MS = 30 * 86_400_000;

function excessIn(payload: unknown): string | undefined {
  if (jsonBytes({ payload }) > LIMITS.effectBytesMax)
    return `the fields that its schema keeps have more than ${LIMITS.effectBytesMax} bytes`;
  const { payloadDepthMax } = EFFECT_LIMITS;
  return isNestedWithin(canonicalJson(payload), payloadDepthMax)
    ? undefined
    : `it is nested more than ${payloadDepthMax} levels deep`;
}

/** The outcome of a call that got this body with a 2xx status. Fields that the schema drops are not kept. */
export function readResponse({ response }: CallContract, status: number, body: unknown): CallOutcome {
  const read = readerOf(response).read(body);
  const problem = read.ok ? excessIn(read.value) : problemSentence(read.problems);
  if (read.ok && problem === undefined) return { response: read.value, failure: null };
  // Cutting may split a surrogate pair.
  const detail = (problem ?? "").slice(0, CALL_DETAIL_LENGTH_MAX).replace(/\p{Surrogate}/gu, "");
  return { response: null, failure: { reason: "invalid-response", status, detail } };
}

/**
 * The input of `$outbox-receive` for a valid event, or why it is too large.
 * @param eventId the same in every delivery of the event
 */
export function receiptOf(
  contract: ContractJson,
  { name, operation = "" }: EffectContract,
  eventId: string,
  event: unknown,
): Result<Omit<OutboxInput<"$outbox-receive">, "nonce">, string> {
  const payload = normalizedInput(contract, operation, event);
  const excess = excessIn(payload);
  if (excess !== undefined) return fail(excess);
  const id = nameHash(`${name} ${eventId}`).slice(0, 32);
  const isByBody = contract.operations[operation]?.route?.verify?.identifyBy === "body";
  return ok({ id, name, payload, keepMs: isByBody ? EFFECT_LIMITS.atMax : RECEIPT_MS });
}
