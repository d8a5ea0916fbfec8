/** Checks the operations that send and take reset and verification codes. */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { CODE_PLACEHOLDER, sendsCode } from "../../engine/accounts/code-text.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import type { Report } from "../../model/contract/problems.ts";
import type { AccountContract } from "../../model/contract/users-contract.ts";
import { typeOfObject } from "../../model/names/names.ts";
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
