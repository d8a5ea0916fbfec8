/**
 * Embeds a contract's schemas in an OpenAPI document. References there are relative to the document root, so referenced
 * schemas become components: recursive schemas, and those that the developer gave an id.
 */
import type { JsonSchema } from "@redoubt/application/internal";
import { definitionName, mapSchemas } from "@redoubt/application/internal";

const COMPONENTS = "#/components/schemas/";
const COMPONENT_NAME = /^[A-Za-z0-9._-]+$/;

export class ComponentSchemas {
  readonly #components: Map<string, JsonSchema>;

  /** Starts with the given components. */
  constructor(given: Readonly<Record<string, JsonSchema>>) {
    this.#components = new Map(Object.entries(given));
  }

  get all(): Readonly<Record<string, JsonSchema>> {
    return Object.fromEntries(this.#components);
  }

  /** The component that a placed schema refers to, or the schema itself. */
  resolve(placed: JsonSchema): JsonSchema {
    const { $ref } = placed;
    const component = typeof $ref === "string" ? this.#components.get($ref.slice(COMPONENTS.length)) : undefined;
    return component ? this.resolve(component) : placed;
  }

  /** Returns the schema to embed in the document; `name` is used if an unnamed schema must become a component. */
  place(schema: JsonSchema, name: string): JsonSchema {
    const { $schema: _, $defs, ...root } = schema;
    const definitions = Object.entries(($defs ?? {}) as Readonly<Record<string, JsonSchema>>);
    const prefix = this.#free(name);
    const own = new Map(definitions.map(([definition]) => [definition, `${prefix}.${plain(definition)}`]));
    const withIds = new Map(
      definitions.map(([definition, { id }]) => [definition, nameOfId(id) ?? own.get(definition)]),
    );
    return this.#placed(root, definitions, prefix, withIds) ?? this.#placed(root, definitions, prefix, own) ?? {};
  }

  /** Undefined if another schema already has one of the names. */
  #placed(
    root: JsonSchema,
    definitions: readonly (readonly [string, JsonSchema])[],
    prefix: string,
    names: ReadonlyMap<string, string | undefined>,
  ): JsonSchema | undefined {
    let isInsideItself = false;
    const placed = (inner: JsonSchema): JsonSchema => {
      if (inner.$ref === "#") {
        isInsideItself = true;
        return { ...inner, $ref: COMPONENTS + prefix };
      }
      const name = names.get(definitionName(inner) ?? "");
      return name === undefined ? this.#named(mapSchemas(inner, placed)) : { ...inner, $ref: COMPONENTS + name };
    };
    for (const [definition, inner] of definitions)
      if (!this.#add(names.get(definition) ?? prefix, withoutId(mapSchemas(inner, placed)))) return undefined;
    const result = placed(root);
    if (!isInsideItself) return result;
    return this.#add(prefix, result) ? { $ref: COMPONENTS + prefix } : undefined;
  }

  #add(name: string, schema: JsonSchema): boolean {
    const other = this.#components.get(name);
    if (!other) this.#components.set(name, schema);
    return !other || JSON.stringify(other) === JSON.stringify(schema);
  }

  /** Two schemas may share an id only if they are equal; otherwise the schema stays inline. */
  #named(schema: JsonSchema): JsonSchema {
    const name = nameOfId(schema.id);
    const rest = withoutId(schema);
    return name !== undefined && this.#add(name, rest) ? { $ref: COMPONENTS + name } : rest;
  }

  #free(name: string): string {
    let free = name;
    for (let count = 2; this.#components.has(free); count++) free = `${name}-${count}`;
    return free;
  }
}

const nameOfId = (id: unknown): string | undefined =>
  typeof id === "string" && COMPONENT_NAME.test(id) ? id : undefined;

const withoutId = ({ id: _, ...rest }: JsonSchema): JsonSchema => rest;

const plain = (name: string): string => name.replace(/[^A-Za-z0-9._-]/g, "-").replace(/^_+/, "");
