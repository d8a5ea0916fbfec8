/** How a request's effects become objects of its change, and how a tester reads and checks them again. */
import { canonicalJson, isNestedWithin, LIMITS } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { Effect } from "../../authoring/effect-types.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { EFFECT_LIMITS } from "../../model/contract/effect-contract.ts";
import { jsonBytes, OUTBOX_TYPE, PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import { normalizedValue, readerOf, valueProblem } from "../../model/schemas/contract-readers.ts";
import type { ValueReader } from "../../model/schemas/deserialize-schema.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { plainJson } from "../../model/values/plain-json.ts";
import type { JudgedChange } from "../records/built-in.ts";
import type { OutboxEntry } from "../records/outbox-schemas.ts";
import type { RecordedWrite, Write } from "../records/record.ts";
import { effectLabel, type Facts, placedEffects } from "../records/recorded-effects.ts";

interface Emitting {
  readonly contract: ContractJson;
  readonly operation: OperationContract;
}

/**
 * Each name has its own positions, so a retry after a restore gives an effect the same key even if it emits others besides.
 * Calls come first, so that they also keep their keys in a version with another mail or webhook.
 */
function firstPosition({ contract, operation }: Emitting, name: string): number {
  const rank = (each: string): string => `${contract.effects?.[each]?.call ? 0 : 1} ${each}`;
  const before = Object.entries(operation.effects ?? {}).filter(([each]) => rank(each) < rank(name));
  return before.reduce((sum, [, { max }]) => sum + max, 0);
}

export function objectsOfEffect(
  { name, payload, at }: Effect,
  position: number,
  emittedBy: string,
  facts: Facts,
): Write[] {
  const id = facts.id(effectLabel(position));
  const progress = { state: "pending", due: at, attempts: 0, error: null, closedKeys: 0 } as const;
  const entry: OutboxEntry = { id, name, emittedBy, emittedAt: facts.now, ...progress };
  return [
    { object: `${OUTBOX_TYPE}/${id}`, value: entry },
    { object: `${PAYLOAD_TYPE}/${id}`, value: { payload } },
  ];
}

function payloadReaderOf({ effects = {} }: ContractJson, name: string): ValueReader | undefined {
  const effect = Object.hasOwn(effects, name) ? effects[name] : undefined;
  return effect && readerOf(effect.rules);
}

/** A payload as it is stored. */
export const normalizedPayload = (contract: ContractJson, name: string, given: unknown): unknown =>
  normalizedValue(payloadReaderOf(contract, name), plainJson(given, `the payload of "${name}"`));

/** What is wrong with one more effect after the earlier ones. */
function problemOf({ contract, operation }: Emitting, effect: Effect, earlier: readonly Effect[]): string | undefined {
  const { name, payload, at } = effect;
  const { effects = {} } = operation;
  const max = Object.hasOwn(effects, name) ? effects[name]?.max : undefined;
  if (max === undefined) return `${operation.name} does not declare the effect "${name}"`;
  if (earlier.filter((each) => each.name === name).length >= max)
    return `${operation.name} may emit "${name}" at most ${max === 1 ? "once" : `${max} times`}`;
  if (!Number.isInteger(at) || at < 0 || at > EFFECT_LIMITS.atMax)
    return `at of "${name}" must be whole milliseconds since 1970`;
  if (!isNestedWithin(canonicalJson(payload), EFFECT_LIMITS.payloadDepthMax))
    return `the payload of "${name}" is nested more than ${EFFECT_LIMITS.payloadDepthMax} levels deep`;
  const wrong = valueProblem(payloadReaderOf(contract, name), payload);
  return wrong && `the payload of "${name}": ${wrong}`;
}

/** Returns the writes for one more effect, or throws an error addressed to the handler's author. */
export type Emit = (name: string, payload: unknown, options?: { readonly at?: number }) => readonly Write[];

export function emitterOf(request: Emitting, facts: Facts): Emit {
  const emitted: Effect[] = [];
  return (name, given, { at = facts.now } = {}) => {
    const payload = normalizedPayload(request.contract, name, given);
    const effect = { name, payload, at };
    const problem = problemOf(request, effect, emitted);
    if (problem !== undefined) throw new TypeError(problem);
    const position = firstPosition(request, name) + emitted.filter((each) => each.name === name).length;
    emitted.push(effect);
    return objectsOfEffect(effect, position, request.operation.name, facts);
  };
}

const isOfOutbox = ({ object }: Pick<RecordedWrite, "object">): boolean =>
  object.startsWith(`${OUTBOX_TYPE}/`) || object.startsWith(`${PAYLOAD_TYPE}/`);

export const isNewEffect = (write: RecordedWrite): boolean => write.before === null && isOfOutbox(write);

/** What a change writes to the outbox is exactly what `view.effects` shows, and the contract allows all of it. */
export function checkEffects({ contract, operation, record, view }: JudgedChange): CheckFailure | undefined {
  if (!operation.effects) return undefined;
  const check = "effects";
  const effects: readonly Effect[] = view.effects;
  const written = new Map(record.writes.filter(isOfOutbox).map(({ object, after }) => [object, after]));
  if (written.size !== 2 * effects.length) return { check, detail: "the change has an incomplete or hidden effect" };
  for (const [index, { effect, position }] of placedEffects(record.writes, view.id).entries()) {
    const problem = problemOf({ contract, operation }, effect, effects.slice(0, index));
    if (problem !== undefined) return { check, detail: problem };
    if (jsonBytes({ payload: effect.payload }) > LIMITS.effectBytesMax)
      return { check, detail: `the payload of "${effect.name}" is too large` };
    for (const { object, value } of objectsOfEffect(effect, position, operation.name, view))
      if (!jsonEqual(written.get(object), value))
        return { check, detail: `${object} does not have the state of a new effect` };
  }
  return undefined;
}
