/**
 * The tester's check of an entry that reports a failure (docs/internals/protocol.md §3). It takes the steps of an honest
 * execution server on the versions that the entry names, and must meet the same failure. It runs trusted code itself. A
 * handler's result comes with the entry, and must pass the operation's test before a conflict of it counts.
 */
import {
  canonicalJson,
  confirmedBug,
  excessOf,
  excessOfNames,
  type Failure,
  FAILURE_DETAIL_MAX,
  type FailureEntry,
  isAbsent,
  isViolation,
  type WantedResult,
} from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import { isIndexObject, isReserved } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { inCurrentSchemas } from "../acceptance/current-schemas.ts";
import { runAcceptance } from "../acceptance/run-acceptance.ts";
import type { AcceptanceHelpers } from "../acceptance/tested-change.ts";
import { checkInvariants } from "../constraints/check-values.ts";
import { conflictFailure, policyFailure } from "../constraints/reports.ts";
import { needsHandler } from "../execution/handler-run.ts";
import { OperationSteps } from "../execution/operation-steps.ts";
import { storedOutput, withoutCarriedFields } from "../execution/stored-output.ts";
import { checkPolicies } from "../policies/check-policies.ts";
import type { AcceptanceApplication } from "../records/application.ts";
import type { ParseObject } from "../records/parsed-objects.ts";
import type { AcceptanceOutcome, AcceptanceRecord, OperationResult } from "../records/record.ts";
import { recordOfStored, type StoredRecord } from "../records/stored-record.ts";
import { StoredData } from "../requests/stored-data.ts";
import { type Scope, visibleObjectsOf } from "../scope/scope.ts";
import { createdOnly, takenKeyIn } from "./taken-keys.ts";
import { runTrusted, thrownBug } from "./trusted-run.ts";

interface Question {
  readonly application: AcceptanceApplication;
  readonly operation: OperationContract;
  readonly stored: StoredRecord;
  readonly read: (object: string) => string | null | undefined;
  readonly data: StoredData;
  readonly helpers: AcceptanceHelpers | undefined;
}

/** A failed check, which has no `kind`, is the execution server's or the handler's. */
type Finding = Failure | CheckFailure;

const unproved = (detail: string): CheckFailure => ({ check: "failure-unproved", detail });
const NOTHING_FAILS = unproved("the request does not fail on the versions read");
const NO_DETAIL = (): string => "";

const dataOf = new WeakMap<ContractJson, StoredData>();

export function judgeFailure(
  application: AcceptanceApplication,
  stored: StoredRecord,
  entry: FailureEntry,
  { parse, helpers }: { readonly parse: ParseObject; readonly helpers: AcceptanceHelpers | undefined },
): AcceptanceOutcome {
  const fail = ({ check, detail }: CheckFailure): AcceptanceOutcome => ({ pass: false, check, detail });
  const [write] = stored.writes;
  if (write) return fail({ check: "refusal-with-writes", detail: `reported a failure but wrote ${write.object}` });
  // It has changed and revealed nothing, whatever this version would make of the request.
  if (stored.isPast) return { pass: true };
  const { contract } = application;
  const operation = operationOf(contract, stored.operation);
  if (!operation || isReserved(operation.name)) return fail(unproved("this operation reports no failures"));
  const denied = stored.accesses?.find(({ granted }) => !granted);
  if (denied)
    return fail({
      check: "access-log",
      detail: `${operation.name} asked for ${denied.object}, which it does not declare`,
    });
  const data = dataOf.get(contract) ?? new StoredData(contract, { parse });
  dataOf.set(contract, data);
  const versions = new Map(stored.reads.map(({ object, bytes }) => [object, bytes]));
  const question = { application, operation, stored, read: (object: string) => versions.get(object), data, helpers };
  const found = findFailure(question, entry.wanted);
  if (!("kind" in found)) return fail(found);
  if (nameOf(found) !== nameOf(entry)) return fail(unproved(`the request meets ${nameOf(found)} instead`));
  return entry.kind === "bug" && entry.isOpen ? fail({ ...entry, check: confirmedBug(entry.check) }) : { pass: true };
}

function nameOf(failure: Failure): string {
  if (failure.kind === "limit") return "a limit";
  // A reviewer acts on this text, so it is verified too.
  if (isViolation(failure)) return `the violation ${canonicalJson(failure.detail.slice(0, FAILURE_DETAIL_MAX))}`;
  if (failure.kind === "bug") return `the bug ${failure.check}`;
  const { kind, objectType, name } = failure.conflict;
  return `the ${kind} conflict ${canonicalJson(name)} of ${canonicalJson(objectType)}`;
}

function findFailure(question: Question, wanted: WantedResult | undefined): Finding {
  const { operation, stored, read, data } = question;
  const ticket = { ...stored, seed: stored.seed ?? "" };
  const resolved = operation.scoped ? data.resolve(ticket, stored.input, read) : undefined;
  if (resolved?.kind === "failed") return resolved.failure ?? unproved(resolved.detail);
  const scope = resolved?.scope;
  const [unread] = scope?.missing ?? [];
  if (unread !== undefined)
    return { check: "completeness", detail: `${operation.name} must read ${unread}, and did not` };
  const trusted = scope && runTrustedCode(question, scope, wanted !== undefined);
  if (trusted && "kind" in trusted) return trusted;
  if (trusted && trusted.reply.status !== 200)
    return { check: "refusal-missed", detail: `${operation.name} must be refused` };
  const result = trusted ? asSent(question, trusted) : wanted;
  if (!result) return NOTHING_FAILS;
  return (trusted ? undefined : judgeWanted(question, scope, result)) ?? failureOfCommit(question, scope, result);
}

