/** Compares the effects that the recorded history has emitted with those that the repaired history emits. */
import { OUTBOX_TYPE, type OutboxEntry, PAYLOAD_TYPE, RESULT_TYPE } from "@redoubt/application";
import { computeRequestId, digestInput, digestText } from "@redoubt/protocol";
import { canonicalJson, isAbsent, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { createHasher } from "../../../../runtime/hasher.ts";
import { scheduledKey } from "../../../effects/deliver.ts";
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
  /** A delivery has been tried, and may have reached its receiver. */
  isAttempted?: boolean;
  /** The operation that it scheduled has run, and is removed. */
  isReverted: boolean;
}

export interface ObjectRepair {
  readonly object: string;
  readonly before: Bytes;
  readonly after: Bytes;
  /** What a rollback writes, if `before` has to be upgraded (`old-schemas.ts`). */
  readonly restored?: string | undefined;
}

const hasher = createHasher();
const ID_DIGITS = 32;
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

/** What its receiver gets. */
const contentOf = (effect: StoredEffect | null): string | null => effect && `${entryOf(effect).name} ${effect.payload}`;

const differs = ({ emitted, wanted }: TrackedEffect): boolean => contentOf(emitted) !== contentOf(wanted);

const withId = (effect: StoredEffect, id: string): StoredEffect => ({
  payload: effect.payload,
  entry: canonicalJson({ ...entryOf(effect), id }),
});

export class EffectLedger {
  readonly #effects: Map<string, TrackedEffect>;

  constructor(effects: readonly TrackedEffect[]) {
    this.#effects = new Map(effects.map((effect) => [effect.id, { ...effect }]));
  }

  get tracked(): TrackedEffect[] {
    return [...this.#effects.values()].map((effect) => ({ ...effect }));
  }

  /**
   * A request makes these writes instead of the recorded ones. An effect's ID is its idempotency key, and follows from its
   * position. So effects are matched by content, and one with new content gets an ID that follows from that content.
   */
  replaced({ requestId, writes: recorded }: HistoryChange, writes: readonly Write[]): void {
    const emitted = effectsIn(recorded.map(({ object, after }) => [object, after]));
    const wanted = [...effectsIn(writes.map(({ object, value }) => [object, value])).values()];
    for (const [id, effect] of emitted) {
      const at = wanted.findIndex((each) => contentOf(each) === contentOf(effect));
      if (at >= 0) wanted.splice(at, 1);
      this.#track(id, entryOf(effect).name, requestId, effect, at >= 0 ? effect : null);
    }
    for (const [at, effect] of wanted.entries()) {
      const twins = wanted.slice(0, at).filter((each) => contentOf(each) === contentOf(effect)).length;
      const id = digestText(hasher, "repaired-effect", `${requestId} ${twins} ${contentOf(effect)}`).slice(
        0,
        ID_DIGITS,
      );
      this.#track(id, entryOf(effect).name, requestId, null, withId(effect, id));
    }
  }

  /** A repair of release 0.2.0 emitted new content under the ID of its position. That counts as the wanted effect. */
  #takeUnsent(sent: StoredEffect | undefined): StoredEffect | undefined {
    for (const { id, emitted, wanted } of sent ? this.#effects.values() : []) {
      if (emitted || !sent || wanted?.payload !== sent.payload || withId(sent, id).entry !== wanted.entry) continue;
      this.#effects.delete(id);
      return sent;
    }
    return undefined;
  }

  /** An earlier repair is skipped. It may have dropped effects and emitted others. */
  repaired({ requestId, writes }: HistoryChange): void {
    const before = effectsIn(writes.map((write) => [write.object, write.before]));
    const after = effectsIn(writes.map((write) => [write.object, write.after]));
    for (const [id, effect] of new Map([...before, ...after])) {
      const known = this.#effects.get(id);
      const wanted = known?.wanted ?? this.#takeUnsent(after.get(id)) ?? (known ? null : (before.get(id) ?? null));
      this.#track(id, entryOf(effect).name, known?.requestId ?? requestId, after.get(id) ?? null, wanted);
    }
  }

  /** The outcomes of deliveries were recorded. */
  attempted({ writes }: HistoryChange): void {
    for (const { object, after } of writes) {
      const [type, id = ""] = object.split("/");
      const effect = this.#effects.get(id);
      if (!effect?.emitted || (type !== OUTBOX_TYPE && type !== RESULT_TYPE)) continue;
      effect.isAttempted ||=
        type === RESULT_TYPE || (!isAbsent(after) && (JSON.parse(after) as OutboxEntry).attempts > 0);
      if (type === RESULT_TYPE) continue;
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
  effects.filter(differs).flatMap(({ id, name, requestId, emitted, wanted, isInOutbox, isAttempted, isReverted }) => {
    const waiting = isAttempted ? "attempted" : "dropped";
    const old = isReverted ? "reverted" : isInOutbox ? waiting : "delivered";
    const fates = [...(emitted ? ([old] as const) : []), ...(wanted ? (["new"] as const) : [])];
    return fates.map((fate) => ({ id, name, requestId, fate }));
  });
