/**
 * Credentials are the objects `$credential/<user>`. What a request does to one follows from its ticket, its sealed input and
 * the stored version. The execution server's worker adds that to its result, and every tester derives it again.
 */
import { isUserId, REHASH_OPERATION, SESSION_OPERATION } from "@redoubt/shared";
import { z } from "zod";
import type { CheckFailure } from "../acceptance/define-acceptance.ts";
import { jsonEqual } from "../acceptance/json-values.ts";
import type { AcceptanceRecord } from "../acceptance/record.ts";
import type { OperationContract } from "../contract/contract-json.ts";
import type { AccessDefinition, ContractDefinition, OperationDefinition } from "../contract/define-contract.ts";
import type { BuiltIn } from "../data/built-ins.ts";
import type { OperationResult } from "../execution/run-operation.ts";
import { ACCOUNT_PART, type AccountPart, splitAccountPart } from "./account-part.ts";
import { passwordPathOf, valueAtPath } from "./sealing.ts";
import type { AccountContract } from "./types.ts";

const CREDENTIAL = "$credential";
const PREFIX = `${CREDENTIAL}/`;
const OWN_CREDENTIAL = `${PREFIX}{$user}`;

export const isCredential = (object: string): boolean => object.startsWith(PREFIX);

/** The definition has not been checked yet. What is wrong with an account is reported when it is compiled. */
function accessOf(account: AccountContract | undefined): AccessDefinition[] {
  switch (account?.action) {
    case "register":
      return [{ object: `${PREFIX}{$new}`, mode: "create" }];
    case "login":
      return typeof account.user === "string" ? [{ object: PREFIX + account.user, mode: "read" }] : [];
    case "update":
      return typeof account.password === "string"
        ? [{ object: OWN_CREDENTIAL, mode: "write", when: `{${account.password}}` }]
        : [];
    case "delete":
      return [{ object: OWN_CREDENTIAL, mode: "delete" }];
    default:
      return [];
  }
}

function withCredentials(definition: ContractDefinition): ContractDefinition {
  if (!definition.users) return definition;
  const operations: Record<string, OperationDefinition> = { ...definition.operations };
  for (const [name, operation] of Object.entries(operations))
    if (Array.isArray(operation?.access))
      operations[name] = { ...operation, access: [...operation.access, ...accessOf(operation.account)] };
  operations[SESSION_OPERATION] = {
    title: "Check a token",
    input: z.strictObject({}),
    output: z.strictObject({}),
    access: [{ object: OWN_CREDENTIAL, mode: "read" }],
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
  const schema = z.strictObject({ verifier: z.string() });
  const credential = { title: "Credential", key: "{user}", schema, deletable: true };
  return { ...definition, operations, objects: { ...definition.objects, [CREDENTIAL]: credential } };
}

export const CREDENTIALS: BuiltIn = {
  extend: withCredentials,
  handlers: { [SESSION_OPERATION]: () => ({}), [REHASH_OPERATION]: () => ({}) },
  // checkAccount judges their whole results.
  routines: { [SESSION_OPERATION]: { accept: () => undefined }, [REHASH_OPERATION]: { accept: () => undefined } },
};

interface Derived {
  readonly writes: OperationResult["writes"];
  readonly part?: AccountPart;
}

/** @param scope the objects in the request's scope with their values before it; at most one is a credential */
function derive(operation: OperationContract, input: unknown, scope: ReadonlyMap<string, unknown>): Derived {
  const object = [...scope.keys()].find(isCredential);
  const id = object?.slice(PREFIX.length);
  const user = isUserId(id) ? id : null;
  const stored = (object === undefined ? null : (scope.get(object) ?? null)) as { readonly verifier: string } | null;
  const action = operation.account?.action;
  if (action === "login" || operation.name === SESSION_OPERATION)
    return { writes: [], part: { user, verifier: stored?.verifier ?? null } };
  if (object === undefined) return { writes: [] };
  if (operation.name === REHASH_OPERATION) {
    const { previous, verifier } = input as { readonly previous: string; readonly verifier: string };
    // The password may have been changed or deleted since the login.
    return { writes: stored?.verifier === previous ? [{ object, value: { verifier } }] : [] };
  }
  const verifier = valueAtPath(input, passwordPathOf(operation) ?? "") as string;
  if (action === "register") return { writes: [{ object, value: { verifier } }], part: { user, verifier } };
  // An update must not bring a deleted account back.
  return { writes: stored === null ? [] : [{ object, value: action === "delete" ? null : { verifier } }] };
}

/** A successful result with the credential's write and the account part of the reply. */
export function withAccount(
  operation: OperationContract,
  input: unknown,
  scope: ReadonlyMap<string, unknown>,
  result: OperationResult,
): OperationResult {
  const { writes, part } = derive(operation, input, scope);
  const body = part ? { ...(result.reply.body as object), [ACCOUNT_PART]: part } : result.reply.body;
  return { ...result, reply: { ...result.reply, body }, writes: [...result.writes, ...writes] };
}

/**
 * Requires the derived write and account part, and returns the record without that part. The scope check has passed, so a
 * credential in the record is the one that the request names.
 */
export function checkAccount(operation: OperationContract, record: AcceptanceRecord): AcceptanceRecord | CheckFailure {
  const scope = new Map(record.reads.map(({ object, value }) => [object, value]));
  for (const { object, before } of record.writes) scope.set(object, before);
  const { writes, part } = derive(operation, record.input, scope);
  const written = record.writes.flatMap(({ object, after: value }) =>
    isCredential(object) ? [{ object, value }] : [],
  );
  if (!jsonEqual(written, writes))
    return { check: "credential", detail: `${operation.name} did not store the password as the regulator sealed it` };
  if (!jsonEqual(valueAtPath(record.reply.body, ACCOUNT_PART) ?? null, part ?? null))
    return { check: "credential", detail: `the reply of ${operation.name} names another user or credential` };
  return { ...record, reply: { ...record.reply, body: splitAccountPart(record.reply.body).body } };
}
