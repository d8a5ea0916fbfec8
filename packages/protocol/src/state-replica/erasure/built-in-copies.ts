/** Which of Redoubt's own objects hold copies of another object's values. Their layouts belong to stored data. */
const OF_INDEX = /^\$(index|unique|indexed)\/([^./]+)\.[^/]*\/(.*)$/;
/** The last column of an index entry is the object's key. */
const KEYS_IN_PAGE = /"([^"\\]*)"\]/g;
const STRINGS = /"((?:[^"\\]|\\.)*)"/g;
const EFFECT_PREFIX = "$effect/";

export const isEffect = (object: string): boolean => object.startsWith(EFFECT_PREFIX);

/** The payload, the state of the delivery with its last error, and a provider's response. */
export const objectsOfEffect = (effect: string): string[] =>
  ["$effect/", "$outbox/", "$result/"].map((prefix) => prefix + effect.slice(EFFECT_PREFIX.length));

/** Its name is the hash of a unique value, so whoever read it had that value. */
export const isUniqueValue = (object: string): boolean => object.startsWith("$unique/");

/** A group's count with sums of fields. */
export const isTotal = (object: string, bytes: string): boolean => object.startsWith("$count/") && !/^\d+$/.test(bytes);

const typeOf = (object: string): string => object.slice(0, object.indexOf("/"));

export class CopyFinder {
  readonly #types: ReadonlySet<string>;

  /** Only copies of these objects' types are looked for. */
  constructor(objects: Iterable<string>) {
    // The outbox's index holds only the states of deliveries.
    this.#types = new Set([...objects].map(typeOf).filter((type) => type !== "$outbox"));
  }

  /** The first object that `isSought` and whose values this version of a built-in object holds. */
  sourceOf(object: string, bytes: string, isSought: (object: string) => boolean): string | undefined {
    if (!object.startsWith("$")) return undefined;
    const firstNamed = (pattern: RegExp, types: readonly string[]): string | undefined => {
      for (const [, key = ""] of bytes.matchAll(pattern)) {
        if (isSought(key)) return key;
        for (const type of types) if (isSought(`${type}/${key}`)) return `${type}/${key}`;
      }
      return undefined;
    };
    if (object.startsWith("$build/") || object.startsWith("$indexed/conflicts/"))
      return firstNamed(STRINGS, [...this.#types]);
    const [, kind, type = "", key] = OF_INDEX.exec(object) ?? [];
    if (!this.#types.has(type)) return undefined;
    return kind === "indexed"
      ? [`${type}/${key}`].find(isSought)
      : firstNamed(kind === "index" ? KEYS_IN_PAGE : STRINGS, [type]);
  }
}
