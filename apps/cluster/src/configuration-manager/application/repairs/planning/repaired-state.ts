/**
 * Two states at one point of history: the recorded one, and the repaired one, which is the recorded state with an overlay
 * of the objects that differ. The overlay includes index objects, so that queries can run on the repaired state.
 */
import { isAbsent } from "@redoubt/shared";
import { describeErased, repairNeeds } from "../../history/erased-values.ts";
import type { HistoryChange, HistoryCursor } from "../../history/stream-types.ts";

/** Stored bytes; null: the object never existed. */
export type Bytes = string | null;
/** Undefined for an object that has not been loaded yet. */
export type Read = (object: string) => Bytes | undefined;
export type Side = "recorded" | "repaired";
export type ValuesAt = (
  objects: readonly string[],
  cursor: HistoryCursor,
) => Promise<ReadonlyMap<string, { readonly bytes: Bytes }>>;

export interface Write {
  readonly object: string;
  readonly value: string;
}

export interface Difference {
  readonly recorded: Bytes;
  readonly repaired: Bytes;
  /** The last affected request that wrote it. */
  readonly by: string;
}

/** Characters of recorded values that are cached. */
const CACHED_MAX = 32 * 1024 * 1024;
const ENTRY_SIZE = 128;

/** What was delivered cannot be repaired, so the outbox and its index are the same in both states. See `effect-ledger.ts`. */
const OUTBOX_OBJECT = /^\$(?:outbox\/|effect\/|[a-z]+\/\$outbox\.)/;

const isSame = (one: Bytes, other: Bytes): boolean => one === other || (isAbsent(one) && isAbsent(other));

const sizeOf = (...values: readonly Bytes[]): number =>
  values.reduce((sum, bytes) => sum + (bytes?.length ?? 0), ENTRY_SIZE);

export class RepairedState {
  readonly overlay: Map<string, Difference>;
  /** Characters in the overlay. */
  size = 0;
  readonly #valuesAt: ValuesAt;
  /** Has every object that was written since {@link #base}. Any other is as it was there. */
  readonly #cache = new Map<string, Bytes>();
  readonly #touched = new Set<string>();
  #cached = 0;
  #base: HistoryCursor;

  constructor(valuesAt: ValuesAt, cursor: HistoryCursor, overlay: Iterable<readonly [string, Difference]>) {
    this.#valuesAt = valuesAt;
    this.#base = cursor;
    this.overlay = new Map(overlay);
    for (const { recorded, repaired } of this.overlay.values()) this.size += sizeOf(recorded, repaired);
  }

  /** Moves to the point just before this change. */
  enter({ position, reads, writes }: HistoryChange): void {
    if (this.#cached > CACHED_MAX) {
      this.#cache.clear();
      this.#cached = 0;
      this.#base = position;
    }
    for (const { object, bytes } of reads) this.#keep(object, bytes);
    for (const { object, before } of writes) this.#keep(object, before);
  }

  /** Moves past a change that read and wrote nothing in the overlay. */
  pass({ writes }: HistoryChange): void {
    for (const { object, after } of writes) this.#keep(object, after);
  }

  /**
   * Moves past a change that makes these writes in the repaired history. Every object that they name has been loaded.
   * @param by absent if the change stands, and only its index writes differ
   */
  replace(change: Pick<HistoryChange, "writes">, writes: readonly Write[], by?: string): void {
    const recorded = new Map(change.writes.map(({ object, after }) => [object, after]));
    const repaired = new Map(writes.map(({ object, value }) => [object, value]));
    for (const object of new Set([...recorded.keys(), ...repaired.keys()])) {
      const difference = {
        recorded: recorded.get(object) ?? this.#valueOf("recorded", object) ?? null,
        repaired: repaired.get(object) ?? this.#valueOf("repaired", object) ?? null,
        by: by ?? this.overlay.get(object)?.by ?? "",
      };
      this.forget(object);
      this.#keep(object, difference.recorded);
      if (OUTBOX_OBJECT.test(object) || isSame(difference.recorded, difference.repaired)) continue;
      this.overlay.set(object, difference);
      this.size += sizeOf(difference.recorded, difference.repaired);
    }
  }

  /** Takes an object out of the overlay. */
  forget(object: string): void {
    this.#touched.add(object);
    const known = this.overlay.get(object);
    if (!known) return;
    this.overlay.delete(object);
    this.size -= sizeOf(known.recorded, known.repaired);
    this.#keep(object, known.recorded);
  }

  /** The objects that may have changed in the overlay since the last call. */
  takeTouched(): string[] {
    const touched = [...this.#touched];
    this.#touched.clear();
    return touched;
  }

  /** Repeats `work` until it has every object that it asks for. Returns its result, and those objects. */
  async evaluate<Result>(
    side: Side,
    work: (read: Read) => Result,
  ): Promise<{ readonly result: Result; readonly read: ReadonlyMap<string, Bytes> }> {
    for (;;) {
      const read = new Map<string, Bytes>();
      const missing = new Set<string>();
      const result = work((object) => {
        const bytes = this.#valueOf(side, object);
        if (bytes === undefined) missing.add(object);
        else read.set(object, bytes);
        return bytes;
      });
      if (missing.size === 0) return { result, read };
      const loaded = await this.#valuesAt([...missing], this.#base);
      for (const object of missing) this.#keep(object, loaded.get(object)?.bytes ?? null);
    }
  }

  #valueOf(side: Side, object: string): Bytes | undefined {
    const difference = this.overlay.get(object);
    const bytes = difference ? difference[side] : this.#cache.get(object);
    const erased = describeErased(object, bytes);
    if (erased) throw repairNeeds(erased);
    return bytes;
  }

  #keep(object: string, bytes: Bytes): void {
    const known = this.#cache.get(object);
    this.#cached += sizeOf(bytes) - (known === undefined ? 0 : sizeOf(known));
    this.#cache.set(object, bytes);
  }
}
