/**
 * A contract schema serialised as plain data, construct by construct. The JSON Schema stored beside it cannot express
 * everything, such as regular expression flags, defaults and stripped fields. serialize-schema.ts creates it at
 * bundling, and deserialize-schema.ts turns it back into zod.
 */

/** A value inside a definition. Values that JSON cannot represent are tagged arrays. */
export type SerializedValue =
  | null
  | boolean
  | number
  | string
  /** Another schema or check, by its index in `nodes`. */
  | readonly ["node", number]
  | readonly ["regexp", source: string, flags: string]
  /** `Infinity` and `-Infinity`. */
  | readonly ["number", string]
  /** One of zod's built-in string transforms, by name. */
  | readonly ["change", string]
  | readonly ["list", readonly SerializedValue[]]
  | readonly ["fields", readonly (readonly [name: string, value: SerializedValue])[]];

export interface SchemaNode {
  /** Name of the construct (constructs.ts). */
  readonly construct: string;
  readonly definition: readonly (readonly [name: string, value: SerializedValue])[];
}

export interface SerializedSchema {
  /** The first node is the root. */
  readonly nodes: readonly SchemaNode[];
  /** Parsing can change values: defaults, stripped fields, trimmed strings. */
  readonly alters: boolean;
}

/** The positions in `nodes` of the schemas and checks that a value refers to. */
export function placesIn(value: SerializedValue | undefined): number[] {
  if (value === null || typeof value !== "object") return [];
  if (value[0] === "node") return [value[1]];
  if (value[0] === "list") return value[1].flatMap(placesIn);
  return value[0] === "fields" ? value[1].flatMap(([, field]) => placesIn(field)) : [];
}
