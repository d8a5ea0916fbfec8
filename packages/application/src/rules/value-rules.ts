/**
 * A contract schema serialised as plain data, construct by construct. The JSON Schema stored beside it cannot express
 * everything, such as regular expression flags, defaults and stripped fields. write-rules.ts creates the rules at
 * bundling, and open-rules.ts turns them back into zod.
 */

/** A value inside a definition; what JSON has no word for is a list that begins with a name. */
export type Written =
  | null
  | boolean
  | number
  | string
  /** Another schema or check: its place in `nodes`. */
  | readonly ["node", number]
  | readonly ["regexp", source: string, flags: string]
  /** `Infinity` and `-Infinity`. */
  | readonly ["number", string]
  /** A change of a text that zod has by name. */
  | readonly ["change", string]
  | readonly ["list", readonly Written[]]
  | readonly ["fields", readonly (readonly [name: string, value: Written])[]];

export interface RuleNode {
  /** Name of the construct (constructs.ts). */
  readonly construct: string;
  readonly definition: readonly (readonly [name: string, value: Written])[];
}

export interface ValueRules {
  /** The first is the whole value's. */
  readonly nodes: readonly RuleNode[];
  /** Some values mean another one: defaults, fields that are dropped, trimmed texts. */
  readonly alters: boolean;
}
