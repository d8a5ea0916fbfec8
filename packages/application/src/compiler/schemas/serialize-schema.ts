/** Serialises a zod schema, or reports by field which construct cannot be enforced and what to write instead. */
import type { z } from "zod";
import type * as core from "zod/v4/core";
import type { SchemaNode, SerializedSchema, SerializedValue } from "../../model/contract/serialized-schema.ts";
import { KEPT, TEXT_CHANGES, type TextChange } from "../../model/schemas/constructs.ts";

/** What is wrong; `path` is a field such as `lines[].amount`, "" for the whole value. */
export interface SchemaProblem {
  readonly path: string;
  readonly message: string;
}

export interface Serialization {
  readonly rules: SerializedSchema;
  readonly problems: readonly SchemaProblem[];
}

type Part = core.$ZodType | core.$ZodCheck;
type Definition = Readonly<Record<string, unknown>>;

/** Definition fields that are not serialised: the server supplies error messages, and zod decides when a check runs. */
const LEFT_OUT: ReadonlySet<string> = new Set(["error", "when", "_cachedInner"]);
const ALTERING: ReadonlySet<string> = new Set(["ZodDefault", "ZodPrefault", "ZodURL", "ZodCheckOverwrite"]);

export function serializeSchema(schema: z.ZodType): Serialization {
  const writer = new Writer();
  writer.part(schema, "");
  return { rules: { nodes: writer.nodes, alters: writer.alters }, problems: writer.problems };
}

class Writer {
  readonly nodes: SchemaNode[] = [];
  readonly problems: SchemaProblem[] = [];
  alters = false;
  readonly #places = new Map<Part, number>();

  /** The index of the part's node. A part that was seen before, possibly recursively, already has one. */
  part(part: Part, path: string): number {
    const known = this.#places.get(part);
    if (known !== undefined) return known;
    const place = this.nodes.length;
    this.#places.set(part, place);
    const construct = nameOf(part);
    // Reserve the index before writing the children, which may refer to it.
    this.nodes.push({ construct, definition: [] });
    if (Object.hasOwn(KEPT, construct))
      this.nodes[place] = { construct, definition: this.#definition(construct, part, path) };
    else this.#refuse(construct, path);
    return place;
  }

  #refuse(construct: string, path: string): void {
    const [name, why, instead] = REFUSED[construct] ?? [construct, "is not supported", "use another zod schema"];
    this.#report(path, `${name} ${why}; ${instead}`);
  }

  #report(path: string, message: string): void {
    if (!this.problems.some((each) => each.path === path && each.message === message))
      this.problems.push({ path, message });
  }

  #definition(construct: string, part: Part, path: string): SchemaNode["definition"] {
    const definition = definitionOf(part);
    if (ALTERING.has(construct) || definition.coerce === true) this.alters = true;
    if (construct === "ZodObject") this.#object(definition, path);
    if (construct === "ZodDefault" || construct === "ZodPrefault") this.#default(definition, path);
    if (definition.when !== undefined && !isZodsCondition(part, definition))
      this.#report(path, "the when option of a check is a function, which servers cannot run; remove it");
    const written: (readonly [string, SerializedValue])[] = [];
    // Some are getters that cannot be enumerated.
    for (const name of Object.getOwnPropertyNames(definition)) {
      const value = definition[name];
      if (LEFT_OUT.has(name) || value === undefined) continue;
      if (name === "getter") written.push([name, ["node", this.part((value as () => Part)(), path)]]);
      else if (name !== "fn" || !(definition.pattern instanceof RegExp))
        written.push([name, this.#value(value, name, path)]);
    }
    return written;
  }

  #object(definition: Definition, path: string): void {
    // Without a catchall, zod strips unknown fields.
    if (definition.catchall === undefined) this.alters = true;
    for (const [name, field] of Object.entries(definition.shape as Readonly<Record<string, core.$ZodType>>)) {
      const isInherited = name in Object.prototype;
      if (name === "__proto__" || (isInherited && field._zod.optin !== undefined))
        this.#report(below(path, name), "every JavaScript object has a property of this name; choose another one");
    }
  }

  /** A default that is computed on each use would become a constant when serialised. */
  #default(definition: Definition, path: string): void {
    const first = JSON.stringify(definition.defaultValue);
    const later = Date.now() + CLOCK_STEP_MS;
    while (Date.now() < later);
    if (first === undefined || first !== JSON.stringify(definition.defaultValue))
      this.#report(path, "default() must always return the same JSON value; set other values in the handler");
  }

  #value(value: unknown, name: string, path: string): SerializedValue {
    if (value === null || typeof value === "boolean" || typeof value === "string") return value;
    if (typeof value === "number") return Number.isFinite(value) ? value : ["number", String(value)];
    if (value instanceof RegExp) return ["regexp", value.source, value.flags];
    if (typeof value === "function") return this.#function(value as TextChange, path);
    if (isPart(value)) return ["node", this.part(value, EACH.has(name) ? `${path}[]` : path)];
    if (Array.isArray(value)) {
      const items = name === "checks" ? value.filter((check) => !isAnnotation(check)) : value;
      return ["list", items.map((item, index) => this.#value(item, "", name === "items" ? `${path}[${index}]` : path))];
    }
    if (typeof value === "object") {
      const fields = Object.entries(value).map(([key, item]): readonly [string, SerializedValue] => [
        key,
        this.#value(item, "", name === "shape" ? below(path, key) : path),
      ]);
      return ["fields", fields];
    }
    this.#report(path, `${typeof value} is not a JSON value; use strings, numbers, true, false or null`);
    return null;
  }

  #function(given: TextChange, path: string): SerializedValue {
    for (const [name, change] of TEXT_CHANGES) if (isSameChange(given, change)) return ["change", name];
    const instead = "write a regular expression, or change the value in the handler";
    this.#report(path, `overwrite() or stringFormat() with a function, which servers cannot run; ${instead}`);
    return null;
  }
}

