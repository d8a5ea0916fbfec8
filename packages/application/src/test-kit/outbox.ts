/** The test kit's outbox. Mail and webhooks are not delivered; tests inspect them. */
import { SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import type { ContractJson } from "../contract/contract-json.ts";
import { OUTBOX_TYPE, type OutboxEffect, type OutboxEntry, PAYLOAD_TYPE } from "../effects/outbox.ts";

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

export async function runScheduled<Trial extends { readonly outcome: { readonly pass: boolean } }>(
  kit: Runner<Trial>,
  now: number,
): Promise<Trial[]> {
  const trials: Trial[] = [];
  for (const { id, name, due, payload } of outboxOf(kit)) {
    const operation = kit.contract.effects?.[name]?.operation;
    if (operation === undefined || due > now) continue;
    const trial = await kit.run(operation, payload, { principal: SCHEDULER_PRINCIPAL, now });
    if (trial.outcome.pass) for (const type of [OUTBOX_TYPE, PAYLOAD_TYPE]) kit.put(`${type}/${id}`, null);
    trials.push(trial);
  }
  return trials;
}
