/**
 * A count, a sum or `distinct` covers rows of which only the filtered fields are known. Their rule must hold whatever the
 * other fields and lookups are, so it is run with each value that it could tell apart: those that the schema lists, those
 * in its view, and the literals of the application's code.
 */
import type { JsonSchema } from "../../model/contract/contract-json.ts";
import { alternativesOf, fieldSchemas, itemsOf, requires } from "../../model/contract/json-schema.ts";
import { literalsOf } from "../../model/schemas/schema-path.ts";
import { ownField } from "../../model/values/json-values.ts";
import { courseOf, probe, type Probe, type Rule } from "./probe.ts";

/** Runs of rules for the totals of one request. @limit Contracts and queries */
const TOTAL_RUNS_MAX = 20_000;
/** Up to so many values of a field are each combined with those of later fields. Of more, only one for each course. */
const COMBINED_MAX = 16;
/** By the format of a string. Rules compare times by their order. */
const EXTREME_TIMES = {
  date: ["0001-01-01", "9999-12-31"],
  "date-time": ["0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z"],
};

/** The rule does not hold for every value of a field in which the rows may differ. */
export class Undecided extends Error {
  constructor(path: string) {
    const name = path.replace(/^value\.?/, "").replace(/^data\.(\w+).*/, "the lookup $1");
    super(`the rule depends on ${name || "other fields"}, by which the query does not filter`);
  }
}

type Word = string | number;
type Candidate = () => unknown;

/** One choice of values for what is not known. A path that was not chosen in advance gets its first candidate. */
export class Row {
  /** By path, in the order of reading: its number of candidates. */
  readonly opened = new Map<string, number>();
  /** Noted here too, because the rule may catch the error. */
  undecided: Undecided | undefined;
  readonly #chosen: ReadonlyMap<string, number>;
  readonly #words: () => readonly Word[];
  readonly #values = new Map<string, unknown>();

  constructor(chosen: ReadonlyMap<string, number>, words: () => readonly Word[]) {
    this.#chosen = chosen;
    this.#words = words;
  }

