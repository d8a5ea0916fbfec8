/**
 * A replica's index of confidential strings. It finds what `ConfidentialIndex` finds, but lies in the replica's store:
 *
 *   lb<bucket>         the table of {@link TextSearch}
 *   lt<ID>             a string, and the first of the objects that contain it
 *   ln<ID>/<object>    that object's neighbours in the ring of the string's owners, if there are several
 *   lo<object>         an object's strings
 *
 * The engine keeps keys after their rows are erased, so IDs are serial numbers, and object names are hashed.
 */
import { hash, randomInt } from "node:crypto";
import {
  CONFIDENTIAL_LENGTH_MIN,
  ConfidentialFields,
  type ConfidentialOwners,
  type ContractJson,
  type FindConfidential,
} from "@redoubt/application/internal";
import type { Row, RowStore } from "@redoubt/protocol";
import { assert, ByteReader, ByteWriter, fromUtf8, RecentlyUsed } from "@redoubt/shared";
import { FilteredTable } from "./filtered-table.ts";
import { type Seeds, TextSearch } from "./text-search.ts";

/** The memory of a cache entry, besides its characters. */
const CACHED_BYTES = 224;

type Texts = readonly string[];
type Neighbours = readonly [previous: string, next: string];

interface Secret {
  readonly id: number;
  readonly text: string;
  readonly first: string;
  readonly isShared: boolean;
}

export function jsonRow(value: unknown): Row {
  const text = JSON.stringify(value);
  return { length: text.length, encode: () => Buffer.from(text) };
}

export function readJson<Value>(rows: RowStore, key: string): Value | undefined {
  const row = rows.get(key);
  return row && (JSON.parse(fromUtf8(row)) as Value);
}

const hashed = (object: string): string => hash("sha256", object, "base64url").slice(0, 27);
const linkKey = ({ id }: Secret, object: string): string => `ln${id}/${hashed(object)}`;
const searchable = (texts: Texts = []): Set<string> =>
  new Set(texts.filter(({ length }) => length >= CONFIDENTIAL_LENGTH_MIN));

export class StoredIndex extends ConfidentialFields {
  readonly #rows: RowStore;
  readonly #search: TextSearch;
  /** In both caches, null stands for a row that is absent. */
  readonly #secrets: RecentlyUsed<string, Secret | null>;
  readonly #objects: RecentlyUsed<string, Texts | null>;
  #ids = 0;

  /** @param memoryBytes half for the filter, and half for recently used rows */
  constructor(
    contract: ContractJson,
    rows: RowStore,
    memoryBytes: number,
    seeds: Seeds = [randomInt(2 ** 32), randomInt(2 ** 32)],
  ) {
    super(contract);
    this.#rows = rows;
    this.#search = new TextSearch(new FilteredTable(rows, "lb", memoryBytes / 2), seeds);
    this.#secrets = new RecentlyUsed(memoryBytes / 4);
    this.#objects = new RecentlyUsed(memoryBytes / 4);
  }

  /** The strings indexed for an object. */
  current(object: string): Texts | undefined {
    const cached = this.#objects.get(object);
    if (cached !== undefined) return cached ?? undefined;
    const texts = readJson<Texts>(this.#rows, `lo${hashed(object)}`);
    this.#cacheTexts(object, texts);
    return texts;
  }

  /** Indexes the strings of an object's latest value; undefined removes the object. */
  take(object: string, texts: Texts | undefined): void {
    const previous = this.current(object);
    if (texts ? previous?.every((text, index) => text === texts[index]) : !previous) return;
    const [before, after] = [searchable(previous), searchable(texts)];
    for (const text of before) if (!after.has(text)) this.#remove(text, object);
    for (const text of after) if (!before.has(text)) this.#add(text, object);
    if (texts) this.#rows.set(`lo${hashed(object)}`, jsonRow(texts));
    else this.#rows.delete(`lo${hashed(object)}`);
    this.#cacheTexts(object, texts);
  }

  readonly find: FindConfidential = (normalised, isLeak) =>
    this.#search.find(normalised, (text) => {
      const secret = this.#secretOf(text);
      const hit = secret && { text, owners: this.#ownersOf(secret) };
      return hit && isLeak(hit) ? hit : undefined;
    });

