/** Compares two multisets in constant memory: one is added, the other subtracted, and nothing must be left. */
import { nameHash } from "../../model/values/name-hash.ts";

const CELLS = 4_093n;
/** As many as fit into a safe integer. */
const CHARACTERS_PER_WORD = 6;

/** Labels are object names, which are ASCII. */
function numberOf(label: string): bigint {
  let number = 0n;
  for (let at = 0; at < label.length; at += CHARACTERS_PER_WORD) {
    const end = Math.min(label.length, at + CHARACTERS_PER_WORD);
    let word = 0;
    for (let index = at; index < end; index++) word = 256 * word + (label.charCodeAt(index) & 0xff);
    number = (number << BigInt(8 * (end - at))) | BigInt(word);
  }
  return number;
}

const labelOf = (number: bigint): string =>
  number.toString(16).replace(/../g, (digits) => String.fromCharCode(Number.parseInt(digits, 16)));

export class Tally {
  readonly #salt: string;
  /** Sums of the items' hashes, and of each hash times its label. If one label differs in a cell, it is their quotient. */
  readonly #cells = new Map<number, { hashes: bigint; labels: bigint }>();

  /** @param salt random, so that nobody can choose values whose hashes cancel out */
  constructor(salt: string) {
    this.#salt = salt;
  }

  add(item: unknown, times: bigint, label = ""): void {
    const hash = times * BigInt(`0x${nameHash(JSON.stringify([this.#salt, label, item])).slice(0, 32)}`);
    const number = numberOf(label);
    const place = Number(number % CELLS);
    const cell = this.#cells.get(place) ?? { hashes: 0n, labels: 0n };
    cell.hashes += hash;
    cell.labels += hash * number;
    this.#cells.set(place, cell);
  }

  get isBalanced(): boolean {
    return [...this.#cells.values()].every(({ hashes }) => hashes === 0n);
  }

  /** Labels of items that are left, except those that share a cell. */
  get labels(): string[] {
    return [...this.#cells.values()].flatMap(({ hashes, labels }) =>
      hashes !== 0n && labels !== 0n && labels % hashes === 0n ? labelOf(labels / hashes) : [],
    );
  }
}
