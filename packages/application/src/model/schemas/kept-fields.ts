/** Which parts of a value a schema looks at, so that a parser can skip the others. In a union, every alternative counts. */
import { placesIn, type SerializedSchema, type SerializedValue } from "../contract/serialized-schema.ts";
import { deserializeSchema } from "./deserialize-schema.ts";

export interface KeptFields {
  /** Undefined if the schema drops this field of an object unread. */
  field(name: string): KeptFields | undefined;
  /** For the items of an array. */
  items(): KeptFields;
}

const EVERYTHING: KeptFields = { field: () => EVERYTHING, items: () => EVERYTHING };
/** The parts of a definition that apply to the same value as the definition itself. */
const SAME_VALUE = ["innerType", "getter", "options", "left", "right"];

const fieldsIn = (shape: SerializedValue | undefined) =>
  typeof shape === "object" && shape?.[0] === "fields" ? shape[1] : [];

export function keptFieldsOf({ nodes }: SerializedSchema): KeptFields {
  const made = new Map<string, KeptFields>();
  const keptBy = (places: readonly number[]): KeptFields => {
    const key = places.join();
    const kept = made.get(key) ?? make(new Set(places));
    made.set(key, kept);
    return kept;
  };
  const make = (places: Set<number>): KeptFields => {
    const named = new Map<string, number[]>();
    const [others, items]: [number[], number[]] = [[], []];
    // The set grows while it is walked.
    for (const place of places) {
      const definition = new Map(nodes[place]?.definition);
      const under = (...names: string[]) => names.flatMap((name) => placesIn(definition.get(name)));
      const type = definition.get("type");
      if (type === "any" || type === "unknown" || definition.get("mode") === "loose") return EVERYTHING;
      for (const inner of under(...SAME_VALUE)) places.add(inner);
      for (const [name, field] of fieldsIn(definition.get("shape")))
        named.set(name, [...(named.get(name) ?? []), ...placesIn(field)]);
      others.push(...under("catchall", "valueType"));
      items.push(...under("element", "items", "rest"));
    }
    return {
      field: (name) =>
        named.has(name) || others.length > 0 ? keptBy([...(named.get(name) ?? []), ...others]) : undefined,
      items: () => keptBy(items),
    };
  };
  return keptBy([0]);
}

/** Returns a test of whether a part of this value is left after parsing it. Of an invalid value, nothing counts as dropped. */
export function isKeptAt(rules: SerializedSchema, value: unknown): (path: readonly (string | number)[]) => boolean {
  const read = deserializeSchema(rules).read(value);
  return (path) => !read.ok || path.reduce<unknown>((outer, key) => Object(outer)[key], read.value) !== undefined;
}
