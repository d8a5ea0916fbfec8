/** Compares two multisets in constant memory: one is added, the other subtracted, and nothing must be left. */
import { nameHash } from "../name-hash.ts";

const CELLS = 4_093n;

/** Labels are object names, which are ASCII. */
const numberOf = (label: string): bigint =>
  BigInt(`0x0${Array.from(label, (each) => each.charCodeAt(0).toString(16).padStart(2, "0")).join("")}`);

const labelOf = (number: bigint): string =>
  number.toString(16).replace(/../g, (digits) => String.fromCharCode(Number.parseInt(digits, 16)));

export class Tally {
  readonly #salt: string;
  /** Sums of the items' hashes, and of each hash times its label. If one label differs in a cell, it is their quotient. */
  readonly #cells = new Map<bigint, { hashes: bigint; labels: bigint }>();

  /** @param salt random, so that nobody can choose values whose hashes cancel out */
  constructor(salt: string) {
    this.#salt = salt;
  }

  add(item: unknown, times: bigint, label = ""): void {
    const hash = times * BigInt(`0x${nameHash(JSON.stringify([this.#salt, label, item])).slice(0, 32)}`);
    const number = numberOf(label);
    const cell = this.#cells.get(number % CELLS) ?? { hashes: 0n, labels: 0n };
    cell.hashes += hash;
    cell.labels += hash * number;
    this.#cells.set(number % CELLS, cell);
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
