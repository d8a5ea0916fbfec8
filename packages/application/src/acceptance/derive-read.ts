/**
 * Computes the reply of a derived, read-only operation in a replica's test thread. It gives the reply that an execution
 * server would, and applies the checks that can fail for such a reply: its schema, its limits and `accept`.
 */
import { canonicalJson, excessOf, inCanonicalOrder } from "@redoubt/shared";
import { type ContractJson, type OperationContract, operationOf } from "../contract/contract-json.ts";
import { refusalProblem } from "../contract/refusal-problem.ts";
import { type ParseObject, parseObject } from "../data/parsed-objects.ts";
import { factsOfTicket } from "../data/request-facts.ts";
import { resolveScope } from "../data/scope.ts";
import type { OperationResult } from "../execution/run-operation.ts";
import { normalizedInput, readersOf, valueProblem } from "../rules/contract-readers.ts";
import { hasAccount } from "../users/account-part.ts";
import { withAccount } from "../users/credentials.ts";
import { viewOf } from "./acceptance-view.ts";
import { inCurrentSchemas } from "./current-schemas.ts";
import type { CheckFailure } from "./define-acceptance.ts";
import { derivedRefusal, derivedReply } from "./derived.ts";
import type { AcceptanceApplication } from "./prepare-acceptance.ts";
import type { AcceptanceRecord } from "./record.ts";
import type { AcceptanceHelpers } from "./run-acceptance.ts";
import { recordOfStored, type StoredRecord } from "./stored-record.ts";

export type StoredRead = Omit<StoredRecord, "writes" | "accesses" | "reply">;

/** `text` is the canonical JSON of {status, body}. */
export type ReadOutcome = { readonly pass: true; readonly text: string } | ({ readonly pass: false } & CheckFailure);

const isDerivedRead = (operation: OperationContract | undefined): operation is OperationContract =>
  operation?.derived === true && operation.readOnly;

/** The operations that replicas answer themselves. The test threads of older bundles cannot. */
export function derivedReadsOf({ operations, derivesInTestThread }: ContractJson): ReadonlySet<string> {
  const reads = derivesInTestThread ? Object.values(operations).filter(isDerivedRead) : [];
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
      const reply = replyOf(application, record);
      if ("check" in reply) return { pass: false, check: reply.check, detail: reply.detail };
      const text = canonicalJson(reply);
      const excess = excessOf({ input: "", reply: text, writes: [] });
      return excess === undefined ? { pass: true, text } : { pass: false, check: "oversize", detail: excess };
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
): OperationResult["reply"] | CheckFailure {
  const { contract, routines } = application;
  const operation = operationOf(contract, stored.operation);
  if (!isDerivedRead(operation)) throw new Error(`"${stored.operation}" is not a derived read`);
  const input = normalizedInput(contract, operation.name, stored.input);
  const values = new Map(stored.reads.map(({ object, value }) => [object, value]));
  const scope = resolveScope({ contract, operation, input }, factsOfTicket(stored), (object) => values.get(object));
  if (scope.kind === "failed") throw new Error(scope.detail);
  if (scope.missing.length > 0) throw new Error(`${scope.missing[0]} was not provided`);
  // Index pages, and rows that a query only compared, are not the request's to see.
  const reads = stored.reads.filter(({ object }) => scope.access.has(object));
  const record = inCurrentSchemas(application, { ...stored, input, reads });
  const routine = routines.get(operation.name);
  const view = viewOf(record, scope.results);
  const refusal = derivedRefusal(operation, routine, view);
  const problem = refusal === undefined ? undefined : refusalProblem(contract, operation, refusal);
  if (problem) return { status: problem.status, body: problem };
  const reply = { status: 200, body: derivedReply(contract, routine, view) };
  const wrong = valueProblem(readersOf(contract).output(operation.name), reply.body);
  if (wrong !== undefined) return { check: "reply-schema", detail: `reply: ${wrong}` };
  const failure = routine?.accept?.({ ...view, reply: { status: 200, body: inCanonicalOrder(reply.body) } });
  if (failure || !hasAccount(operation)) return failure ?? reply;
  const before = new Map(record.reads.map(({ object, value }) => [object, value]));
  return withAccount(operation, input, before, { reply, reads: [], writes: [] }).reply;
}
