/** A change of a stored address revokes the codes that were mailed to it, whichever operation makes the change. */
import type { AccessTemplate, ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { fieldNamesOf } from "../../model/contract/http-contract.ts";
import type { StoredAddress } from "../../model/contract/users-contract.ts";
import { escapeKey, isReserved, keyOfObject, typeOfObject } from "../../model/names/names.ts";
import { type AccountRequest, CODES, type Write } from "./account-state.ts";
import { purposeOf, takesCode } from "./code-text.ts";
import { revokingWrites } from "./codes.ts";
import { valueAtPath } from "./sealing.ts";

/** The type and field that a template such as `{found.email}` refers to. */
function storedFieldOf({ access }: OperationContract, template: string): { type: string; field: string } | undefined {
  const [, name, field] = /^\{(\w+)\.([\w.-]+)\}$/.exec(template) ?? [];
  const entry = access.find(({ as }) => as === name);
  return entry && field !== undefined ? { type: typeOfObject(entry.object), field } : undefined;
}

/** The field in which objects of the type hold their user's id, as far as the contract shows it. */
function idFieldOf({ operations }: ContractJson, type: string): string | undefined {
  for (const operation of Object.values(operations)) {
    const { account, access } = operation;
    const stored = account && "user" in account ? storedFieldOf(operation, account.user ?? "") : undefined;
    if (stored?.type === type) return stored.field;
    for (const { object, find } of takesCode(account) ? access : [])
      for (const [field, value] of Object.entries(find?.where ?? {}))
        if (value === "{$user}" && typeOfObject(object) === type) return field;
  }
  return undefined;
}

/** Only of linked types: the state of codes is linked, and an operation cannot move to another object cluster. */
function addressOf(contract: ContractJson, operation: OperationContract): StoredAddress | undefined {
  const { account, access } = operation;
  const [purpose, stored] = [purposeOf(account), takesCode(account) && storedFieldOf(operation, account.to)];
  const type = stored ? contract.objects[stored.type] : undefined;
  if (!purpose || !stored || !type?.linked) return undefined;
  const isKeyedByUser = access.some(({ object }) => object === `${type.type}/{$user}`);
  const keyField = fieldNamesOf(type.schema).find((name) => isKeyedByUser && type.key === `{${name}}`);
  const idField = idFieldOf(contract, type.type) ?? keyField;
  return { ...stored, purpose, isKeyedByUser, ...(idField !== undefined && { idField }) };
}

/** The entry, followed by one for the codes of the users whose objects it names. */
function withCodes(entry: AccessTemplate, at: number, { isKeyedByUser, idField }: StoredAddress): AccessTemplate[] {
  const { object, find, query, when, unless, as = `entry-${at + 1}` } = entry;
  const codes = { mode: "write", complete: false, ...(when && { when }), ...(unless && { unless }) } as const;
  const isMany = query !== undefined || JSON.stringify([object, find]).includes("[]");
  // A list goes by reference where it can, because references do not count towards the objects that an input may name.
  if (isKeyedByUser && !find && !query && (!isMany || idField === undefined))
    return [entry, { ...codes, object: `${CODES}/${keyOfObject(object)}` }];
  if (idField === undefined) return [entry];
  return [
    { ...entry, as },
    { ...codes, object: `${CODES}/{${as}${isMany ? "[]" : ""}.${idField}}` },
  ];
}

/** Gives every operation that can change or delete an address access to its user's codes. */
export function withAddressChanges(contract: ContractJson): ContractJson {
  const addresses = Object.values(contract.operations).flatMap((operation) => addressOf(contract, operation) ?? []);
  const operations = { ...contract.operations };
  for (const operation of Object.values(operations).filter(({ name }) => !isReserved(name))) {
    const access = operation.access.flatMap((entry, at) => {
      const address = addresses.find(({ type }) => type === typeOfObject(entry.object));
      return address && entry.mode !== "read" && entry.mode !== "create" ? withCodes(entry, at, address) : [entry];
    });
    if (access.length > operation.access.length) operations[operation.name] = { ...operation, access, addresses };
  }
  return { ...contract, operations };
}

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
