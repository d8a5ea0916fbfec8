/**
 * The index of confidential values for the leak check. It covers verified versions only: an attacker could plant values
 * in a pending change to make honest replies look like leaks.
 *
 * A replica derives it from its journal and keeps it in its store, which is committed with each checkpoint. For a bounded
 * number of pending changes it keeps just the confidential values, in the rows `lp<change>`. An acceptance test server has
 * no disk, and keeps in memory what it has seen since its start.
 */
import { crc32 } from "node:zlib";
import { ConfidentialIndex, type ContractJson } from "@redoubt/application/internal";
import { MemoryRows, type RowStore } from "@redoubt/protocol";
import { assert, type Batch, type Decision, fromUtf8, LIMITS, parseStored, utf8 } from "@redoubt/shared";
import { tryOr } from "../adapters/try-or.ts";
import { jsonRow, readJson, StoredIndex } from "./stored-index.ts";

/** The most pending changes that are kept. The oldest are evicted first: they were aborted or decided long ago. */
const UNVERIFIED_MAX = 2 * LIMITS.unlabelledChangesMax;
const COUNTERS = 65_536;

type Texts = readonly string[];
/** An object's confidential values after a change; null removes the object from the index. */
type Update = readonly [object: string, texts: Texts | null];

export interface ConfidentialStorage {
  readonly rows: RowStore;
  readonly memoryBytes: number;
}

const counterOf = (object: string): number => crc32(object) % COUNTERS;

export class ConfidentialTexts {
  readonly #index: StoredIndex | ConfidentialIndex;
  readonly #rows: RowStore;
  /** Named by the first request id and attempt, as in decisions. Batches that touch no confidential value are omitted. */
  readonly #unverified = new Set<string>();
  /** For those among them that precede the decision of an erasure: its number. */
  #beforeErasure = new Map<string, number>();
  /** How many updates are pending, by a hash of the object's name. A collision only keeps a needless update. */
  readonly #changing = new Uint32Array(COUNTERS);

  constructor(contract: ContractJson, storage?: ConfidentialStorage) {
    this.#rows = storage?.rows ?? new MemoryRows();
    this.#index = storage
      ? new StoredIndex(contract, storage.rows, storage.memoryBytes)
      : new ConfidentialIndex(contract);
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
    const name = `${requestId}/${attempt}`;
    this.#forget(name);
    this.#rows.set(`lp${name}`, jsonRow([...updates]));
    this.#count(name, updates);
  }

  /** Call with verified versions that come from a snapshot. */
  loaded(versions: readonly { readonly object: string; readonly bytes: string }[]): void {
    for (const version of versions) {
      const { object } = version;
      const value = this.#index.isWatched(object) ? parse(version.bytes) : undefined;
      if (value !== undefined)
        this.#index.take(object, value === null ? undefined : this.#index.textsOf(object, value));
    }
  }

  /** Most changes touch no confidential value. That is undecidable while the object has another pending change. */
  #isUnchanged(object: string, texts: Texts | null): boolean {
    if (this.#changing[counterOf(object)] !== 0) return false;
    const current = this.#index.current(object);
    if (texts === null || current === undefined) return texts === null && current === undefined;
    return current.length === texts.length && current.every((text, index) => text === texts[index]);
  }

  #updatesOf(name: string): readonly Update[] {
    return readJson<Update[]>(this.#rows, `lp${name}`) ?? [];
  }

  #count(name: string, updates: Iterable<Update>): void {
    this.#unverified.add(name);
    for (const [object] of updates) (this.#changing[counterOf(object)] as number)++;
  }

  /** Returns the change's updates. */
  #forget(name: string): readonly Update[] {
    if (!this.#unverified.delete(name)) return [];
    this.#beforeErasure.delete(name);
    const updates = this.#updatesOf(name);
    for (const [object] of updates) (this.#changing[counterOf(object)] as number)--;
    this.#rows.delete(`lp${name}`);
    return updates;
  }

  /** Call with the masters' decisions. */
  decided(decisions: readonly Decision[]): void {
    if (this.#unverified.size === 0) return;
    for (const decision of decisions) {
      if (decision.kind === "erased")
        for (const name of this.#unverified)
          this.#beforeErasure.set(name, this.#beforeErasure.get(name) ?? decision.number);
      if (decision.kind !== "verified") continue;
      const name = `${decision.change.requestId}/${decision.change.attempt}`;
      for (const [object, texts] of this.#forget(name)) this.#index.take(object, texts ?? undefined);
    }
  }

  /** Call when the replica has finished an erasure. It waits until earlier changes are decided, so the rest were aborted. */
  erased(number: number): void {
    for (const [name, erasure] of this.#beforeErasure) if (erasure <= number) this.#forget(name);
  }

  /** The input of {@link restore}, which also needs the rows as they are now. */
  save(): Uint8Array[] {
    assert(this.#index instanceof StoredIndex, "an index without a store is not saved");
    return [
      this.#index.save(),
      ...[this.#unverified, this.#beforeErasure].map((each) => utf8(JSON.stringify([...each]))),
    ];
  }

  restore([index, unverified, beforeErasure]: readonly Uint8Array[]): void {
    assert(this.#index instanceof StoredIndex && !!index && !!unverified, "not the checkpoint of a stored index");
    this.#index.restore(index);
    if (beforeErasure) this.#beforeErasure = new Map(JSON.parse(fromUtf8(beforeErasure)) as [string, number][]);
    for (const name of JSON.parse(fromUtf8(unverified)) as string[]) this.#count(name, this.#updatesOf(name));
  }
}

/** Undefined if the input is not JSON. */
function parse(bytes: string | null): unknown {
  if (bytes === null) return null;
  return tryOr(() => JSON.parse(parseStored(bytes).text), undefined);
}
