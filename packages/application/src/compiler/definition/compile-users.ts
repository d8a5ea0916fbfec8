/** Compiles and checks a contract's end-user settings: `users`, each operation's `account`, and `secret()` fields. */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { isStaffAction } from "../../engine/accounts/account-part.ts";
import type { ContractJson, JsonSchema, OperationContract } from "../../model/contract/contract-json.ts";
import type { Report } from "../../model/contract/problems.ts";
import type { AccountContract } from "../../model/contract/users-contract.ts";
import { schemaAt } from "../../model/schemas/schema-path.ts";
import { findSecrets, hasSecrets } from "../schemas/find-secrets.ts";
import { checkCodes, withAddressChanges } from "./compile-codes.ts";

const TOKEN_LIFETIME_SECONDS = 24 * 3600;
const PATH = /^[A-Za-z_][A-Za-z0-9_-]*(\.[A-Za-z_][A-Za-z0-9_-]*)*$/;

const MEMBERS: Readonly<Record<AccountContract["action"], { required: string[]; optional: string[] }>> = {
  register: { required: ["password"], optional: ["token"] },
  login: { required: ["user", "password", "token", "refusal"], optional: [] },
  update: { required: ["password"], optional: ["token"] },
  session: { required: ["token"], optional: [] },
  delete: { required: [], optional: ["user"] },
  disable: { required: ["user"], optional: [] },
  enable: { required: ["user"], optional: [] },
  logout: { required: [], optional: [] },
  "logout-everywhere": { required: [], optional: [] },
  "send-reset": { required: ["user", "to", "effect", "subject", "text"], optional: [] },
  reset: { required: ["code", "to", "password"], optional: ["token"] },
  "send-verification": { required: ["to", "effect", "subject", "text"], optional: [] },
  verify: { required: ["code", "to"], optional: [] },
};
const ANONYMOUS_ACTIONS: readonly string[] = ["register", "login", "send-reset", "reset", "verify"];
const READ_ONLY_ACTIONS: readonly string[] = ["login", "session", "logout", "logout-everywhere"];

/** The contract with its users, accounts and secrets. A contract that has none of them is returned as it is. */
export function compileUsers(
  definition: ContractDefinition,
  contract: ContractJson,
  reportIn: (where: string) => Report,
): ContractJson {
  const operations: Record<string, OperationContract> = {};
  for (const [name, plain] of Object.entries(contract.operations)) {
    const report = reportIn(`operation ${name}`);
    const operation = withSecrets(plain, report);
    const account = definition.operations[name]?.account;
    if (account && !definition.users) report("account", "needs `users: {}` in the contract");
    if (account && operation.rules && hasMembers(account, report)) {
      checkAccount(operation, account, report);
      checkCodes(contract, definition, operation, account, report);
    }
    operations[name] = account ? { ...operation, account } : operation;
  }
  for (const [name, effect] of Object.entries(definition.effects ?? {})) {
    const target = effect?.kind === "operation" ? operations[effect.operation] : undefined;
    // A handler writes the input of a scheduled operation, and no regulator seals it.
    if (target?.account || target?.secrets)
      reportIn(`effect ${name}`)("operation", `"${target.name}" has an account or secrets and cannot be scheduled`);
  }
  if (!definition.users) return { ...contract, operations };
  const { scheme = "Bearer", tokenLifetimeSeconds = TOKEN_LIFETIME_SECONDS } = definition.users;
  return withAddressChanges({ ...contract, operations, users: { scheme, tokenLifetimeSeconds } });
}

function withSecrets(operation: OperationContract, report: Report): OperationContract {
  const { rules, title } = operation;
  if (!rules || !hasSecrets(rules.input)) return operation;
  const { fields, sealed, problems } = findSecrets(rules.input);
  for (const problem of problems) report("input", problem);
  for (const field of fields) {
    const [outermost] = field.split(/[.[]/);
    if (title.includes(`{${outermost}}`)) report("title", `{${outermost}} holds a secret and cannot be shown`);
  }
  return { ...operation, rules: { ...rules, input: sealed }, secrets: { fields, rules: rules.input } };
}

function hasMembers(account: AccountContract, report: Report): boolean {
  const { action } = account;
  const { required, optional } = MEMBERS[action];
  const missing = required.filter((member) => Reflect.get(account, member) === undefined);
  for (const member of missing) report("account", `${member} is missing; action "${action}" needs it`);
  for (const member of Object.keys(account))
    if (!["action", ...required, ...optional].includes(member))
      report("account", `${member} has no meaning for action "${action}"`);
  return missing.length === 0;
}

function checkAccount(operation: OperationContract, account: AccountContract, report: Report): void {
  const { action } = account;
  const role = ANONYMOUS_ACTIONS.includes(action) ? "anonymous" : "user";
  const hint = action === "delete" ? ", unless account.user names whose account it is" : "";
  if (isStaffAction(account)) checkStaff(operation, action, report);
  else if (operation.allow.join() !== role)
    report("allow", `must be ["${role}"] for account action "${action}"${hint}`);
  if (action === "login" && !operation.readOnly)
    report("readOnly", "must be true for a login: the password is checked after the operation has run");
  if (!READ_ONLY_ACTIONS.includes(action) && operation.readOnly)
    report("readOnly", `must be false for account action "${action}", which changes a credential`);
  if (action === "login" && !Object.hasOwn(operation.refusals, account.refusal))
    report("account", `refusal "${account.refusal}" is not one of the operation's refusals`);
  if ("user" in account && account.user?.includes("[]")) report("account", `user "${account.user}" must name one user`);
  if ("password" in account) checkSecret(operation, "password", account.password, action !== "update", report);
  if ("code" in account) checkSecret(operation, "code", account.code, true, report);
  if (account.token !== undefined) checkToken(operation.output, account.token, report);
  if (operation.output.type !== "object") report("output", "must be an object in an operation with `account`");
}

function checkStaff({ allow, refusals }: OperationContract, action: string, report: Report): void {
  if (allow.includes("anonymous")) report("allow", `"anonymous" would let anybody ${action} an account`);
  else if (allow.includes("user") && Object.keys(refusals).length === 0)
    report("refusals", `every user could ${action} any account: add a refusal for callers who may not`);
}

const stepsOf = (names: readonly string[]) => names.map((name) => ({ name, each: false }));

function checkSecret(
  operation: OperationContract,
  member: string,
  path: string,
  isRequired: boolean,
  report: Report,
): void {
  if (!PATH.test(path) || !operation.secrets?.fields.includes(path)) {
    report("account", `${member} "${path}" must be the path of a secret() field of the input, outside arrays`);
    return;
  }
  if (JSON.stringify(operation.access.map(({ when: _, unless: __, ...entry }) => entry)).includes(`{${path}}`))
    report("access", `{${path}} is a ${member} and cannot name an object`);
  const found = schemaAt(operation.input, stepsOf(path.split(".")));
  if (isRequired && (!found.ok || found.value.type !== "string"))
    report("account", `${member} "${path}" must not be optional or nullable`);
}

function checkToken(output: JsonSchema, path: string, report: Report): void {
  const names = path.split(".");
  const parent = schemaAt(output, stepsOf(names.slice(0, -1)));
  if (!PATH.test(path) || names.includes("__proto__") || !parent.ok || parent.value.type !== "object")
    report("account", `token "${path}" must be a path into an object that every reply has`);
  else if (Object.hasOwn(parent.value.properties ?? {}, names.at(-1) as string))
    report("account", `token "${path}" is added by the regulator; leave it out of the output schema`);
}
