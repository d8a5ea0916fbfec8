/**
 * Detects a secret that one server leaks in fragments over several replies (drill A13). Each reply is reduced to the
 * words that other replies of the same operation lack, and each server's recent fragments are joined and scanned as one
 * string. Digits are ignored, because amounts differ in every reply. A match is only reported and is not a verdict: a
 * verdict must follow from one change alone, and which replies a tester sees is random. Reports from t+1 testers
 * confirm it.
 */

import { collectText } from "../../model/values/json-values.ts";
import type { FindConfidential } from "./confidentiality.ts";
import { decodedForms } from "./decoded-forms.ts";
import { normalise } from "./normalise.ts";

/** One reply as its tester sees it. */
export interface WatchedReply {
  readonly server: string;
  readonly operation: string;
  readonly body: unknown;
  /** The objects that the operation names, which the client may see. Called only for replies with unusual words. */
  readonly named: () => Iterable<string>;
  /** The client's input and the objects' previous values. Words from these reveal nothing new. */
  readonly known: readonly unknown[];
}

/** A confidential string that was leaked in fragments. */
export interface PartedLeak {
  readonly object: string;
  readonly field: string;
  /** The number of replies that the leak spans. */
  readonly replies: number;
}

const REPLIES_MAX = 16;
const FRAGMENT_LENGTH_MAX = 256;
const SERVERS_MAX = 64;
/** A word that occurs in this many replies of an operation counts as its standard wording. */
const USUAL_FROM = 3;
const WORDS_MAX = 2_048;
const OPERATIONS_MAX = 256;
const SEPARATORS = /[\s,;:!?()"']+|\.(?=\s|$)/;

interface Fragment {
  readonly text: string;
  readonly named: ReadonlySet<string>;
}

export class ReplyWatch {
  readonly #find: FindConfidential;
  readonly #fragments = new Map<string, Fragment[]>();
  readonly #words = new Map<string, Map<string, number>>();

  constructor(find: FindConfidential) {
    this.#find = find;
  }

  /** Records a reply. Returns a leak if it completes a secret of an object that no recent operation named. */
  seen({ server, operation, body, named, known }: WatchedReply): PartedLeak | undefined {
    const text = this.#unusual(operation, body, known);
    if (text === "") return undefined;
    const fragments = this.#fragments.get(server) ?? [];
    this.#fragments.delete(server);
    this.#fragments.set(server, fragments);
    if (this.#fragments.size > SERVERS_MAX) this.#fragments.delete(this.#fragments.keys().next().value as string);
    fragments.push({ text: text.slice(0, FRAGMENT_LENGTH_MAX), named: new Set(named()) });
    if (fragments.length > REPLIES_MAX) fragments.shift();
    const leak = fragments.length > 1 ? this.#leakIn(fragments) : undefined;
    // Reset the fragments, so that the leak is reported once.
    if (leak) this.#fragments.delete(server);
    return leak;
  }

  #unusual(operation: string, body: unknown, explained: readonly unknown[]): string {
    const usual = this.#usualWords(operation);
    // Most replies contain only numbers under the usual keys, which cannot hide anything.
    if (isPlain(body, usual)) return "";
    const values: string[] = [];
    collectText(body, values, values);
    const words = values.flatMap((text) => wordsOf(text));
    const rare = words.filter((word) => (usual.get(word) ?? 0) < USUAL_FROM);
    const unusual = withoutWordsOf(explained, rare);
    for (const word of new Set(words)) {
      if (usual.size >= WORDS_MAX && !usual.has(word)) continue;
      usual.set(word, (usual.get(word) ?? 0) + 1);
    }
    return unusual.join(" ");
  }

  #usualWords(operation: string): Map<string, number> {
    const known = this.#words.get(operation);
    if (known) return known;
    const usual = new Map<string, number>();
    this.#words.set(operation, usual);
    if (this.#words.size > OPERATIONS_MAX) this.#words.delete(this.#words.keys().next().value as string);
    return usual;
  }

  #leakIn(fragments: readonly Fragment[]): PartedLeak | undefined {
    const named = new Set(fragments.flatMap((fragment) => [...fragment.named]));
    // A leak within a single reply is left to the acceptance test.
    let alone: (readonly string[])[] | undefined;
    let leak: PartedLeak | undefined;
    const joined = fragments.map(({ text }) => text).join("");
    for (const form of decodedForms([joined], []))
      this.#find(form, ({ text, owners }) => {
        for (const object of named) if (owners.has(object)) return false;
        alone ??= fragments.map((fragment) => decodedForms([fragment.text], []));
        if (alone.some((forms) => forms.some((each) => each.includes(text)))) return false;
        const [owner] = owners;
        if (!owner) return false;
        leak = { object: owner[0], field: owner[1], replies: fragments.length };
        return true;
      });
    return leak;
  }
}

function isPlain(value: unknown, usual: ReadonlyMap<string, number>): boolean {
  if (typeof value === "string") return (usual.get(value) ?? 0) >= USUAL_FROM;
  if (typeof value !== "object" || value === null) return true;
  if (Array.isArray(value)) return value.every((item) => isPlain(item, usual));
  for (const key of Object.keys(value))
    if ((usual.get(key) ?? 0) < USUAL_FROM || !isPlain((value as Record<string, unknown>)[key], usual)) return false;
  return true;
}

function withoutWordsOf(values: readonly unknown[], words: string[]): string[] {
  if (words.length === 0) return words;
  const texts: string[] = [];
  collectText(values, texts, texts);
  const known = new Set(texts.flatMap((text) => text.split(SEPARATORS)));
  return words.filter((word) => !known.has(word));
}

const wordsOf = (text: string): string[] =>
  text.split(SEPARATORS).filter((word) => normalise(word) !== "" && !/^[\d.-]+$/.test(word));