  /** What the index needs besides its rows. It has a fixed size, and holds no value. */
  save(): Uint8Array {
    return new ByteWriter().integer(this.#ids).bytes(this.#search.save()).finish();
  }

  restore(saved: Uint8Array): void {
    const reader = new ByteReader(saved);
    this.#ids = reader.integer();
    this.#search.restore(reader.bytes());
  }

  #cacheTexts(object: string, texts: Texts | undefined): void {
    const characters = (texts ?? []).reduce((sum, text) => sum + text.length, object.length);
    this.#objects.set(object, texts ?? null, CACHED_BYTES + 2 * characters);
    this.#objects.trim();
  }

  #cacheSecret(text: string, secret: Secret | null): void {
    // A substring would keep the whole reply in memory.
    const key = secret?.text ?? structuredClone(text);
    this.#secrets.set(key, secret, CACHED_BYTES + 2 * (text.length + (secret?.first.length ?? 0)));
    this.#secrets.trim();
  }

  #secretOf(text: string): Secret | undefined {
    const cached = this.#secrets.get(text);
    if (cached !== undefined) return cached ?? undefined;
    const candidates = this.#search.candidates(text).map((id) => readJson<Secret>(this.#rows, `lt${id}`));
    const secret = candidates.find((candidate) => candidate?.text === text);
    this.#cacheSecret(text, secret ?? null);
    return secret;
  }

  #keep(secret: Secret): void {
    this.#rows.set(`lt${secret.id}`, jsonRow(secret));
    this.#cacheSecret(secret.text, secret);
  }

  /** A string may have millions of owners, so they are read on demand. */
  #ownersOf(secret: Secret): ConfidentialOwners {
    const isAmongSeveral = (object: string): boolean =>
      secret.isShared && this.isWatched(object) && (this.current(object)?.includes(secret.text) ?? false);
    return {
      has: (object) => object === secret.first || isAmongSeveral(object),
      [Symbol.iterator]: () => this.#ring(secret),
    };
  }

  *#ring(secret: Secret): Generator<[object: string, field: string]> {
    let object = secret.first;
    do {
      yield [object, this.fieldAt(object, this.current(object)?.indexOf(secret.text) ?? 0)];
      [, object] = this.#neighbours(secret, object);
    } while (object !== secret.first);
  }

  #neighbours(secret: Secret, object: string): Neighbours {
    return readJson<Neighbours>(this.#rows, linkKey(secret, object)) ?? [object, object];
  }

  #link(secret: Secret, one: string, next: string): void {
    this.#rows.set(linkKey(secret, one), jsonRow([this.#neighbours(secret, one)[0], next]));
    this.#rows.set(linkKey(secret, next), jsonRow([one, this.#neighbours(secret, next)[1]]));
  }

  #add(text: string, object: string): void {
    const secret = this.#secretOf(text);
    if (!secret) {
      this.#search.add(text, this.#ids);
      this.#keep({ id: this.#ids++, text, first: object, isShared: false });
      return;
    }
    const [last] = this.#neighbours(secret, secret.first);
    this.#rows.set(linkKey(secret, object), jsonRow([last, secret.first]));
    this.#link(secret, last, object);
    this.#link(secret, object, secret.first);
    if (!secret.isShared) this.#keep({ ...secret, isShared: true });
  }

  #remove(text: string, object: string): void {
    const secret = this.#secretOf(text);
    assert(secret !== undefined, "an indexed string has no row");
    if (!secret.isShared) {
      this.#search.remove(text, secret.id);
      this.#rows.delete(`lt${secret.id}`);
      this.#cacheSecret(text, null);
      return;
    }
    const [previous, next] = this.#neighbours(secret, object);
    const isShared = previous !== next;
    this.#rows.delete(linkKey(secret, object));
    if (isShared) this.#link(secret, previous, next);
    else this.#rows.delete(linkKey(secret, next));
    this.#keep({ ...secret, first: object === secret.first ? next : secret.first, isShared });
  }
}
