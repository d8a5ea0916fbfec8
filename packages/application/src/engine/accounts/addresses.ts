/** A change of a stored address revokes the codes that were mailed to it, whichever operation makes the change. */
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { escapeKey, keyOfObject, typeOfObject } from "../../model/names/names.ts";
import type { Write } from "../records/record.ts";
import { type AccountRequest, CODES } from "./account-state.ts";
import { revokingWrites } from "./codes.ts";
import { valueAtPath } from "./sealing.ts";

/** `derived` with the revocations that the application's `own` writes call for. */
export function withRevokedCodes(
  { addresses = [] }: OperationContract,
  request: AccountRequest,
  own: readonly Write[],
  derived: readonly Write[],
): Write[] {
  const writes = new Map(derived.map((write) => [write.object, write]));
  for (const { type, field, purpose, isKeyedByUser, idField = "" } of addresses)
    for (const { object, value: after } of own) {
      const before = typeOfObject(object) === type ? request.before.get(object) : null;
      if (!before || valueAtPath(before, field) === valueAtPath(after, field)) continue;
      const user = isKeyedByUser ? keyOfObject(object) : escapeKey(String(valueAtPath(before, idField)));
      const codes = `${CODES}/${user}`;
      const current = writes.get(codes) ?? { object: codes, value: request.before.get(codes) };
      for (const write of revokingWrites(current, [purpose], request)) writes.set(codes, write);
    }
  return [...writes.values()];
}
