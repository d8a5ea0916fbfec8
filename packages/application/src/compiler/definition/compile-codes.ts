/** Checks the operations that send and take reset and verification codes, and finds those that revoke them. */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { CODES } from "../../engine/accounts/account-state.ts";
import { CODE_PLACEHOLDER, purposeOf, sendsCode, takesCode } from "../../engine/accounts/code-text.ts";
import type { AccessTemplate, ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { fieldNamesOf } from "../../model/contract/json-schema.ts";
import type { Report } from "../../model/contract/problems.ts";
import type { AccountContract, StoredAddress } from "../../model/contract/users-contract.ts";
import { isReserved, keyOfObject, typeOfObject } from "../../model/names/names.ts";
import { fieldAt, typeNameOf } from "../../model/schemas/schema-path.ts";

const STORED_FIELD = /^\{(\w+)\.([\w.-]+)\}$/;

export function checkCodes(
  contract: ContractJson,
  { effects = {} }: ContractDefinition,
  operation: OperationContract,
  account: AccountContract,
  report: Report,
): void {
  if ("to" in account && !isStoredString(contract, operation, account.to))
    report(
      "account",
      `to "${account.to}" must be a string field of one object that an access entry names with "as", such as "{found.email}"`,
    );
  if (account.action === "reset" && account.code === account.password)
    report("account", "code and password must be different fields");
  if (!sendsCode(account)) return;
  if (effects[account.effect]?.kind !== "mail")
    report("account", `effect "${account.effect}" must be an effect of the contract with kind "mail"`);
  if (!account.text.includes(CODE_PLACEHOLDER)) report("account", `text must contain ${CODE_PLACEHOLDER}`);
  if (operation.effects) report("effects", "an operation that sends a code cannot emit other effects");
  if (account.action !== "send-reset") return;
  const reason = "which could reveal whether an address is registered";
  if (Object.keys(operation.refusals).length > 0) report("refusals", `"send-reset" cannot have refusals, ${reason}`);
  if (Object.keys(operation.output.properties ?? {}).length > 0)
    report("output", `"send-reset" cannot reply with fields, ${reason}`);
}

function isStoredString({ objects }: ContractJson, { access }: OperationContract, template: string): boolean {
  const [, name, path = ""] = STORED_FIELD.exec(template) ?? [];
  const entry = access.find(({ as }) => as !== undefined && as === name);
  const type = entry && objects[typeOfObject(entry.object)];
  if (!type || entry.query || entry.distinct || entry.object.includes("[]")) return false;
  const found = fieldAt(
    type.schema,
    path.split(".").map((each) => ({ name: each, each: false })),
  );
  return found.ok && typeNameOf(found.value.schema) === "string";
}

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
