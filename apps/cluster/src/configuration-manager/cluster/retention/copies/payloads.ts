/** Finds out whom the payload of a rejected request is about. Such a request is in no history, so nothing else knows. Pure. */
import { type ContractJson, evaluateAccess, operationOf } from "@redoubt/application/internal";
import type { StoredPayload } from "@redoubt/database";
import { tryOr } from "../../../../adapters/try-or.ts";

const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;

/**
 * The objects that it names, and those whose unique value it contains.
 * @param identifiers the object of each unique value, which is in lower case
 */
export function objectsIn(
  { operation, client, at, payload }: StoredPayload,
  contracts: readonly ContractJson[],
  identifiers: ReadonlyMap<string, string>,
): string[] {
  const text = Buffer.from(payload).toString();
  // The payload may be truncated, so its strings are read one by one.
  const strings = identifiers.size === 0 ? [] : (text.match(JSON_STRING) ?? []);
  const quoted = strings.flatMap((each) => identifiers.get(tryOr(() => JSON.parse(each).toLowerCase(), "")) ?? []);
  const ticket = { principal: client ?? "", now: at.getTime(), id: () => "0".repeat(32) };
  const named = contracts
    .filter((contract) => operationOf(contract, operation))
    .flatMap((contract) => {
      const access = tryOr(() => evaluateAccess(contract, operation, JSON.parse(text), ticket), undefined);
      return access?.ok ? access.value.map(({ object }) => object) : [];
    });
  return [...quoted, ...named];
}
