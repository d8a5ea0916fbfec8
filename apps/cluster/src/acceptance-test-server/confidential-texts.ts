/**
 * The index of confidential values for the leak check. It covers verified versions only: an attacker could plant values
 * in a pending change to make honest replies look like leaks.
 *
 * The index is derived from the server's journal, so it is rebuilt by replay, or from its own checkpoint and the later
 * records. For a bounded number of pending changes it keeps just the confidential values.
 */
import { ConfidentialIndex, type ContractJson } from "@redoubt/application";
import { type Batch, type Decision, LIMITS, parseStored } from "@redoubt/shared";
import { tryOr } from "../adapters/try-or.ts";

/** The most pending changes that are kept. The oldest are evicted first: they were aborted or decided long ago. */
const UNVERIFIED_MAX = 2 * LIMITS.unlabelledChangesMax;
/** Objects in one part of a checkpoint. */
const PART_OBJECTS = 8_192;

type Texts = readonly string[];
/** An object's confidential values after a change; null removes the object from the index. */
type Update = readonly [object: string, texts: Texts | null];
type Part =
  | { readonly objects: readonly (readonly [string, Texts])[] }
  | { readonly unverified: readonly (readonly [string, readonly Update[]])[] };

export class ConfidentialTexts {
  readonly #index: ConfidentialIndex;
  /** Keyed by the first request id and attempt, as decisions name them. Batches that touch no confidential value are omitted. */
  readonly #unverified = new Map<string, readonly Update[]>();
  /** How many changes in {@link #unverified} would change an object's texts. */
  readonly #changing = new Map<string, number>();

  /** The restored index may include records that are yet to be replayed, so it is unusable for comparisons. */
  #isAhead = false;

  constructor(contract: ContractJson) {
    this.#index = new ConfidentialIndex(contract);
  }

  get find(): ConfidentialIndex["find"] {
    return this.#index.find;
  }

  /** Call for every batch that the server stores. It counts once it is verified. */
  stored(batch: Batch): void {
    const updates = new Map<string, Texts | null>();
    for (const { object, bytes } of batch.flatMap(({ writes }) => writes)) {
      if (!this.#index.isWatched(object)) continue;
      const value = parse(bytes);
      const texts = value === undefined ? undefined : this.#index.textsOf(object, value);
      const change = value === null ? null : texts;
      if (change !== undefined && (updates.has(object) || !this.#isUnchanged(object, change)))
        updates.set(object, change);
    }
    if (updates.size === 0) return;
    const { requestId, attempt } = batch[0].ticket.body;
    if (this.#unverified.size >= UNVERIFIED_MAX) this.#forget(this.#unverified.keys().next().value as string);
    this.#keep(`${requestId}/${attempt}`, [...updates]);
  }

  /** Call with verified versions that come from a snapshot. */
  loaded(versions: readonly { readonly object: string; readonly bytes: string }[]): void {
    for (const { object, bytes } of versions) {
      const value = this.#index.isWatched(object) ? parse(bytes) : undefined;
      if (value !== undefined)
        this.#index.take(object, value === null ? undefined : this.#index.textsOf(object, value));
    }
  }

  /** Called once every record after the restored checkpoint has been replayed. */
  started(): void {
    this.#isAhead = false;
  }

  /** Most changes touch no confidential value. That is undecidable while the object has another pending change. */
  #isUnchanged(object: string, texts: Texts | null): boolean {
    if (this.#isAhead || this.#changing.has(object)) return false;
    const current = this.#index.current(object);
    if (texts === null || current === undefined) return texts === null && current === undefined;
    return current.length === texts.length && current.every((text, index) => text === texts[index]);
  }

  #keep(name: string, updates: readonly Update[]): void {
    this.#forget(name);
    this.#unverified.set(name, updates);
    for (const [object] of updates) this.#changing.set(object, (this.#changing.get(object) ?? 0) + 1);
  }

  #forget(name: string): void {
    for (const [object] of this.#unverified.get(name) ?? []) {
      const rest = (this.#changing.get(object) ?? 1) - 1;
      if (rest > 0) this.#changing.set(object, rest);
      else this.#changing.delete(object);
    }
    this.#unverified.delete(name);
  }

  /** Call with the masters' decisions. */
  decided(decisions: readonly Decision[]): void {
    if (this.#unverified.size === 0) return;
    for (const decision of decisions) {
      if (decision.kind !== "verified") continue;
      const name = `${decision.change.requestId}/${decision.change.attempt}`;
      for (const [object, texts] of this.#unverified.get(name) ?? []) this.#index.take(object, texts ?? undefined);
      this.#forget(name);
    }
  }

  /**
   * The input of {@link restore}: JSON, a few thousand objects per part, generated lazily so that a million objects do
   * not block the server. An object that changes meanwhile may appear in either state, since its record is replayed.
   */
  save(): Iterable<Uint8Array> {
    const unverified: Part = { unverified: [...this.#unverified] };
    const index = this.#index;
    const { size } = index;
    return (function* () {
      yield bytesOf(unverified);
      let objects: (readonly [string, Texts])[] = [];
      let left = size;
      for (const entry of index.entries()) {
        if (left-- === 0) break;
        objects.push(entry);
        if (objects.length < PART_OBJECTS) continue;
        yield bytesOf({ objects });
        objects = [];
      }
      yield bytesOf({ objects });
    })();
  }

  restore(parts: readonly Uint8Array[]): void {
    this.#isAhead = true;
    for (const bytes of parts) {
      const part = JSON.parse(Buffer.from(bytes).toString()) as Part;
      if ("objects" in part) for (const [object, texts] of part.objects) this.#index.take(object, texts);
      else for (const [name, updates] of part.unverified) this.#keep(name, updates);
    }
  }
}

const bytesOf = (part: Part): Uint8Array => Buffer.from(JSON.stringify(part));

/** Undefined if the input is not JSON. */
function parse(bytes: string | null): unknown {
  if (bytes === null) return null;
  return tryOr(() => JSON.parse(parseStored(bytes).text), undefined);
}
