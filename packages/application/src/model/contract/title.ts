/** Renders a request's human-readable title: the operation's title with input fields filled in. */
import { ownField } from "../values/json-values.ts";
import { type ContractJson, operationOf } from "./contract-json.ts";

const VALUE_LENGTH_MAX = 64;

/** Falls back to the operation's name when it is unknown. Input values are untrusted and are truncated. */
export function requestTitle(contract: ContractJson, operation: string, input: unknown): string {
  const title = operationOf(contract, operation)?.title;
  if (title === undefined) return operation;
  return title.replace(/\{([^}]*)\}/g, (_, field: string) => valueText(input, field));
}

function valueText(input: unknown, field: string): string {
  const value = ownField(input, field);
  const text = typeof value === "string" ? value : (JSON.stringify(value) ?? "?");
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}

/** The title for those who may not read payloads. */
export const operationTitle = (contract: ContractJson, operation: string): string =>
  operationOf(contract, operation)?.title.replace(/\{[^}]*\}/g, "…") ?? operation;
