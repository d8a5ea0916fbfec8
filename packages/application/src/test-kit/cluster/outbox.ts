/** The test kit's outbox. Nothing leaves it: tests inspect mail and webhooks, and play the providers. */
import { OUTBOX_PRINCIPAL, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { type CallFailure, followUpInput } from "../../authoring/calls.ts";
import { inputProblems } from "../../engine/accounts/input-problems.ts";
import { readResponse, receiptOf } from "../../engine/effects/from-providers.ts";
import type { OutboxEffect, OutboxEntry } from "../../engine/records/outbox-schemas.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { OUTBOX_TYPE, PAYLOAD_TYPE } from "../../model/contract/outbox.ts";

interface Store {
  objects(): string[];
  value(object: string): unknown;
}

interface Runner<Trial> extends Store {
  readonly contract: ContractJson;
  put(object: string, value: unknown): void;
  run(operation: string, input: unknown, request: { principal: string; now: number }): Promise<Trial>;
}

export const outboxOf = (kit: Store): OutboxEffect[] =>
  kit
    .objects()
    .filter((object) => object.startsWith(`${OUTBOX_TYPE}/`))
    .map((object) => {
      const entry = kit.value(object) as OutboxEntry;
      return { ...entry, ...(kit.value(`${PAYLOAD_TYPE}/${entry.id}`) as { payload: unknown }) };
    })
    .sort((one, other) => one.due - other.due);

interface Judged {
  readonly outcome: { readonly pass: boolean };
}

/** What a provider does with a call. A failure's `status` is null by default, and its `detail` empty. */
export type CallAnswer =
  { readonly response: unknown } | { readonly failure: Pick<CallFailure, "reason"> & Partial<CallFailure> };

/** Runs an effect's operation, and removes the effect if that was accepted. */
async function complete<Trial extends Judged>(
  kit: Runner<Trial>,
  id: string,
  [operation, input]: readonly [string, unknown],
  now: number,
): Promise<Trial> {
  const trial = await kit.run(operation, input, { principal: SCHEDULER_PRINCIPAL, now });
  if (trial.outcome.pass) for (const type of [OUTBOX_TYPE, PAYLOAD_TYPE]) kit.put(`${type}/${id}`, null);
  return trial;
}

export async function runScheduled<Trial extends Judged>(kit: Runner<Trial>, now: number): Promise<Trial[]> {
  const trials: Trial[] = [];
  for (const { id, name, due, payload } of outboxOf(kit)) {
    const { operation, call } = kit.contract.effects?.[name] ?? {};
    if (operation !== undefined && !call && due <= now) trials.push(await complete(kit, id, [operation, payload], now));
  }
  return trials;
}

export async function answerCall<Trial extends Judged>(
  kit: Runner<Trial>,
  name: string,
  answer: CallAnswer,
  now: number,
): Promise<Trial> {
  const { operation, call } = kit.contract.effects?.[name] ?? {};
  if (operation === undefined || !call) throw new Error(`the contract has no call "${name}"`);
  const effect = outboxOf(kit).find((each) => each.name === name);
  if (!effect) throw new Error(`no call "${name}" is waiting for an answer`);
  const outcome =
    "failure" in answer
      ? { response: null, failure: { status: null, detail: "", ...answer.failure } }
      : readResponse(call, 200, answer.response);
  return complete(kit, effect.id, [operation, followUpInput(effect.payload, outcome)], now);
}

export async function receiveWebhook<Trial extends Judged>(
  kit: Runner<Trial>,
  operation: string,
  [eventId, event]: readonly [string, unknown],
  now: number,
): Promise<Trial | null> {
  const { contract } = kit;
  const queue = Object.values(contract.effects ?? {}).find((each) => each.scheme && each.operation === operation);
  if (!queue) throw new Error(`the contract has no operation "${operation}" with a verified route`);
  // The trial reports the invalid input.
  if (inputProblems(contract, operation, event).length > 0)
    return kit.run(operation, event, { principal: SCHEDULER_PRINCIPAL, now });
  const receipt = receiptOf(contract, queue, eventId, event);
  if (!receipt.ok) throw new Error(`the event is too large: ${receipt.error}`);
  const { id, payload } = receipt.value;
  const isWaiting = (): boolean => kit.value(`${OUTBOX_TYPE}/${id}`) !== null;
  if (isWaiting()) return null;
  await kit.run("$outbox-receive", { ...receipt.value, nonce: "" }, { principal: OUTBOX_PRINCIPAL, now });
  return isWaiting() ? complete(kit, id, [operation, payload], now) : null;
}
