/**
 * An index that finds a store's confidential strings in a reply. It maps each string to its owners, and each six-letter
 * prefix to the lengths of the strings that start with it. A scan costs at most one lookup per letter, plus one per
 * length at each possible start, however many objects there are and however similar their strings: clients choose many
 * of the strings and must not be able to slow the check down. Who may see what is decided in confidentiality.ts.
 */
import { type ContractJson, objectContractOf } from "../../model/contract/contract-json.ts";
import { ownField } from "../../model/values/json-values.ts";
import type { ConfidentialOwners, FindConfidential } from "./confidentiality.ts";
import { CONFIDENTIAL_LENGTH_MIN, normalise } from "./normalise.ts";

/** Most strings have a single owner, which needs no map. */
type Owners = { readonly object: string; readonly field: string } | Map<string, string>;

const SIEVE_BITS = 15;

function meshOf(text: string, from: number): number {
  let hash = 0;
  for (let at = from; at < from + CONFIDENTIAL_LENGTH_MIN; at++)
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x9e37_79b1);
  return hash >>> (32 - SIEVE_BITS);
}

/** What a contract declares confidential. */
export class ConfidentialFields {
  readonly #contract: ContractJson;

  constructor(contract: ContractJson) {
    this.#contract = contract;
  }

  /** The confidential strings in an object's value, in contract order; undefined if its type has none. */
  textsOf(object: string, value: unknown): readonly string[] | undefined {
    const fields = objectContractOf(this.#contract, object)?.confidential ?? [];
    return fields.length === 0 ? undefined : fields.map(({ field }) => confidentialText(value, field));
  }

  /** Whether the object's type has confidential fields. */
  isWatched(object: string): boolean {
    return (objectContractOf(this.#contract, object)?.confidential ?? []).length > 0;
  }

  /** The field at this position in the result of {@link textsOf}. */
  fieldAt(object: string, index: number): string {
    return objectContractOf(this.#contract, object)?.confidential[index]?.field ?? "";
  }
}

/** Wholly in memory, for the test kit and for servers without a disk. */
export class ConfidentialIndex extends ConfidentialFields {
  readonly #owners = new Map<string, Owners>();
  /** Prefix → length → number of strings with that prefix and length. */
  readonly #lengths = new Map<string, Map<number, number>>();
  /** 1 for each hash that a prefix has ever had, so that most positions in a reply are skipped without a lookup. */
  readonly #sieve = new Uint8Array(2 ** SIEVE_BITS);
  readonly #textsOf = new Map<string, readonly string[]>();

  /** The strings indexed for an object. */
  current(object: string): readonly string[] | undefined {
    return this.#textsOf.get(object);
  }

  /** The number of indexed objects. */
  get size(): number {
    return this.#textsOf.size;
  }

  /** Every indexed object, with its strings. */
  entries(): IterableIterator<[object: string, texts: readonly string[]]> {
    return this.#textsOf.entries();
  }

  /** Indexes an object's latest value; null removes it. Strings with fewer than six letters and digits are ignored. */
  update(object: string, value: unknown): void {
    const texts = this.textsOf(object, value);
    if (texts) this.take(object, value === null ? undefined : texts);
  }

  /** Indexes the result of {@link textsOf} for an object's latest value; undefined removes the object. */
  take(object: string, texts: readonly string[] | undefined): void {
    const previous = this.#textsOf.get(object);
    if (texts && previous?.every((text, index) => text === texts[index])) return;
    for (const text of previous ?? []) this.#remove(text, object);
    if (texts === undefined) {
      this.#textsOf.delete(object);
      return;
    }
    this.#textsOf.set(object, texts);
    for (const [index, text] of texts.entries()) this.#add(text, object, this.fieldAt(object, index));
  }

  /** The first confidential string in `normalised` for which `isLeak` is true; see {@link FindConfidential}. */
  readonly find: FindConfidential = (normalised, isLeak) => {
    for (let at = 0; at + CONFIDENTIAL_LENGTH_MIN <= normalised.length; at++) {
      if (this.#sieve[meshOf(normalised, at)] === 0) continue;
      const lengths = this.#lengths.get(normalised.slice(at, at + CONFIDENTIAL_LENGTH_MIN));
      for (const length of lengths?.keys() ?? []) {
        if (at + length > normalised.length) continue;
        const text = normalised.slice(at, at + length);
        const owners = this.#owners.get(text);
        const hit = owners && { text, owners: asMap(owners) };
        if (hit && isLeak(hit)) return hit;
      }
    }
    return undefined;
  };

  #add(text: string, object: string, field: string): void {
    if (text.length < CONFIDENTIAL_LENGTH_MIN) return;
    const owners = this.#owners.get(text);
    if (owners === undefined) {
      this.#owners.set(text, { object, field });
      this.#count(text, 1);
    } else if (owners instanceof Map) owners.set(object, field);
    else if (owners.object !== object)
      this.#owners.set(
        text,
        new Map([
          [owners.object, owners.field],
          [object, field],
        ]),
      );
  }

  #remove(text: string, object: string): void {
    const owners = this.#owners.get(text);
    if (owners === undefined) return;
    if (owners instanceof Map) {
      owners.delete(object);
      if (owners.size > 0) return;
    } else if (owners.object !== object) return;
    this.#owners.delete(text);
    this.#count(text, -1);
  }

  #count(text: string, change: 1 | -1): void {
    this.#sieve[meshOf(text, 0)] = 1;
    const prefix = text.slice(0, CONFIDENTIAL_LENGTH_MIN);
    const lengths = this.#lengths.get(prefix) ?? new Map<number, number>();
    const count = (lengths.get(text.length) ?? 0) + change;
    if (count > 0) lengths.set(text.length, count);
    else lengths.delete(text.length);
    if (lengths.size > 0) this.#lengths.set(prefix, lengths);
    else this.#lengths.delete(prefix);
  }
}

const asMap = (owners: Owners): ConfidentialOwners =>
  owners instanceof Map ? owners : new Map([[owners.object, owners.field]]);

function confidentialText(value: unknown, field: string): string {
  const text = ownField(value, field);
  return typeof text === "string" ? normalise(text) : "";
}
