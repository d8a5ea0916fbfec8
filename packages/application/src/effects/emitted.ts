/** How a request's effects become objects of its change, and how a tester reads and checks them again. */
import { canonicalJson, isNestedWithin, LIMITS } from "@redoubt/shared";
import type { CheckFailure } from "../acceptance/define-acceptance.ts";
import { jsonEqual } from "../acceptance/json-values.ts";
import type { RecordedWrite } from "../acceptance/record.ts";
import type { ContractJson, OperationContract } from "../contract/contract-json.ts";
import type { JudgedChange } from "../data/built-ins.ts";
import type { RequestFacts } from "../data/request-facts.ts";
import { plainJson } from "../execution/plain-json.ts";
import { normalizedValue, valueProblem } from "../rules/contract-readers.ts";
import { openRules, type ValueReader } from "../rules/open-rules.ts";
import { EFFECT_LIMITS, type EffectContract } from "./effect-contract.ts";
import { OUTBOX_TYPE, type OutboxEntry, PAYLOAD_TYPE, jsonBytes } from "./outbox.ts";

export interface Effect {
  readonly name: string;
  readonly payload: unknown;
  readonly at: number;
}

interface Emitting {
  readonly contract: ContractJson;
  readonly operation: OperationContract;
}

type Facts = Pick<RequestFacts, "id" | "now">;
type Write = { readonly object: string; readonly value: unknown };

/** The label of the key of a request's effect at this position; in braces it is part of an access template. */
export const effectLabel = (position: number): string => `$effect${position}`;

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

const readers = new WeakMap<EffectContract, ValueReader>();

function readerOf({ effects = {} }: ContractJson, name: string): ValueReader | undefined {
  const effect = Object.hasOwn(effects, name) ? effects[name] : undefined;
  if (effect && !readers.has(effect)) readers.set(effect, openRules(effect.rules));
  return effect && readers.get(effect);
}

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
  const wrong = valueProblem(readerOf(contract, name), payload);
  return wrong && `the payload of "${name}": ${wrong}`;
}

/** Returns the writes for one more effect, or throws an error addressed to the handler's author. */
export type Emit = (name: string, payload: unknown, options?: { readonly at?: number }) => readonly Write[];

export function emitterOf(request: Emitting, facts: Facts): Emit {
  const emitted: Effect[] = [];
  return (name, given, { at = facts.now } = {}) => {
    const payload = normalizedValue(readerOf(request.contract, name), plainJson(given, `the payload of "${name}"`));
    const effect = { name, payload, at };
    const problem = problemOf(request, effect, emitted);
    if (problem !== undefined) throw new TypeError(problem);
    return objectsOfEffect(effect, emitted.push(effect) - 1, request.operation.name, facts);
  };
}

const isOfOutbox = ({ object }: RecordedWrite): boolean =>
  object.startsWith(`${OUTBOX_TYPE}/`) || object.startsWith(`${PAYLOAD_TYPE}/`);

/** The effects that writes create, in the order in which they were emitted. */
export function effectsIn(writes: readonly RecordedWrite[], id: Facts["id"]): Effect[] {
  const effects: Effect[] = [];
  if (!writes.some(isOfOutbox)) return effects;
  const written = new Map(writes.map(({ object, after }) => [object, after]));
  for (;;) {
    const key = id(effectLabel(effects.length));
    const entry = written.get(`${OUTBOX_TYPE}/${key}`) as OutboxEntry | undefined;
    const stored = written.get(`${PAYLOAD_TYPE}/${key}`) as { readonly payload?: unknown } | undefined;
    if (!entry || !stored) return effects;
    effects.push({ name: entry.name, payload: stored.payload ?? null, at: entry.due });
  }
}

/** What a change writes to the outbox is exactly what `view.effects` shows, and the contract allows all of it. */
export function checkEffects({ contract, operation, record, view }: JudgedChange): CheckFailure | undefined {
  if (!operation.effects) return undefined;
  const check = "effects";
  const effects: readonly Effect[] = view.effects;
  const written = new Map(record.writes.filter(isOfOutbox).map(({ object, after }) => [object, after]));
  if (written.size !== 2 * effects.length) return { check, detail: "the change has an incomplete or hidden effect" };
  for (const [position, effect] of effects.entries()) {
    const problem = problemOf({ contract, operation }, effect, effects.slice(0, position));
    if (problem !== undefined) return { check, detail: problem };
    if (jsonBytes({ payload: effect.payload }) > LIMITS.effectBytesMax)
      return { check, detail: `the payload of "${effect.name}" is too large` };
    for (const { object, value } of objectsOfEffect(effect, position, operation.name, view))
      if (!jsonEqual(written.get(object), value))
        return { check, detail: `${object} does not have the state of a new effect` };
  }
  return undefined;
}
