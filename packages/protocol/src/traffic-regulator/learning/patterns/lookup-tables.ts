/** The two search structures behind the signature index. Both may report entries that do not match, but miss none. */
import { foldCase } from "./text.ts";

/** Finds the closed intervals that contain a number. */
export class Intervals<Entry> {
  readonly #all: { readonly min: number; readonly max: number; readonly entry: Entry; reach: number }[] = [];
  #isSorted = true;
  /** No interval has a number strictly between these two. Most numbers fall into the same gap as the one before. */
  #gapFrom = 0;
  #gapTo = 0;

  add(min: number, max: number, entry: Entry): void {
    this.#all.push({ min, max, entry, reach: max });
    this.#isSorted = false;
    this.#gapTo = this.#gapFrom;
  }

  find(value: number, found: Set<Entry>): void {
    if (value <= this.#gapFrom || value >= this.#gapTo) this.#search(value, found);
  }

  #search(value: number, found: Set<Entry>): void {
    const all = this.#all;
    if (!this.#isSorted) this.#sort();
    let low = 0;
    for (let high = all.length; low < high;) {
      const middle = (low + high) >> 1;
      if ((all[middle]?.min ?? 0) <= value) low = middle + 1;
      else high = middle;
    }
    const reach = low > 0 ? (all[low - 1]?.reach as number) : Number.NEGATIVE_INFINITY;
    if (reach < value) {
      this.#gapFrom = reach;
      this.#gapTo = low < all.length ? (all[low]?.min as number) : Number.POSITIVE_INFINITY;
    }
    for (let index = low - 1; index >= 0; index--) {
      const interval = all[index];
      if (!interval || interval.reach < value) return;
      if (interval.max >= value) found.add(interval.entry);
    }
  }

  /** `reach` is the largest `max` up to an interval, so that a search can stop early. */
  #sort(): void {
    this.#all.sort((one, other) => (one.min === other.min ? one.max - other.max || 0 : one.min - other.min));
    let reach = Number.NEGATIVE_INFINITY;
    for (const interval of this.#all) {
      reach = Math.max(reach, interval.max);
      interval.reach = reach;
    }
    this.#isSorted = true;
  }
}

const GRAM_LENGTH = 4;
const BITS_PER_CHARACTER = 7;

/** The two letters beyond ASCII that RE2 takes for an ASCII letter when it ignores case. */
const [LONG_S, KELVIN_SIGN] = [0x17f, 0x212a];

/** Case is folded, and characters beyond ASCII collide. */
function bitsOf(character: number): number {
  if (character < 0x80) return character >= 65 && character <= 90 ? character + 32 : character;
  return character === LONG_S ? 115 : character === KELVIN_SIGN ? 107 : character & 0x7f;
}

/** Shifts a character into a code of the last four. */
const roll = (code: number, character: number): number =>
  ((code << BITS_PER_CHARACTER) | bitsOf(character)) & 0xfffffff;

const maskOf = (length: number): number => 2 ** (BITS_PER_CHARACTER * length) - 1;
const filterBit = (code: number): number => Math.imul(code, 0x9e3779b1) >>> 16;

const NATIVE_GRAMS_MAX = 64;

const escaped = (text: string): string =>
  text.replace(/\W/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** Finds the entries whose literals may occur in a text, by one substring of up to four characters each. */
export class Substrings<Entry> {
  readonly #byCode = new Map<number, Entry[]>();
  readonly #masks: number[] = [];
  /** A bit per hashed code, which spares most look-ups. */
  readonly #filter = new Uint8Array(8_192);
  readonly #grams = new Set<string>();
  /** While there are few substrings, native code rules out most texts much faster. */
  #mayOccur: RegExp | undefined;
  #areFew = true;

  /** All the literals occur in every match. The entry is filed under their longest and least shared substring. */
  add(literals: readonly string[], entry: Entry): void {
    const length = Math.min(GRAM_LENGTH, Math.max(...literals.map((literal) => literal.length)));
    let best = { gram: "", code: 0, cost: Number.POSITIVE_INFINITY };
    for (const literal of literals)
      for (let at = 0; at + length <= literal.length; at++) {
        const gram = foldCase(literal.slice(at, at + length));
        const code = gram.split("").reduce((sum, character) => roll(sum, character.charCodeAt(0)), 0);
        // Letters are more likely to occur in ordinary text.
        const cost = (this.#byCode.get(code)?.length ?? 0) + (/^[a-z ]+$/.test(gram) ? 4 : 0);
        if (cost < best.cost) best = { gram, code, cost };
      }
    const entries = this.#byCode.get(best.code) ?? [];
    entries.push(entry);
    this.#byCode.set(best.code, entries);
    if (!this.#masks.includes(maskOf(length))) this.#masks.push(maskOf(length));
    if (this.#areFew) this.#areFew = this.#grams.add(best.gram).size <= NATIVE_GRAMS_MAX;
    this.#mayOccur = undefined;
    const bit = filterBit(best.code);
    this.#filter[bit >> 3] = (this.#filter[bit >> 3] ?? 0) | (1 << (bit & 7));
  }

  find(text: string, found: Set<Entry>): void {
    if (this.#areFew) {
      this.#mayOccur ??= new RegExp(
        [...this.#grams, ...String.fromCharCode(LONG_S, KELVIN_SIGN)].map(escaped).join("|"),
        "i",
      );
      if (!this.#mayOccur.test(text)) return;
    }
    const [masks, filter] = [this.#masks, this.#filter];
    let code = 0;
    let seen: Set<number> | undefined;
    for (let at = 0; at < text.length; at++) {
      code = roll(code, text.charCodeAt(at));
      for (let index = 0; index < masks.length; index++) {
        const mask = masks[index] as number;
        const bit = filterBit(code & mask);
        const entries = ((filter[bit >> 3] as number) >> (bit & 7)) & 1 ? this.#byCode.get(code & mask) : undefined;
        if (!entries || seen?.has(code & mask)) continue;
        seen = (seen ?? new Set()).add(code & mask);
        for (const entry of entries) found.add(entry);
      }
    }
  }
}