/** Constructs whose inner schema applies to each item. */
const EACH: ReadonlySet<string> = new Set(["element", "valueType", "rest"]);
const CLOCK_STEP_MS = 2;
const below = (path: string, name: string): string => (path === "" ? name : `${path}.${name}`);

const isPart = (value: unknown): value is Part => typeof value === "object" && value !== null && "_zod" in value;

const definitionOf = (part: Part): Definition => part._zod.def as unknown as Definition;

const nameOf = (part: Part): string =>
  ((part._zod as { constr?: { name?: string } }).constr?.name ?? "ZodCheck").replace(/^\$/, "");

/** `z.describe()` and `z.meta()` appear among the checks but are only annotations. */
const isAnnotation = (check: unknown): boolean =>
  isPart(check) && ["describe", "meta"].includes(String((check._zod.def as { check?: unknown }).check));

/** Each built-in transform, and each of the four Unicode normal forms, gives a different result for this string. */
const PROBE = " \u1E9B\u0323 A_b--C! ";
/** Matches the source of zod's built-in transforms, in any bundled copy of zod. */
const OWN_CALL =
  /^\(?([\w$]+)\)?=>(\1\.(trim|toLowerCase|toUpperCase|normalize)\([\w$]*\)|([\w$]+\.)?slugify\d*\(\1\));?$/;

/** A bundler changes the layout of a function, and appends numbers to its name and its parameter. */
const sourceOf = (change: TextChange): string => String(change).replace(/\s|(?<=\b(?:slugify|input))\d+/g, "");

function isSameChange(given: TextChange, known: TextChange): boolean {
  const text = sourceOf(given);
  const isZods = text === sourceOf(known) || OWN_CALL.test(text);
  return isZods && given(PROBE as never) === known(PROBE as never);
}

/**
 * zod adds its own condition to some checks, such as checking a length only if there is one. Recognises it by comparing
 * with a fresh check of the same class, from the application's copy of zod.
 */
function isZodsCondition(part: Part, definition: Definition): boolean {
  const Same = (part._zod as unknown as { constr: new (definition: Definition) => Part }).constr;
  const { when } = definitionOf(new Same({ ...definition, when: undefined }));
  return String(when) === String(definition.when);
}

const FUNCTION = "is a function, which servers cannot run";
const RULE =
  'write the rule in acceptance.ts, as must("name", …) or, for an input, as a refusal with the predicate that proves it';
const CHANGE = "change the value in the handler, and let the schema describe what is sent";
const NO_JSON = "is not a JSON value";

/** Why a construct is refused, and what to write instead. */
export const REFUSED: Readonly<Record<string, readonly [name: string, why: string, instead: string]>> = {
  ZodCustom: ["refine() or custom()", FUNCTION, RULE],
  ZodInstanceOf: ["instanceof()", NO_JSON, "write a strictObject() of its fields"],
  ZodCheck: ["superRefine() or check()", FUNCTION, RULE],
  ZodCheckProperty: ["property()", "checks a property that JSON values do not have", "write length(), min() or max()"],
  ZodCheckProperties: ["properties()", "checks a property that JSON values do not have", "write a strictObject()"],
  ZodTransform: ["transform() or preprocess()", FUNCTION, CHANGE],
  ZodPipe: [
    "transform() or pipe()",
    "changes the value that was sent",
    `${CHANGE}; merge the rules of both schemas into one`,
  ],
  ZodPreprocess: ["preprocess()", FUNCTION, CHANGE],
  ZodCodec: ["codec() or stringbool()", FUNCTION, `${CHANGE}, such as z.enum(["yes", "no"])`],
  ZodCatch: ["catch()", "would hide invalid values", "write default() for a field that may be left out"],
  ZodSuccess: ["success()", "changes the value that was sent", "write z.boolean()"],
  ZodBigInt: ["bigint()", NO_JSON, "write z.int(), or digits in a string: z.string().regex(/^-?\\d+$/)"],
  ZodBigIntFormat: [
    "int64() or uint64()",
    NO_JSON,
    "write z.int(), or digits in a string: z.string().regex(/^-?\\d+$/)",
  ],
  ZodDate: ["date()", NO_JSON, "write z.iso.datetime(), or milliseconds as z.int()"],
  ZodMap: ["map()", NO_JSON, "write z.record()"],
  ZodSet: ["set()", NO_JSON, "write z.array()"],
  ZodSymbol: ["symbol()", NO_JSON, "write z.literal() or z.enum()"],
  ZodUndefined: ["undefined()", NO_JSON, "write optional() for a field that may be left out, or z.null()"],
  ZodVoid: ["void()", NO_JSON, "write z.null()"],
  ZodNaN: ["nan()", NO_JSON, "write z.null()"],
  ZodFile: ["file()", NO_JSON, "write z.base64()"],
  ZodFunction: ["function()", NO_JSON, "write the values that are sent"],
  ZodPromise: ["promise()", NO_JSON, "write the schema of the value itself"],
  ZodCheckMinSize: ["a size", "is for sets, maps and files", "write z.array() with min()"],
  ZodCheckMaxSize: ["a size", "is for sets, maps and files", "write z.array() with max()"],
  ZodCheckSizeEquals: ["a size", "is for sets, maps and files", "write z.array() with length()"],
  ZodCheckMimeType: ["mime()", "is for files", "write z.base64()"],
  ZodCheckBigIntFormat: ["int64() or uint64()", NO_JSON, "write z.int()"],
};
