/**
 * Rebuilds a zod schema from its serialized form and validates values with it. The regulator, replicas, acceptance
 * tests and test kit all use this code. An error names the field, what was expected and the kind of value received, but
 * never a string's content, which may be a secret sent to the wrong place.
 */
import * as core from "zod/v4/core";
import type { SchemaNode, SerializedSchema, SerializedValue } from "../contract/serialized-schema.ts";
import type { FieldProblem } from "../names/template.ts";
import { KEPT, TEXT_CHANGES } from "./constructs.ts";
import { expectedOf, problemsOf } from "./expected.ts";

export type ReadValue =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly problems: readonly FieldProblem[] };

export interface ValueReader {
  /** The parsed value, or its problems. */
  read(value: unknown): ReadValue;
  /** Parsing can change values; otherwise `read` returns its argument. */
  readonly alters: boolean;
}

export function deserializeSchema({ nodes, alters }: SerializedSchema): ValueReader {
  const schema = new Opener(nodes).schema(0);
  // It leaves invalid values, and schemas that it cannot compile, to the interpreter.
  const compiled = core.compile(schema);
  return {
    alters,
    read(value) {
      // Try without the custom error map first: it makes zod several times slower even for valid values.
      const plain = core.safeParse(compiled, value);
      const result = plain.success ? plain : core.safeParse(schema, value, { error: expectedOf });
      if (result.success) return { ok: true, value: alters ? result.data : value };
      return { ok: false, problems: problemsOf(result.error.issues, value) };
    },
  };
}

class Opener {
  readonly #nodes: readonly SchemaNode[];
  readonly #made = new Map<number, core.$ZodType>();
  readonly #begun = new Set<number>();

  constructor(nodes: readonly SchemaNode[]) {
    this.#nodes = nodes;
  }

  schema(place: number): core.$ZodType {
    const made = this.#made.get(place);
    if (made) return made;
    // A recursive reference is resolved lazily.
    if (this.#begun.has(place))
      return new core.$ZodLazy({ type: "lazy", getter: () => this.#made.get(place) as core.$ZodType });
    this.#begun.add(place);
    const node = this.#nodes[place];
    const Construct = node && Object.hasOwn(KEPT, node.construct) ? KEPT[node.construct] : undefined;
    if (!node || !Construct) throw new Error(`the contract has rules of an unknown kind: ${node?.construct}`);
    const definition: Record<string, unknown> = {};
    for (const [name, value] of node.definition) this.#define(definition, name, value);
    const { pattern } = definition;
    if (node.construct === "ZodCustomStringFormat" && pattern instanceof RegExp)
      definition.fn = (text: string) => new RegExp(pattern).test(text);
    const schema = new Construct(definition as never) as core.$ZodType;
    this.#made.set(place, schema);
    return schema;
  }

  #define(definition: Record<string, unknown>, name: string, written: SerializedValue): void {
    if (name === "getter") {
      const inner = this.#value(written);
      definition.getter = () => inner;
    } else if (name === "defaultValue") {
      // Each value gets a copy of its own.
      const get = () => this.#value(written);
      Object.defineProperty(definition, name, { get, enumerable: true });
    } else definition[name] = this.#value(written);
  }

  #value(written: SerializedValue): unknown {
    if (written === null || typeof written !== "object") return written;
    switch (written[0]) {
      case "node":
        return this.schema(written[1]);
      case "regexp":
        return new RegExp(written[1], written[2]);
      case "number":
        return Number(written[1]);
      case "change":
        return TEXT_CHANGES.get(written[1]);
      case "list":
        return written[1].map((item) => this.#value(item));
      case "fields":
        return Object.fromEntries(written[1].map(([name, value]) => [name, this.#value(value)]));
    }
  }
}
