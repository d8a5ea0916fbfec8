/** The fields whose values operators see only with a reason: sensitive and confidential ones. */
import {
  type ContractJson,
  type JsonSchema,
  type ObjectContract,
  operationOf,
} from "../../model/contract/contract-json.ts";
import { fieldNamesOf } from "../../model/contract/json-schema.ts";
import { isReserved } from "../../model/names/names.ts";

export const MASK = "••••••";

/** Stands for a sensitive value in an export. It is ASCII, so an import recognises it after any change of encoding. */
export const EXPORT_MASK = "redoubt:masked";

/** In a path, it stands for every key of a record. */
export const ANY_KEY = "*";

/** Arrays are no step: `contacts[].phone` and `contacts.phone` are the same path. */
export const stepsOf = (path: string): string[] => path.replaceAll("[]", "").split(".");

export const beginsWith = (path: readonly string[], steps: readonly string[]): boolean =>
  steps.length <= path.length && steps.every((step, at) => step === ANY_KEY || step === path[at]);

export const maskedFieldsOf = ({ confidential, sensitive = [] }: ObjectContract): string[] => [
  ...confidential.map(({ field }) => field),
  ...sensitive,
];

/** With the last name of each path. The name of a top-level field may contain dots too. */
export const namesOf = (fields: readonly string[]): Set<string> =>
  new Set(fields.flatMap((field) => [field, stepsOf(field).findLast((step) => step !== ANY_KEY) ?? field]));

/** The names that any type or operation of these versions masks. Inputs and replies are masked by name, at any depth. */
export const maskedNames = (contracts: readonly ContractJson[]): ReadonlySet<string> =>
  namesOf(
    contracts.flatMap(({ objects, operations = {} }) => [
      ...Object.values(objects).flatMap(maskedFieldsOf),
      ...Object.values(operations).flatMap(({ sensitive = [] }) => sensitive),
    ]),
  );

export const hasSensitiveFields = ({ objects, operations = {} }: ContractJson): boolean =>
  [...Object.values(objects), ...Object.values(operations)].some(({ sensitive }) => sensitive);

/** The input of Redoubt's own operations, and of those that effects run, holds copies of values under other names. */
export function maskedInputNames(contracts: readonly ContractJson[], operation: string): ReadonlySet<string> {
  const names = maskedNames(contracts);
  if (!contracts.some(hasSensitiveFields)) return names;
  const copies = contracts.flatMap((contract) => {
    const isRunByEffect = Object.values(contract.effects ?? {}).some((effect) => effect.operation === operation);
    const input = (isRunByEffect || isReserved(operation)) && operationOf(contract, operation)?.input;
    return input ? fieldNamesOf(input) : [];
  });
  return new Set([...names, ...copies]);
}

/** The names of all properties that the schemas in this value declare. */
export function namesIn(schema: unknown): string[] {
  if (typeof schema !== "object" || schema === null) return [];
  return [...Object.keys((schema as JsonSchema).properties ?? {}), ...Object.values(schema).flatMap(namesIn)];
}

/** Its reply may then repeat such a value under another name. */
export function hasSensitiveInput(contracts: readonly ContractJson[], operation: string): boolean {
  if (!contracts.some(hasSensitiveFields)) return false;
  const names = maskedInputNames(contracts, operation);
  return contracts.some((each) => namesIn(operationOf(each, operation)?.input).some((name) => names.has(name)));
}

/**
 * Copies an object's value with its masked fields replaced: a single name at any depth, and a path where it leads.
 * @param replace returns undefined to leave the field out
 */
export function maskerOf(fields: readonly string[], replace: (field: string) => unknown): (value: unknown) => unknown {
  const paths = fields.map((field) => ({ field, steps: stepsOf(field) }));
  const visit = (value: unknown, parents: readonly string[]): unknown => {
    if (Array.isArray(value)) return value.map((item) => visit(item, parents));
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value).map(([name, inner]) => {
      const path = [...parents, name];
      const masked = paths.find(({ field, steps }) => field === name || beginsWith(path, steps));
      return [name, masked ? replace(masked.field) : visit(inner, path)] as const;
    });
    return Object.fromEntries(entries.filter(([, shown]) => shown !== undefined));
  };
  return (value) => (fields.length === 0 ? value : visit(value, []));
}
