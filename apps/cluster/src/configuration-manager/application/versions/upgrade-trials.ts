/**
 * Schemas do not show whether a balance is in euros or in cents. So two versions' upgrades are tried on samples: an object
 * should mean the same to a version whether or not the other one has stored it in between.
 */
import { fieldNamesOf, jsonEqual, type ObjectContract, sampleObjects } from "@redoubt/application/internal";
import { Upgrader } from "./current-values.ts";

export interface Side {
  /** The folder of the version. */
  readonly bundle: string;
  readonly type: ObjectContract;
}

/** Names such as `account/balance`. */
export interface Trial {
  /** The reader sees other values in these fields of the base schema. */
  readonly changed: readonly string[];
  /** The writer's upgrade changes these again when it meets its own result in the base schema. */
  readonly converted: readonly string[];
  /** The reader's upgrade leaves these out, unknown to its schema, or of another type. */
  readonly misshapen: readonly string[];
}

type Fields = Readonly<Record<string, unknown>>;

/** @param base a schema from which both versions can start */
export async function tryUpgrades(base: ObjectContract, writer: Side, reader: Side): Promise<Trial> {
  const [writing, reading] = [new Upgrader(writer.bundle), new Upgrader(reader.bundle)];
  const storedAs = ({ version: from }: ObjectContract, values: unknown[]) => values.map((value) => ({ from, value }));
  const fields = fieldNamesOf(base.schema);
  try {
    const source = `${await writing.sourceOf(writer.type)}\n${await reading.sourceOf(reader.type)}`;
    const samples = storedAs(base, sampleObjects(base.schema, source));
    const written = await writing.read(writer.type, samples);
    const direct = await reading.read(reader.type, samples);
    const indirect = await reading.read(reader.type, storedAs(writer.type, written));
    const rewritten = written.map((value) => (fields.length > 0 ? only(fields, value) : value));
    const twice = await writing.read(writer.type, storedAs(base, rewritten));
    // An upgrade that throws shows that no such object is stored.
    const usable = [...samples.keys()].filter((at) => written[at] !== undefined && direct[at] !== undefined);
    const differing = (names: readonly string[], one: unknown[], other: unknown[], isSame = jsonEqual): string[] =>
      (names.length > 0 ? names : [""])
        .filter((name) => usable.some((at) => !isSame(fieldOf(one[at], name), fieldOf(other[at], name))))
        .map((name) => (name === "" ? base.type : `${base.type}/${name}`));
    const changed = differing(fields, direct, indirect);
    return {
      changed,
      converted: differing(fields, written, twice).filter((name) => changed.includes(name)),
      misshapen: differing(fixedFields(writer, reader), direct, indirect, (one, other) => typeof one === typeof other),
    };
  } finally {
    writing.close();
    reading.close();
  }
}

const fieldOf = (value: unknown, name: string): unknown => (name === "" ? value : (value as Fields | null)?.[name]);

const only = (names: readonly string[], value: unknown): Fields =>
  Object.fromEntries(names.map((name) => [name, fieldOf(value, name)]));

/** The fields that the reader requires or forbids. */
function fixedFields(writer: Side, { type: { schema } }: Side): string[] {
  const unknown = fieldNamesOf(writer.type.schema).filter((name) => !fieldNamesOf(schema).includes(name));
  return [...((schema.required ?? []) as string[]), ...(schema.additionalProperties === false ? unknown : [])];
}
