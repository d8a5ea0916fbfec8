/** Compares the effects that the recorded history has emitted with those that the repaired history emits. */
import { OUTBOX_TYPE, type OutboxEntry, PAYLOAD_TYPE } from "@redoubt/application";
import { computeRequestId, digestInput } from "@redoubt/protocol";
import { isAbsent, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { createHasher } from "../../../runtime/hasher.ts";
import { scheduledKey } from "../../effects/deliver.ts";
import type { HistoryChange } from "../../history/stream-types.ts";
import type { AffectedEffect } from "../types.ts";
import type { Bytes, Write } from "./repaired-state.ts";

/** The stored bytes of an effect's two objects. */
interface StoredEffect {
  readonly entry: string;
  readonly payload: string;
}

export interface TrackedEffect {
  readonly id: string;
  readonly name: string;
  readonly requestId: string;
  /** What the recorded history has emitted, unless a repair has dropped it. */
  emitted: StoredEffect | null;
  wanted: StoredEffect | null;
  isInOutbox: boolean;
  /** The operation that it scheduled has run, and is removed. */
  isReverted: boolean;
}

export interface ObjectRepair {
  readonly object: string;
  readonly before: Bytes;
  readonly after: Bytes;
}

const hasher = createHasher();
const ENTRY_PREFIX = `${OUTBOX_TYPE}/`;

/** The effects among these values, by ID. */
function effectsIn(values: readonly (readonly [object: string, bytes: Bytes])[]): Map<string, StoredEffect> {
  const byName = new Map(values);
  const effects = new Map<string, StoredEffect>();
  for (const [object, entry] of values) {
    const id = object.slice(ENTRY_PREFIX.length);
    const payload = object.startsWith(ENTRY_PREFIX) && byName.get(`${PAYLOAD_TYPE}/${id}`);
    if (entry && payload && !isAbsent(entry)) effects.set(id, { entry, payload });
  }
  return effects;
}

const entryOf = ({ entry }: StoredEffect): OutboxEntry => JSON.parse(entry) as OutboxEntry;

const differs = ({ emitted, wanted }: TrackedEffect): boolean =>
  emitted?.payload !== wanted?.payload || (emitted && entryOf(emitted).name) !== (wanted && entryOf(wanted).name);

export class EffectLedger {
  readonly #effects: Map<string, TrackedEffect>;

  constructor(effects: readonly TrackedEffect[]) {
    this.#effects = new Map(effects.map((effect) => [effect.id, { ...effect }]));
  }

  get tracked(): TrackedEffect[] {
    return [...this.#effects.values()].map((effect) => ({ ...effect }));
  }

  /** A request makes these writes instead of the recorded ones. */
  replaced({ requestId, writes: recorded }: HistoryChange, writes: readonly Write[]): void {
    const emitted = effectsIn(recorded.map(({ object, after }) => [object, after]));
    const wanted = effectsIn(writes.map(({ object, value }) => [object, value]));
    for (const [id, effect] of new Map([...emitted, ...wanted]))
      this.#track(id, entryOf(effect).name, requestId, emitted.get(id) ?? null, wanted.get(id) ?? null);
  }

  /** An earlier repair is skipped. It may have dropped effects and emitted others. */
  repaired({ requestId, writes }: HistoryChange): void {
    const before = effectsIn(writes.map((write) => [write.object, write.before]));
    const after = effectsIn(writes.map((write) => [write.object, write.after]));
    for (const [id, effect] of new Map([...before, ...after])) {
      const known = this.#effects.get(id);
      const wanted = known ? known.wanted : (before.get(id) ?? null);
      this.#track(id, entryOf(effect).name, known?.requestId ?? requestId, after.get(id) ?? null, wanted);
    }
  }

  /** The outcomes of deliveries were recorded. */
  attempted({ writes }: HistoryChange): void {
    for (const { object, after } of writes) {
      if (!object.startsWith(ENTRY_PREFIX)) continue;
      const effect = this.#effects.get(object.slice(ENTRY_PREFIX.length));
      if (!effect?.emitted) continue;
      if (isAbsent(after)) effect.isInOutbox = false;
      else effect.emitted = { ...effect.emitted, entry: after };
    }
  }

  /** If an effect that the repaired history does not emit has scheduled this request: the request that emitted it. */
  revert({ principal, requestId, operation, input }: HistoryChange): TrackedEffect | undefined {
    if (principal !== SCHEDULER_PRINCIPAL) return undefined;
    for (const effect of this.#effects.values()) {
      if (effect.emitted?.payload !== `{"payload":${input}}` || !differs(effect)) continue;
      const key = scheduledKey(entryOf(effect.emitted));
      if (computeRequestId(hasher, principal, key, operation, digestInput(hasher, input)) !== requestId) continue;
      effect.isReverted = true;
      return effect;
    }
    return undefined;
  }

  /** The writes that drop undelivered effects and, if `sendsNew`, emit the new ones. Each list is one effect. */
  repairs(sendsNew: boolean): ObjectRepair[][] {
    return [...this.#effects.values()].filter(differs).flatMap(({ id, emitted, wanted, isInOutbox }) => {
      const [before, after] = [isInOutbox ? emitted : null, sendsNew ? wanted : null];
      if (!before && !after) return [];
      const entry = { object: ENTRY_PREFIX + id, before: before?.entry ?? null, after: after?.entry ?? null };
      const payload = {
        object: `${PAYLOAD_TYPE}/${id}`,
        before: before?.payload ?? null,
        after: after?.payload ?? null,
      };
      return [[entry, payload]];
    });
  }

  #track(id: string, name: string, requestId: string, emitted: StoredEffect | null, wanted: StoredEffect | null): void {
    this.#effects.set(id, { id, name, requestId, emitted, wanted, isInOutbox: emitted !== null, isReverted: false });
  }
}

export const affectedEffects = (effects: readonly TrackedEffect[]): AffectedEffect[] =>
  effects.filter(differs).flatMap(({ id, name, requestId, emitted, wanted, isInOutbox, isReverted }) => {
    const old = isReverted ? "reverted" : isInOutbox ? "dropped" : "delivered";
    const fates = [...(emitted ? ([old] as const) : []), ...(wanted ? (["new"] as const) : [])];
    return fates.map((fate) => ({ id, name, requestId, fate }));
  });
