/** The field names that the learner needs from a contract, to tell ordinary fields from unusual ones. */
import type { ContractJson } from "@redoubt/application/internal";
import type { RegulatedOperation } from "@redoubt/protocol";
import type { StoredField } from "@redoubt/shared";

/** The entries under every `properties` of a JSON Schema. */
function propertiesOf(schema: unknown): [string, unknown][] {
  if (typeof schema !== "object" || schema === null) return [];
  return Object.entries(schema).flatMap(([keyword, inner]) => [
    ...(keyword === "properties" ? Object.entries(inner ?? {}) : []),
    ...propertiesOf(inner),
  ]);
}

function storedFieldOf([name, schema]: [string, unknown]): StoredField[] {
  const type = (schema as { type?: unknown } | null)?.type;
  if (type === "string" || type === "boolean") return [{ name, type }];
  return type === "number" || type === "integer" ? [{ name, type: "number" }] : [];
}

export function fieldsOf(
  { objects }: ContractJson,
  { input, access }: ContractJson["operations"][string],
): Pick<RegulatedOperation, "fields" | "storedFields"> {
  const written = new Set(access.filter(({ mode }) => mode !== "read").map(({ object }) => object.split("/")[0]));
  const schemas = Object.entries(objects).flatMap(([type, { schema }]) => (written.has(type) ? [schema] : []));
  return {
    fields: [...new Set(propertiesOf(input).map(([name]) => name))],
    storedFields: schemas.flatMap(propertiesOf).flatMap(storedFieldOf),
  };
}
