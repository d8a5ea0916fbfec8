/** The operation that an import calls: which fields a row has, and how rows become inputs. Pure. */
import {
  type ContractJson,
  fieldSchemas,
  inputProblems,
  isReserved,
  type JsonSchema,
  operationOf,
  publicUrlFields,
} from "@redoubt/application/internal";
import { CommandFailure } from "../../../failure.ts";
import { cellReader, type Field } from "./cells.ts";
import { RowProblem } from "./notation.ts";

export type Values = Record<string, unknown>;

/** `shared` has the fields of the input that all rows of a batch have in common. */
export interface Row {
  readonly shared: Values;
  readonly own: Values;
}

function fieldsOf(schema: JsonSchema, isInRow: boolean): Field[] {
  const required: unknown[] = Array.isArray(schema.required) ? schema.required : [];
  return [...fieldSchemas(schema)].map(([name, each]) => ({
    name,
    schema: each,
    isRequired: required.includes(name),
    isInRow,
  }));
}

export class Target {
  readonly operation: string;
  /** Those that the file may give. */
  readonly fields: readonly Field[];
  readonly rowsMax: number;
  readonly #contract: ContractJson;
  /** The input's array of rows; undefined if each row is a request. */
  readonly #batch: string | undefined;
  readonly #fixed: Values = {};

  /** `rows` names the array of rows, or is "none". `fixed` has entries of the form field=value. */
  constructor(contract: ContractJson, name: string, rows: string | undefined, fixed: readonly string[]) {
    const operation = isReserved(name) ? undefined : operationOf(contract, name);
    if (!operation || operation.readOnly) {
      const names = Object.values(contract.operations).filter((each) => !each.readOnly && !isReserved(each.name));
      throw new CommandFailure(`--operation: one of ${names.map((each) => each.name).join(", ")} expected`, 2);
    }
    const filled = publicUrlFields(operation.input);
    const outer = fieldsOf(operation.input, false).filter((field) => !filled.includes(field.name));
    const arrays = outer.filter(({ schema }) => fieldSchemas((schema.items ?? {}) as JsonSchema).size > 0);
    const batch = arrays.find((field) => field.name === rows || (rows === undefined && arrays.length === 1));
    if (!batch && rows !== "none" && (rows !== undefined || arrays.length > 0))
      throw new CommandFailure(
        `--rows: one of ${[...arrays.map((field) => field.name), "none"].join(", ")} expected`,
        2,
      );
    const own = batch ? fieldsOf(batch.schema.items as JsonSchema, true) : [];
    this.operation = name;
    this.#contract = contract;
    this.#batch = batch?.name;
    this.rowsMax = batch ? Number(batch.schema.maxItems ?? Number.POSITIVE_INFINITY) : 1;
    const others = outer.filter((field) => field !== batch);
    for (const entry of fixed) this.#fix(others, entry);
    this.fields = [...own, ...others.filter((field) => !Object.hasOwn(this.#fixed, field.name))];
  }

  #fix(fields: readonly Field[], entry: string): void {
    const field = fields.find(({ name }) => entry.startsWith(`${name}=`));
    if (!field)
      throw new CommandFailure(
        `--set: field=value expected, with one of: ${fields.map(({ name }) => name).join(", ")}`,
        2,
      );
    try {
      const text = entry.slice(field.name.length + 1).normalize();
      const read = cellReader(field, { text: "exact", isPointUsual: true });
      this.#fixed[field.name] = read({ text, isQuoted: text !== "" });
    } catch (error) {
      throw error instanceof RowProblem
        ? new CommandFailure(`--set ${field.name}: the value ${error.message}`, 2)
        : error;
    }
  }

  /** The parts of an object's key with their names; none if the contract lacks its type. */
  keyOf(object: string): [name: string, part: string][] {
    const [type = "", ...parts] = object.split("/");
    const { objects } = this.#contract;
    const key = Object.hasOwn(objects, type) ? objects[type]?.key : undefined;
    return key?.split("/").map((name, at) => [name.slice(1, -1), parts[at] ?? ""]) ?? [];
  }

  /** Throws a RowProblem unless the regulator would admit the row. */
  rowOf(values: Values): Row {
    const pick = (isInRow: boolean): Values =>
      Object.fromEntries(
        this.fields
          .filter((field) => field.isInRow === isInRow && values[field.name] !== undefined)
          .map(({ name }) => [name, values[name]]),
      );
    const row = { shared: { ...pick(false), ...this.#fixed }, own: pick(true) };
    const problems = this.problemsOf([row]);
    if (problems.length > 0) throw new RowProblem(problems.join("; "));
    return row;
  }

  inputOf(rows: readonly Row[]): Values {
    return { ...rows[0]?.shared, ...(this.#batch !== undefined && { [this.#batch]: rows.map(({ own }) => own) }) };
  }

  problemsOf(rows: readonly Row[]): string[] {
    return inputProblems(this.#contract, this.operation, this.inputOf(rows)).map(
      ({ field, expected, got }) =>
        `${field.replace(`/${this.#batch}/0/`, "/").slice(1) || "row"}: expected ${expected}, got ${got}`,
    );
  }
}