function recordOf({ application, stored }: Question, changes: Partial<StoredRecord>): AcceptanceRecord | undefined {
  return recordOfStored(application.contract, { ...stored, ...changes });
}

function runTrustedCode(question: Question, scope: Scope, hasRun: boolean): OperationResult | Failure | undefined {
  const { application, operation, stored } = question;
  const { contract, predicates, policies } = application;
  const visible = new Set(visibleObjectsOf(scope));
  const reads = stored.reads.filter(({ object }) => visible.has(object));
  const record = recordOf(question, { reads });
  if (!record) return undefined;
  let values: Map<string, unknown>;
  try {
    values = new Map(inCurrentSchemas(application, record).reads.map(({ object, value }) => [object, value]));
  } catch (error) {
    return thrownBug(error, NO_DETAIL);
  }
  const routine = application.routines.get(operation.name);
  const hasHandler = hasRun || (needsHandler(operation) && !routine?.change);
  const input = normalizedInput(contract, operation.name, record.input);
  const facts = { input, principal: record.principal, now: record.now, deriveId: factsOfTicket(record).id };
  const before = new Map([...visible].map((object) => [object, values.get(object) ?? null]));
  const request = { contract, predicates, policies, operation, routine, hasHandler, ...facts };
  return runTrusted(new OperationSteps(request, scope, async (object) => before.get(object)), before, NO_DETAIL);
}

function asSent({ application, operation, read }: Question, result: OperationResult): WantedResult {
  const { reply, writes } = storedOutput(application.contract, operation.name, result, read);
  return { reply: `{"body":${reply.body},"status":${reply.status}}`, writes };
}

/** The failed check of a handler's result, its violation of a policy, or its conflict with a key or an invariant of one object. */
function judgeWanted(question: Question, scope: Scope | undefined, wanted: WantedResult): Finding | undefined {
  const { application, operation, stored, read, helpers } = question;
  const { contract } = application;
  const excess = excessOf({ input: stored.input, ...wanted });
  if (excess !== undefined) return unproved(excess);
  const wrong = wanted.writes.find(({ object }) => isIndexObject(object) || read(object) === undefined);
  if (wrong) return unproved(`${operation.name} wanted to write ${wrong.object}, which is not among its objects`);
  const input = normalizedInput(contract, operation.name, JSON.parse(stored.input));
  const existing = createdOnly({ contract, operation, input }, scope).filter((name) => !isAbsent(read(name) ?? null));
  const takenKey = takenKeyIn(
    wanted.writes.filter(({ value }) => !isAbsent(value)),
    new Set(existing),
  );
  const hidden = new Set(takenKey ? existing : []);
  const before = (object: string): string | null => (hidden.has(object) ? null : (read(object) ?? null));
  const record = recordOf(question, {
    reads: stored.reads.map(({ object }) => ({ object, bytes: before(object) })),
    writes: wanted.writes.map(({ object, value }) => ({
      object,
      before: before(object),
      after: hidden.has(object) ? withoutCarriedFields(contract, object, value) : value,
    })),
    reply: wanted.reply,
  });
  if (record?.reply.status !== 200) return unproved("the wanted result is not a success");
  // The test may modify the record.
  const violation = takenKey ? undefined : ruleFailure(application, { ...record, input }, scope);
  const outcome = runAcceptance(application, { ...record, isWanted: true }, { framesOf: helpers?.framesOf });
  return outcome.pass ? (takenKey ?? violation) : { check: outcome.check, detail: outcome.detail };
}

function ruleFailure(
  application: AcceptanceApplication,
  stored: AcceptanceRecord,
  scope: Scope | undefined,
): Failure | undefined {
  try {
    const { contract, policies } = application;
    const all = inCurrentSchemas(application, stored);
    const record = { ...all, reads: all.reads.filter(({ object }) => scope?.access.has(object) ?? true) };
    const denied = checkPolicies({ contract, policies, record, scope, lookedUp: all.reads });
    if (denied) return policyFailure(denied);
    const violation = checkInvariants(application, record.writes);
    return violation && conflictFailure(violation.conflict, violation.detail);
  } catch {
    // The test meets the same error, and fails.
    return undefined;
  }
}

/** What an execution server finds when it checks the limits of a result and adds its index writes. */
function failureOfCommit({ stored, read, data }: Question, scope: Scope | undefined, own: WantedResult): Finding {
  const limit = (detail: string | undefined): Failure | undefined =>
    detail === undefined ? undefined : { kind: "limit", detail };
  const excess = limit(excessOf({ input: stored.input, ...own }));
  if (excess || !scope) return excess ?? NOTHING_FAILS;
  const derived = data.deriveIndexWrites(own.writes, read);
  if (derived.kind === "failed") return derived.failure ?? unproved(derived.detail);
  const writes = [...own.writes, ...derived.writes];
  const reads = [...new Set([...scope.reads, ...derived.reads])];
  const detail = excessOfNames(reads, writes) ?? excessOf({ input: stored.input, reply: own.reply, writes });
  return limit(detail) ?? NOTHING_FAILS;
}
