/** The object types, operations and access entries that a contract with end users gets before it is compiled. */
import { LOGOUT_OPERATION, REHASH_OPERATION, SESSION_OPERATION } from "@redoubt/shared";
import { z } from "zod";
import type { AccessDefinition, ContractDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import { isStaffAction } from "../../engine/accounts/account-part.ts";
import { CODES_OBJECT, LOGOUT, REVOKED_OBJECT } from "../../engine/accounts/account-schemas.ts";
import { ACCOUNT_TYPES, CODES, CREDENTIAL, REVOKED } from "../../engine/accounts/account-state.ts";
import { INVALID_CODE, purposeOf, takesCode } from "../../engine/accounts/code-text.ts";
import { effectLabel } from "../../engine/records/recorded-effects.ts";
import { OUTBOX_TYPE, PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import type { AccountContract } from "../../model/contract/users-contract.ts";

const OWN = "{$user}";
const OWN_CREDENTIAL = `${CREDENTIAL}/${OWN}`;

const INVALID_CODE_REFUSAL = {
  status: 400,
  title: "Invalid code",
  detail: "The code is wrong, has expired or has been used. Ask for a new one.",
};

/** The definition has not been checked yet. What is wrong with an account is reported when it is compiled. */
function accessOf(account: AccountContract | undefined, { objects, effects }: ContractDefinition): AccessDefinition[] {
  const sending = (user: string): AccessDefinition[] => [
    { object: `${CODES}/${user}`, mode: "upsert" },
    ...(Object.keys(effects ?? {}).length > 0 ? [OUTBOX_TYPE, PAYLOAD_TYPE] : []).map(
      (type): AccessDefinition => ({ object: `${type}/{${effectLabel(0)}}`, mode: "create" }),
    ),
  ];
  const types = ACCOUNT_TYPES.filter((type) => type in objects);
  if (isStaffAction(account))
    return types.flatMap((type): AccessDefinition[] => [
      { object: `${type}/${account.user}`, mode: "upsert" },
      ...(type === CREDENTIAL || account.action === "delete"
        ? [{ object: `${type}/${account.user}`, mode: "delete" } as const]
        : []),
    ]);
  switch (account?.action) {
    case "register":
      return [{ object: `${CREDENTIAL}/{$new}`, mode: "create" }];
    case "login":
      return typeof account.user === "string" ? [{ object: `${CREDENTIAL}/${account.user}`, mode: "read" }] : [];
    case "update":
      return typeof account.password === "string"
        ? [{ object: OWN_CREDENTIAL, mode: "write", when: `{${account.password}}` }]
        : [];
    case "delete":
      return types.map((type) => ({ object: `${type}/${OWN}`, mode: "delete" }));
    case "send-reset":
      return typeof account.user === "string"
        ? [{ object: `${CREDENTIAL}/${account.user}`, mode: "read" }, ...sending(account.user)]
        : [];
    case "send-verification":
      return sending(OWN);
    case "reset":
      return [CREDENTIAL, CODES].map((type) => ({ object: `${type}/${OWN}`, mode: "write" }));
    case "verify":
      return [{ object: `${CODES}/${OWN}`, mode: "write" }];
    default:
      return [];
  }
}

function withAccountAccess(operation: OperationDefinition, definition: ContractDefinition): OperationDefinition {
  if (!Array.isArray(operation?.access)) return operation;
  const { access, account, refusals } = operation;
  const extended = { ...operation, access: [...access, ...accessOf(account, definition)] };
  return takesCode(account)
    ? { ...extended, refusals: { [INVALID_CODE]: INVALID_CODE_REFUSAL, ...refusals } }
    : extended;
}

/** A contract gets only the types that its actions need, so one without logouts reads no more to check a token. */
export function withAccountDefinitions(written: ContractDefinition): ContractDefinition {
  if (!written.users) return written;
  const accounts = Object.values(written.operations).map((operation) => operation?.account);
  const hasLogouts = accounts.some(
    (account) => account?.action === "logout" || account?.action === "logout-everywhere",
  );
  const schema = z.strictObject({ verifier: z.string() });
  const objects = {
    ...written.objects,
    [CREDENTIAL]: { title: "Credential", key: "{user}", schema, deletable: true },
    ...(hasLogouts && { [REVOKED]: REVOKED_OBJECT }),
    ...(accounts.some(purposeOf) && { [CODES]: CODES_OBJECT }),
  };
  const definition = { ...written, objects };
  const operations: Record<string, OperationDefinition> = {};
  for (const [name, operation] of Object.entries(written.operations))
    operations[name] = withAccountAccess(operation, definition);
  operations[SESSION_OPERATION] = {
    title: "Check a token",
    input: z.strictObject({}),
    output: z.strictObject({}),
    access: (hasLogouts ? [CREDENTIAL, REVOKED] : [CREDENTIAL]).map((type) => ({
      object: `${type}/${OWN}`,
      mode: "read",
    })),
    readOnly: true,
    allow: ["user"],
  };
  operations[REHASH_OPERATION] = {
    title: "Strengthen the hash of a password",
    input: z.strictObject({ previous: z.string(), verifier: z.string() }),
    output: z.strictObject({}),
    access: [{ object: OWN_CREDENTIAL, mode: "write" }],
    allow: ["user"],
  };
  if (hasLogouts) operations[LOGOUT_OPERATION] = LOGOUT;
  return { ...definition, operations };
}