  /** An object of which these fields are known. */
  partly(known: object, schema: JsonSchema, path: string): object {
    const get = (_: object, key: string | symbol): unknown => {
      if (typeof key === "symbol") return this.#giveUp(path);
      const [value, at] = [ownField(known, key), `${path}.${key}`];
      if (value === undefined) return this.any(at, fieldOf(schema, key));
      // The query asks for one item, and a row may have others.
      if (Array.isArray(value))
        return [...(this.any(at, { type: "array", items: itemsOf(fieldOf(schema, key)) }) as unknown[]), ...value];
      return typeof value === "object" && value !== null ? this.partly(value, fieldOf(schema, key), at) : value;
    };
    const has = (_: object, key: string | symbol): boolean => get(known, key) !== undefined;
    const getOwnPropertyDescriptor = (_: object, key: string | symbol): PropertyDescriptor | undefined =>
      has(known, key) ? { configurable: true, enumerable: true, writable: true } : undefined;
    return new Proxy({}, { get, has, getOwnPropertyDescriptor, ownKeys: () => this.#giveUp(path) });
  }

  /** A value of which only the schema is known. */
  any(path: string, schema: JsonSchema): unknown {
    if (!this.#values.has(path)) {
      const candidates = this.#candidates(path, schema);
      if (!this.#chosen.has(path)) this.opened.set(path, candidates.length);
      this.#values.set(path, candidates[this.#chosen.get(path) ?? 0]?.());
    }
    return this.#values.get(path);
  }

  #candidates(path: string, schema: JsonSchema): Candidate[] {
    return alternativesOf(schema).flatMap((each): Candidate[] => {
      const listed = literalsOf(each);
      if (listed) return listed.map((value) => () => value);
      return [each.type].flat().flatMap((type) => this.#ofType(path, type, each));
    });
  }

  #ofType(path: string, type: unknown, schema: JsonSchema): Candidate[] {
    const these = (values: readonly unknown[]): Candidate[] => values.map((value) => () => value);
    if (type === "null") return these([null]);
    if (type === "boolean") return these([false, true]);
    if (type === "object") return [() => this.partly({}, schema, path)];
    if (type === "string") {
      const others = ownField(EXTREME_TIMES, String(schema.format)) as string[] | undefined;
      const words = these(this.#words().filter((word) => typeof word === "string"));
      return [...(others ? these(others) : [() => this.#otherText(path)]), ...words];
    }
    if (type === "integer" || type === "number") return these(numbersOf(schema, this.#words()));
    if (type !== "array" || typeof schema.items !== "object") return [() => this.#giveUp(path)];
    const items = this.#candidates(`${path}[]`, schema.items as JsonSchema);
    return [() => [], ...items.map((item) => () => [item()]), () => items.map((item) => item())];
  }

  /** Stands for every other string. It equals and contains no word, and next to nothing can be computed from it. */
  #otherText(path: string): object {
    const get = (_: object, key: string | symbol): unknown => {
      if (key === "startsWith" || key === "endsWith" || key === "includes") return () => false;
      if (key === "toLowerCase" || key === "toUpperCase" || key === "trim") return () => text;
      return key === "length" ? this.any(`${path}.length`, { type: "integer", minimum: 0 }) : this.#giveUp(path);
    };
    const text: object = new Proxy({}, { get });
    return text;
  }

  #giveUp(path: string): never {
    this.undecided ??= new Undecided(path);
    throw this.undecided;
  }
}

function fieldOf(schema: JsonSchema, name: string): JsonSchema {
  const objects = alternativesOf(schema).filter(({ type }) => type === "object");
  const ofEach = objects.flatMap((each): JsonSchema[] => {
    const { additionalProperties: other = true } = each;
    const field = fieldSchemas(each).get(name) ?? (other === true ? {} : other || undefined);
    return [...(field ? [field as JsonSchema] : []), ...(requires(each, name) ? [] : [{ const: undefined }])];
  });
  return ofEach.length > 0 ? { anyOf: ofEach } : {};
}

function numbersOf({ minimum, maximum }: JsonSchema, words: readonly Word[]): number[] {
  const [least, most] = [Number(minimum ?? -Number.MAX_VALUE), Number(maximum ?? Number.MAX_VALUE)];
  const near = words.flatMap((word) => (typeof word === "number" ? [word, -word, word - 1, word + 1] : []));
  return [...new Set([least, most, ...near])].filter((number) => number >= least && number <= most);
}

function collectWords(value: unknown, words: Set<Word>): void {
  if (typeof value === "string" || typeof value === "number") words.add(value);
  else if (typeof value === "object" && value !== null)
    for (const each of Object.values(value)) collectWords(each, words);
}

/** Decides the totals of one request. */
export class Totals {
  readonly #literals: readonly Word[] | undefined;
  #runs = 0;

  /** @param literals of acceptance.ts and its helpers. The test kit has none, and takes those of each rule's own text. */
  constructor(literals: readonly Word[] | undefined) {
    this.#literals = literals;
  }

  /**
   * Throws {@link Undecided} if the rule holds only for some rows of the group, or may.
   * @param known gives all that is known in the view
   */
  holds(rule: Rule, viewOf: (row: Row) => object, known: () => unknown): boolean {
    let words: Word[] | undefined;
    const wordsOf = (): Word[] => {
      if (words) return words;
      const own = this.#literals ?? Array.from(String(rule).matchAll(/(["'`])(.*?)\1|\b\d[\d_.]*/g), literalOf);
      const all = new Set<Word>(["", 0, ...own]);
      collectWords(known(), all);
      // A worker and a tester must meet the same failure first.
      words = [...all].sort();
      return words;
    };
    const run = (chosen: ReadonlyMap<string, number>, varied?: string): Tried => {
      const row = new Row(chosen, wordsOf);
      const found = probe(rule, viewOf(row));
      const path = varied ?? [...row.opened.keys()][0];
      if (row.undecided) throw row.undecided;
      if (path !== undefined && (!found.holds || ++this.#runs > TOTAL_RUNS_MAX)) throw new Undecided(path);
      if (found.error !== undefined) throw found.error;
      return { chosen, opened: row.opened, found };
    };
    const first = run(new Map());
    vary(first, run);
    return first.found.holds;
  }
}

const literalOf = ([whole, , text]: readonly string[]): Word => text ?? Number(whole?.replaceAll("_", ""));

interface Tried {
  readonly chosen: ReadonlyMap<string, number>;
  readonly opened: ReadonlyMap<string, number>;
  readonly found: Probe;
}

/** Tries the other candidates of each path that a run has opened. */
function vary({ chosen, opened, found }: Tried, run: (chosen: Map<string, number>, varied: string) => Tried): void {
  const earlier = new Map(chosen);
  for (const [path, count] of opened) {
    const courses = new Set([courseOf(found)]);
    for (let at = 1; at < count; at++) {
      const tried = run(new Map(earlier).set(path, at), path);
      if (count <= COMBINED_MAX || !courses.has(courseOf(tried.found))) vary(tried, run);
      courses.add(courseOf(tried.found));
    }
    earlier.set(path, 0);
  }
}
