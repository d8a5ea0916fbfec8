/** The fields whose values operators see only with a reason: sensitive and confidential ones. */
import type { ContractJson, JsonSchema, ObjectContract } from "../contract/contract-json.ts";
import { alternativesOf, fieldNamesOf } from "../contract/http-contract.ts";

export const MASK = "••••••";

/** Stands for a sensitive value in an export. It is ASCII, so an import recognises it after any change of encoding. */
export const EXPORT_MASK = "redoubt:masked";

export const maskedFieldsOf = ({ confidential, sensitive = [] }: ObjectContract): string[] => [
  ...confidential.map(({ field }) => field),
  ...sensitive,
];

/** The names that any type or operation of these versions masks. Inputs and replies are masked by name, at any depth. */
export const maskedNames = (contracts: readonly ContractJson[]): ReadonlySet<string> =>
  new Set(
    contracts.flatMap(({ objects, operations = {} }) => [
      ...Object.values(objects).flatMap(maskedFieldsOf),
      ...Object.values(operations).flatMap(({ sensitive = [] }) => sensitive),
    ]),
  );

/** @param templates the key or access templates, whose fields become parts of object names */
export function compileSensitive(
  sensitive: readonly string[] | undefined,
  schema: JsonSchema | undefined,
  templates: readonly string[],
  report: (field: string, message: string) => void,
): { readonly sensitive?: readonly string[] } {
  if (!sensitive?.length || !schema) return {};
  const fields = alternativesOf(schema).every(({ type }) => type === "object") ? fieldNamesOf(schema) : [];
  for (const field of sensitive) {
    const naming = templates.find((template) => ["}", ".", "["].some((end) => template.includes(`{${field}${end}`)));
    if (!fields.includes(field)) report("sensitive", `there is no top-level field "${field}"`);
    else if (naming)
      report("sensitive", `"${field}" is part of "${naming}", and the names of objects are never masked`);
  }
  return { sensitive };
}
