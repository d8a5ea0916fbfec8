/**
 * Computes the reply of a derived, read-only operation in a replica's test thread. It gives the reply that an execution
 * server would, and applies the checks that can fail for such a reply: its schema, its limits and `accept`.
 */
import { canonicalJson, excessOf, inCanonicalOrder } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import { normalizedInput, readersOf, valueProblem } from "../../model/schemas/contract-readers.ts";
import { inCurrentSchemas } from "../acceptance/current-schemas.ts";
import { givenReply } from "../acceptance/derived.ts";
import { dueRefusal } from "../acceptance/due-refusal.ts";
import type { AcceptanceHelpers } from "../acceptance/tested-change.ts";
import { hasAccount } from "../accounts/account-part.ts";
import { accountRequestOf, withAccount } from "../accounts/credentials.ts";
import { refusalProblem } from "../constraints/refusal-problem.ts";
import { checkPolicies } from "../policies/check-policies.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceApplication } from "../records/application.ts";
import { exposedView } from "../records/exposure.ts";
import { type ParseObject, parseObject } from "../records/parsed-objects.ts";
import type { AcceptanceRecord, OperationResult, PolicyNotes } from "../records/record.ts";
import { recordOfStored, type StoredRecord } from "../records/stored-record.ts";
import type { Scope } from "../scope/scope.ts";

/** The replica has evaluated the access list. */
export interface StoredRead extends Omit<StoredRecord, "writes" | "accesses" | "reply"> {
  readonly results: Scope["results"];
  readonly policy?: Scope["policy"];
}

/** `text` is the canonical JSON of {status, body}. */
export type ReadOutcome =
  ({ readonly pass: true; readonly text: string } & PolicyNotes) | ({ readonly pass: false } & CheckFailure);

const isDerivedRead = (operation: OperationContract | undefined): operation is OperationContract =>
  operation?.derived === true && operation.readOnly;

/** The operations that replicas answer themselves. */
export function derivedReadsOf({ operations }: ContractJson): ReadonlySet<string> {
  const reads = Object.values(operations).filter(isDerivedRead);
  return new Set(reads.map(({ name }) => name));
}

/** @param cached returns frozen values. A routine that throws on them, as by sorting an array in place, runs again on copies. */
export function deriveRead(
  application: AcceptanceApplication,
  read: StoredRead,
  cached: ParseObject,
  helpers: AcceptanceHelpers = {},
): ReadOutcome {
  const derive = (parse: ParseObject): ReadOutcome => {
    try {
      const record = recordOfStored(application.contract, { ...read, writes: [], reply: '{"status":200}' }, parse);
      if (!record) throw new Error("the input or the state is not JSON");
      const notes: PolicyNotes = {};
      const reply = replyOf(application, record, read, notes);
      if ("check" in reply) return { pass: false, check: reply.check, detail: reply.detail };
      const text = canonicalJson(reply);
      const excess = excessOf({ input: "", reply: text, writes: [] });
      return excess === undefined ? { pass: true, text, ...notes } : { pass: false, check: "oversize", detail: excess };
    } catch (error) {
      const detail =
        error instanceof Error
          ? `${error.name}: ${error.message}${helpers.framesOf?.(error) ?? ""}`
          : "the routine threw";
      return { pass: false, check: "thrown", detail };
    }
  };
  const outcome = derive(cached);
  return !outcome.pass && outcome.check === "thrown" ? derive(parseObject) : outcome;
}

function replyOf(
  application: AcceptanceApplication,
  stored: AcceptanceRecord,
  scope: Pick<Scope, "results" | "policy">,
  notes: PolicyNotes,
): OperationResult["reply"] | CheckFailure {
  const { contract, routines, policies } = application;
  const { results, policy } = scope;
  const operation = operationOf(contract, stored.operation);
  if (!isDerivedRead(operation)) throw new Error(`"${stored.operation}" is not a derived read`);
  const input = normalizedInput(contract, operation.name, stored.input);
  const all = inCurrentSchemas(application, { ...stored, input });
  const record = policy?.lookups.size
    ? { ...all, reads: all.reads.filter(({ object }) => !policy.lookups.has(object)) }
    : all;
  const routine = routines.get(operation.name);
  // The exposed view has data of its own, so only `accept` would use the whole objects.
  const view = viewOf(record, policy?.exposed && !routine?.accept ? undefined : results);
  const request = { contract, policies, record, scope, lookedUp: all.reads, notes, readable: new Set<string>() };
  const due = dueRefusal(operation, routine, request);
  if (due?.unreadable) notes.unreadable = due.unreadable;
  const problem = due && refusalProblem(contract, operation, due.refusal);
  if (problem) return { status: problem.status, body: problem };
  const denied = checkPolicies(request);
  if (denied) return denied;
  const given = givenReply(routine, exposedView(scope, view));
  const reader = readersOf(contract).output(operation.name);
  const parsed = reader?.read(given);
  if (!parsed?.ok) return { check: "reply-schema", detail: `reply: ${valueProblem(reader, given)}` };
  const reply = { status: 200, body: reader?.alters ? parsed.value : given };
  const failure = routine?.accept?.({ ...view, reply: { status: 200, body: inCanonicalOrder(reply.body) } });
  if (failure || !hasAccount(operation)) return failure ?? reply;
  return withAccount(operation, accountRequestOf(record, results), { reply, reads: [], writes: [] }).reply;
}
