/**
 * Finds the parts of a request that name a field of the input where, or in a way that, it is not read. Without them a filter or
 * an option would silently be dropped. Names that have nothing to do with the input, such as `utm_source`, stay ignored,
 * except by a range update, where a misspelt or empty filter would change more rows than were meant. Pure.
 */
import type { FieldProblem } from "@redoubt/protocol";

const looseName = (name: string): string => name.toLowerCase().replace(/[-_]/g, "");

export interface RangeUpdate {
  readonly filters: readonly string[];
  readonly hasOptionalFilter: boolean;
}

export class InputFields {
  readonly #names: ReadonlySet<string>;
  readonly #byLooseName: ReadonlyMap<string, string>;
  readonly #inQuery: ReadonlySet<string>;
  readonly #range: RangeUpdate | undefined;

  constructor(names: readonly string[], inQuery: readonly string[], range?: RangeUpdate) {
    this.#range = range;
    this.#names = new Set(names);
    this.#byLooseName = new Map(names.map((name) => [looseName(name), name]));
    this.#inQuery = new Set(inQuery);
  }

  /** The first of the unread names that refers to a field. No problem repeats a client's string: it may be a secret. */
  problemIn(place: "query string" | "body", unread: Iterable<string>, input: object): FieldProblem | undefined {
    for (const name of unread) {
      const whole = this.#fieldFor(name);
      // A client may repeat a field that it also sent properly.
      if (whole !== undefined && Object.hasOwn(input, whole)) continue;
      // `price[gte]`, `filter.status`, `status!`
      const parts = name.split(/[^\p{L}\d_-]+/u);
      const field = whole ?? parts.map((part) => this.#fieldFor(part)).find((each) => each !== undefined);
      if (field === undefined) continue;
      const expected = this.#inQuery.has(field)
        ? `${field}=value in the query string`
        : "it in the path or the JSON body";
      return {
        field: `/${field}`,
        expected,
        got: name === field ? `it in the ${place}` : `another notation in the ${place}`,
      };
    }
    return undefined;
  }

  /** For a range update: a problem if one of these names is no field of the input. */
  unknownIn(place: "query string" | "body", names: Iterable<string>): FieldProblem | undefined {
    if (!this.#range) return undefined;
    if ([...names].every((name) => name === "" || name.startsWith("_") || this.#names.has(name))) return undefined;
    const known = this.#names.size > 0 ? `only the fields ${[...this.#names].join(", ")}` : "no fields";
    const field = place === "body" ? "" : `(${place})`;
    return { field, expected: `${known} for this change of many objects`, got: "another name" };
  }

  /** A body that is read may have other fields, as `z.object` allows, unless one of them could be a misspelt filter. */
  unknownInBody(body: object): FieldProblem | undefined {
    return this.#range?.hasOptionalFilter ? this.unknownIn("body", Object.keys(body)) : undefined;
  }

  /** For a range update: the first filter among these fields, which a query string names without a value. */
  emptyFilterIn(empty: readonly string[]): FieldProblem | undefined {
    const field = this.#range?.filters.find((name) => empty.includes(name));
    return field === undefined ? undefined : { field: `/${field}`, expected: "a value", got: "an empty filter" };
  }

  #fieldFor(name: string): string | undefined {
    if (this.#names.has(name)) return name;
    // `_id` and `_t` are cache busters.
    return name.startsWith("_") ? undefined : this.#byLooseName.get(looseName(name));
  }
}
