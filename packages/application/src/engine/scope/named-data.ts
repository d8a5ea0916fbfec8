/** The results of an access list as application code sees them: `context.data` in a handler, `view.data` in an acceptance test. */
import type { RequestValues } from "../../model/names/request-facts.ts";
import type { StepResult } from "./scope.ts";

export type NamedData = Pick<RequestValues, "data" | "nameOf">;

/** `read` gives an object's value in the current schema, or null. */
export function namedData(results: ReadonlyMap<string, StepResult>, read: (object: string) => unknown): NamedData {
  const names = new Map<unknown, string>();
  const data: Record<string, unknown> = {};
  for (const [name, result] of results) {
    if (result.kind === "values") {
      data[name] = Object.assign([...result.values], { next: result.next });
      continue;
    }
    const rows: unknown[] = [];
    for (const object of result.objects) {
      const value = read(object);
      if (typeof value === "object") names.set(value, object);
      if (value !== null) rows.push(value);
    }
    if (result.kind === "page")
      data[name] = Object.assign(
        rows,
        { count: result.count, next: result.next },
        result.sums && { sums: { ...result.sums } },
      );
    else data[name] = result.kind === "one" ? (rows[0] ?? null) : rows;
  }
  const nameOf = (value: unknown): string => {
    const name = value === null ? undefined : names.get(value);
    if (name === undefined) throw new TypeError("nameOf() takes an object value from data, not a copy of it");
    return name;
  };
  return { data, nameOf: nameOf as NamedData["nameOf"] };
}

export const NO_DATA: NamedData = namedData(new Map(), () => null);
