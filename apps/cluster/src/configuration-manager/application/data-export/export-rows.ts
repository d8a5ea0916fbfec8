/** The rows of an export: an object's name, the parts of its key, and its fields without secrets. Pure. */
import {
  alternativesOf,
  EXPORT_MASK,
  fieldNamesOf,
  fieldSchemas,
  maskerOf,
  type ObjectContract,
  typesOf,
} from "@redoubt/application/internal";
import type { DecimalMark } from "@redoubt/shared";
import { csvLines, EXPLICIT_NULL, spreadsheetLines } from "../../../adapters/csv-writer.ts";
import { tryOr } from "../../../adapters/try-or.ts";
import { AdministrationError } from "../../api/actor.ts";

export type ExportFormat = "jsonl" | "csv";
type Row = Readonly<Record<string, unknown>>;

const OBJECT_COLUMN = "$object";
/** Holds a value that is not an object with named fields. */
const VALUE_COLUMN = "$value";
/** A password's verifier, which a handler may have copied from its input into an object. */
const VERIFIER = /scrypt\$\d+(?:p\d)?\$[0-9a-f]{8}\$[\w-]{22}\$[\w-]{43}(?:\$[\w-]{16})?/g;
const LONE_SURROGATE = /\p{Surrogate}/u;

export const withoutVerifiers = (json: string): string =>
  json.includes("scrypt$") ? json.replace(VERIFIER, "(omitted)") : json;

/** An absent top-level field is masked too, because its absence says something. */
export function withMasks(value: unknown, fields: readonly string[], { schema }: ObjectContract): unknown {
  if (fields.length === 0) return value;
  if (typeof value !== "object" || value === null || Array.isArray(value)) return EXPORT_MASK;
  const masked = fields.filter((name) => Object.hasOwn(value, name) || fieldNamesOf(schema).includes(name));
  const paths = fields.filter((field) => /[.[]/.test(field));
  return {
    ...(maskerOf(paths, () => EXPORT_MASK)(value) as Row),
    ...Object.fromEntries(masked.map((name) => [name, EXPORT_MASK])),
  };
}

/** A long key is stored as a hash, which cannot be decoded. */
const decodedPart = (part: string): string | null =>
  part.includes("%") ? tryOr(() => decodeURIComponent(part), null) : part;

export class ExportRows {
  readonly #type: ObjectContract;
  readonly #omitted: readonly string[];
  readonly #hasFields: boolean;
  readonly #keyParts: readonly string[];
  readonly #columns: readonly string[];
  /** Columns in which an empty cell would not tell null from absent. */
  readonly #nullish: ReadonlySet<string>;
  readonly #spreadsheet: DecimalMark | undefined;

  constructor(type: ObjectContract, omitted: readonly string[], spreadsheet?: DecimalMark) {
    this.#spreadsheet = spreadsheet;
    this.#type = type;
    this.#omitted = omitted;
    const { schema } = type;
    const fields = fieldNamesOf(schema);
    this.#hasFields = fields.length > 0 && alternativesOf(schema).every((each) => each.type === "object");
    this.#keyParts = type.key.split("/").map((part) => part.slice(1, -1));
    const names = [OBJECT_COLUMN, ...this.#keyParts, ...(this.#hasFields ? fields : [VALUE_COLUMN])];
    this.#columns = [...new Set(names)].filter((name) => !omitted.includes(name));
    const required: unknown[] = Array.isArray(schema.required) ? schema.required : [];
    const nullish = [...fieldSchemas(schema)].filter(
      ([name, each]) => !required.includes(name) && typesOf(each).has("null"),
    );
    this.#nullish = new Set(nullish.map(([name]) => name));
  }

  header(format: ExportFormat): string {
    return format === "csv" ? this.#lines([this.#columns], true) : "";
  }

  text(format: ExportFormat, values: ReadonlyMap<string, unknown>): string {
    const rows = [...values].map(([object, value]) => this.#rowOf(object, value));
    if (format === "csv") return this.#lines(rows.map((row) => this.#cellsOf(row)));
    return rows.map((row) => `${JSON.stringify(row)}\n`).join("");
  }

  #lines(rows: readonly (readonly unknown[])[], isHeader = false): string {
    return this.#spreadsheet ? spreadsheetLines(rows, this.#spreadsheet, isHeader) : csvLines(rows);
  }

  #rowOf(object: string, value: unknown): Row {
    const keyText = object.slice(this.#type.type.length + 1);
    const parts = this.#keyParts.length === 1 ? [keyText] : keyText.split("/");
    const key: Record<string, unknown> = { $object: object };
    for (const [at, column] of this.#keyParts.entries()) key[column] = decodedPart(parts[at] ?? "");
    const fields = this.#hasFields ? (value as Row) : { [VALUE_COLUMN]: value };
    // An assignment is faster than a spread, but would lose this one field.
    const row: Record<string, unknown> = Object.hasOwn(fields, "__proto__")
      ? { ...key, ...fields }
      : Object.assign(key, fields);
    for (const name of this.#omitted) delete row[name];
    return row;
  }

  #cellsOf(row: Row): unknown[] {
    for (const [name, value] of Object.entries(row))
      if (!this.#columns.includes(name) || (typeof value === "string" && LONE_SURROGATE.test(value)))
        throw new AdministrationError(
          "refused",
          `The field "${name}" of ${row[OBJECT_COLUMN]} is not in its schema or is not valid Unicode, so CSV cannot hold it; export JSON Lines.`,
        );
    return this.#columns.map((name) => (row[name] === null && this.#nullish.has(name) ? EXPLICIT_NULL : row[name]));
  }
}
