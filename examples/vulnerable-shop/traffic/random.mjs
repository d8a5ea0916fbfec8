/** Seeded random choices, and the ordinary text that both generators use. */

const WORDS =
  `a and arrived before birthday blue box but by careful copper delivery door for fragile from garden gift good happy
in is it kettle kitchen lamp leave lovely morning neighbour next not of on or order parcel please quality second select
small teapot thanks the this to very week well with works Grüße café 谢谢 2 10 48`.split(/\s+/);
const NAMES = ["Ada", "Bo Lin", "Chidi", "D'Arcy", "Émile", "Fatima", "Grandma", "Hana Novák", "Ivo", "The Office"];

export class Random {
  #state = 0x811c9dc5;

  /** @param {...(string | number)} seed equal parts give equal choices */
  constructor(...seed) {
    for (const character of seed.join("/")) this.#state = Math.imul(this.#state ^ character.charCodeAt(0), 0x01000193);
  }

  /** @returns {number} from 0 to below 1: a counter, scrambled by MurmurHash3's finaliser */
  fraction() {
    this.#state = (this.#state + 0x9e3779b9) | 0;
    let bits = Math.imul(this.#state ^ (this.#state >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
  }

  /** @param {number} min @param {number} max inclusive */
  int(min, max) {
    return min + Math.floor(this.fraction() * (max - min + 1));
  }

  /** Every order of magnitude is equally likely. @param {number} min at least 1 @param {number} max */
  magnitude(min, max) {
    return Math.round(min * (max / min) ** this.fraction());
  }

  /** @param {number} probability */
  chance(probability) {
    return this.fraction() < probability;
  }

  /** @template T @param {readonly T[]} items @returns {T} */
  pick(items) {
    return /** @type {T} */ (items[this.int(0, items.length - 1)]);
  }

  /** @template T @param {number} min @param {number} max @param {() => T} make @returns {T[]} */
  list(min, max, make) {
    return Array.from({ length: this.int(min, max) }, make);
  }

  /** @template T @param {T[]} items @param {T} item @returns {T[]} a copy with the item at any position */
  insert(items, item) {
    return items.toSpliced(this.int(0, items.length), 0, item);
  }

  /** @param {string} alphabet @param {number} length */
  characters(alphabet, length) {
    return this.list(length, length, () => alphabet.charAt(this.int(0, alphabet.length - 1))).join("");
  }

  /** @param {number} min @param {number} max */
  words(min, max) {
    return this.list(min, max, () => this.pick(WORDS)).join(" ");
  }

  /** @param {number} length @returns {string} words, cut to exactly this length */
  prose(length) {
    let text = "";
    while (text.length < length) text += `${this.pick(WORDS)} `;
    return text.slice(0, length);
  }

  name() {
    return this.pick(NAMES);
  }

  /** A key that is very unlikely to be drawn twice. */
  key() {
    return this.characters("abcdefghijklmnopqrstuvwxyz0123456789", 12);
  }

  product() {
    return this.int(1, 16);
  }

  /** @param {string} text @returns {string} unchanged, in upper case or in mixed case */
  anyCase(text) {
    const upper = this.pick([0, 0, 0.5, 1]);
    return [...text].map((character) => (this.chance(upper) ? character.toUpperCase() : character)).join("");
  }

  /** @param {string} text @param {number} wordsMax @returns {string} with or without words on each side */
  padded(text, wordsMax) {
    const side = () => (this.chance(0.6) ? [this.words(1, wordsMax)] : []);
    return [...side(), text, ...side()].join(" ");
  }
}
