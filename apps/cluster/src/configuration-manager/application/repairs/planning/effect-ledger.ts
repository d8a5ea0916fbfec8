/** Compares the effects that the recorded history has emitted with those that the repaired history emits. */
import { OUTBOX_TYPE, type OutboxEntry, PAYLOAD_TYPE, RESULT_TYPE } from "@redoubt/application/internal";
import { computeRequestId, digestInput, digestText, keyedRequestId } from "@redoubt/protocol";
import { canonicalJson, isAbsent, isoTime, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { createHasher } from "../../../../runtime/hasher.ts";
import { scheduledKey } from "../../../effects/deliver.ts";
import { describeErased, findErased, repairNeeds } from "../../history/erased-values.ts";
import type { HistoryChange, HistoryCursor } from "../../history/stream-types.ts";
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
  /** Of that request. Plans of release 0.3.0 and earlier lack this and `dueAt`. */
  readonly position?: HistoryCursor | undefined;
  /** The time for which `emitted` was scheduled. Retries change the time in its entry. */
  readonly dueAt?: number | undefined;
  /** What the recorded history has emitted, unless a repair has dropped it. */
  emitted: StoredEffect | null;
  wanted: StoredEffect | null;
  isInOutbox: boolean;
  /** A delivery has been tried, and may have reached its receiver. */
  isAttempted?: boolean;
  /** It left the outbox before the time at which it is wanted. */
  isEarly?: boolean;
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

const withFields = (effect: StoredEffect, fields: Partial<OutboxEntry>): StoredEffect => ({
  payload: effect.payload,
  entry: canonicalJson({ ...entryOf(effect), ...fields }),
});

const withId = (effect: StoredEffect, id: string): StoredEffect => withFields(effect, { id });

const newId = (text: string): string => digestText(hasher, "repaired-effect", text).slice(0, ID_DIGITS);

/** The time at which an effect is wanted, if that is all that differs. */
function otherTimeOf(effect: TrackedEffect): number | undefined {
  const { wanted, dueAt } = effect;
  const due = wanted && dueAt !== undefined && !differs(effect) ? entryOf(wanted).due : undefined;
  return due === dueAt ? undefined : due;
}

const isWantedAfter = (effect: TrackedEffect, time: number): boolean =>
  (otherTimeOf(effect) ?? 0) > Math.max(time, effect.dueAt ?? 0);

/** A retry is never brought forward, and a failed delivery stays until an operator retries it. */
function rescheduled(effect: TrackedEffect): { readonly from: StoredEffect; readonly to: StoredEffect } | undefined {
  const [due, from] = [otherTimeOf(effect), effect.emitted];
  if (due === undefined || !from || !effect.isInOutbox) return undefined;
  const entry = entryOf(from);
  const stays = entry.state === "failed" || (entry.error !== null && due <= entry.due);
  return stays ? undefined : { from, to: withFields(from, { due }) };
}

/** A repair that reschedules an effect writes only its entry. These are the payloads of such entries. */
export const payloadsOf = ({ writes }: HistoryChange): string[] =>
  writes
    .filter(({ object, before, after }) => object.startsWith(ENTRY_PREFIX) && !isAbsent(before) && !isAbsent(after))
    .map(({ object }) => `${PAYLOAD_TYPE}/${object.slice(ENTRY_PREFIX.length)}`);

/** The keyed hash from which regulators derive request IDs. */
export type DeriveKey = (text: string) => string | undefined;

type Origin = Pick<TrackedEffect, "requestId" | "position">;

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
  replaced(change: HistoryChange, writes: readonly Write[]): void {
    const emitted = effectsIn(change.writes.map(({ object, after }) => [object, after]));
    const wanted = [...effectsIn(writes.map(({ object, value }) => [object, value])).values()];
    const matches = new Map<string, StoredEffect>();
    // Effects that differ only in their times, such as reminders, are first matched with those of the same time.
    for (const atAnyTime of [false, true])
      for (const [id, effect] of emitted) {
        const fits = (each: StoredEffect): boolean =>
          contentOf(each) === contentOf(effect) && (atAnyTime || entryOf(each).due === entryOf(effect).due);
        const at = matches.has(id) ? -1 : wanted.findIndex(fits);
        const [match] = at < 0 ? [] : wanted.splice(at, 1);
        if (match) matches.set(id, withFields(effect, { due: entryOf(match).due }));
      }
    for (const [id, effect] of emitted) this.#track(id, entryOf(effect).name, change, effect, matches.get(id) ?? null);
    for (const [at, effect] of wanted.entries()) {
      const twins = wanted.slice(0, at).filter((each) => contentOf(each) === contentOf(effect)).length;
      const id = newId(`${change.requestId} ${twins} ${contentOf(effect)}`);
      this.#track(id, entryOf(effect).name, change, null, withId(effect, id));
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

  /** An earlier repair is skipped. It may have dropped or rescheduled effects, and emitted others. */
  repaired(change: HistoryChange, payloads: ReadonlyMap<string, Bytes>): void {
    const effectsOf = (side: "before" | "after"): Map<string, StoredEffect> =>
      effectsIn([...payloads, ...change.writes.map((write) => [write.object, write[side]] as const)]);
    const [before, after] = [effectsOf("before"), effectsOf("after")];
    for (const [id, effect] of new Map([...before, ...after])) {
      const known = this.#effects.get(id);
      const wanted = known?.wanted ?? this.#takeUnsent(after.get(id)) ?? (known ? null : (before.get(id) ?? null));
      this.#track(id, entryOf(effect).name, known ?? change, after.get(id) ?? null, wanted);
    }
  }

  /** The outcomes of deliveries were recorded. */
  attempted({ writes, now }: HistoryChange): void {
    for (const { object, after } of writes) {
      const [type, id = ""] = object.split("/");
      const effect = this.#effects.get(id);
      if (!effect?.emitted || (type !== OUTBOX_TYPE && type !== RESULT_TYPE)) continue;
      const erased = describeErased(object, after);
      if (erased) throw repairNeeds(erased);
      effect.isAttempted ||=
        type === RESULT_TYPE || (!isAbsent(after) && (JSON.parse(after) as OutboxEntry).attempts > 0);
      if (type === RESULT_TYPE) continue;
      if (isAbsent(after)) Object.assign(effect, { isInOutbox: false, isEarly: isWantedAfter(effect, now) });
      else effect.emitted = { ...effect.emitted, entry: after };
    }
  }

  /**
   * The effect that has scheduled this request, if the repaired history does not emit it, or only for a later time. Its key
   * is used up, so in the second case it is wanted under another.
   */
  revert(change: HistoryChange, deriveKey: DeriveKey): TrackedEffect | undefined {
    const { principal, requestId, operation, input, now } = change;
    if (principal !== SCHEDULER_PRINCIPAL) return undefined;
    for (const effect of this.#effects.values()) {
      const { emitted, wanted } = effect;
      // Without its input, nobody can tell whether this effect has scheduled it.
      if (change.erasedAt !== undefined && emitted && (differs(effect) || isWantedAfter(effect, now)))
        throw repairNeeds(findErased(change) as string);
      if (emitted?.payload !== `{"payload":${input}}` || !(differs(effect) || isWantedAfter(effect, now))) continue;
      const key = scheduledKey(entryOf(emitted));
      const plainId = computeRequestId(hasher, principal, key, operation, digestInput(hasher, input));
      if (requestId !== plainId && requestId !== keyedRequestId(deriveKey, plainId)) continue;
      if (wanted && !differs(effect)) {
        const id = newId(`${effect.id} later`);
        this.#track(id, effect.name, effect, null, withId(wanted, id));
        effect.wanted = null;
      }
      effect.isReverted = true;
      return effect;
    }
    return undefined;
  }

  /** The writes that drop or reschedule undelivered effects and, if `sendsNew`, emit the new ones. Each list is one effect. */
  repairs(sendsNew: boolean): ObjectRepair[][] {
    return [...this.#effects.values()].flatMap((effect) => {
      const { id, emitted, wanted, isInOutbox } = effect;
      const moved = rescheduled(effect);
      if (moved) return [[{ object: ENTRY_PREFIX + id, before: moved.from.entry, after: moved.to.entry }]];
      if (!differs(effect)) return [];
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

  #track(id: string, name: string, origin: Origin, emitted: StoredEffect | null, wanted: StoredEffect | null): void {
    const { requestId, position } = origin;
    const state = {
      dueAt: emitted ? entryOf(emitted).due : undefined,
      isInOutbox: emitted !== null,
      isReverted: false,
    };
    this.#effects.set(id, { id, name, requestId, position, emitted, wanted, ...state });
  }
}

function fatesOf(effect: TrackedEffect): Pick<AffectedEffect, "fate" | "due">[] {
  const { emitted, wanted, isInOutbox, isAttempted, isEarly, isReverted } = effect;
  const moved = rescheduled(effect);
  const dueOf = (each: StoredEffect): string => isoTime(entryOf(each).due);
  if (moved) return [{ fate: "rescheduled", due: { before: dueOf(moved.from), after: dueOf(moved.to) } }];
  if (!differs(effect)) return isEarly ? [{ fate: "delivered" }] : [];
  const waiting = isAttempted ? "attempted" : "dropped";
  const old = isReverted ? "reverted" : isInOutbox ? waiting : "delivered";
  return [...(emitted ? ([old] as const) : []), ...(wanted ? (["new"] as const) : [])].map((fate) => ({ fate }));
}

export const affectedEffects = (effects: readonly TrackedEffect[]): AffectedEffect[] =>
  effects.flatMap((effect) => {
    const { id, name, requestId } = effect;
    return fatesOf(effect).map((fate) => ({ id, name, requestId, ...fate }));
  });
