/**
 * Runs the acceptance test of one change: the built-in checks around the developer's routine. Replicas, acceptance test
 * servers, shadow runs and the simulator all call this pure, synchronous function, so the same record always gets the
 * same verdict. It trusts the reads and previous versions, which come from the caller's own store, and nothing in the
 * writes or the reply.
 */
import { withMismatch } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { MissingEvidence } from "../../authoring/views.ts";
import { type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import { isIndexObject } from "../../model/names/names.ts";
import { factsOfTicket, type RequestFacts } from "../../model/names/request-facts.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { hasAccount } from "../accounts/account-part.ts";
import { takesCode } from "../accounts/code-text.ts";
import { codeRefusal } from "../accounts/codes.ts";
import { accountRequestOf, checkAccount } from "../accounts/credentials.ts";
import { checkInvariants } from "../constraints/check-values.ts";
import { refusalProblem } from "../constraints/refusal-problem.ts";
import { acceptWithEffects } from "../effects/judge-effects.ts";
import { checkPastWrites, checkPolicies } from "../policies/check-policies.ts";
import type { FindConfidential } from "../privacy/confidentiality.ts";
import { determinedWrites } from "../privacy/determined.ts";
import { findLeak } from "../privacy/find-leak.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceApplication } from "../records/application.ts";
import { exposedView } from "../records/exposure.ts";
import type { AcceptanceOutcome, AcceptanceRecord, PolicyNotes } from "../records/record.ts";
import { evaluateAccess, type ObjectAccess } from "../scope/access.ts";
import type { Scope } from "../scope/scope.ts";
import { BUILT_INS } from "./built-ins.ts";
import { checkChange } from "./change.ts";
import { checkScope } from "./check-scope.ts";
import { inCurrentSchemas, schemaFailure } from "./current-schemas.ts";
import { derivedReply } from "./derived.ts";
import { dueRefusal, type DueRefusal } from "./due-refusal.ts";
import { mismatchOf } from "./mismatch.ts";
import { checkCompleteness, checkSchemas } from "./result-checks.ts";

export interface AcceptanceHelpers {
  /** Searches the caller's store for confidential strings. Without it, the leak check is left to the caller. */
  readonly findConfidential?: FindConfidential;
  /** For a caller that makes the leak check itself: gets the objects whose new values a passed test dictated. */
  readonly onDetermined?: ((objects: readonly string[]) => void) | undefined;
  /** Maps an error thrown by a routine to locations in the developer's sources. */
  readonly framesOf?: ((error: Error) => string) | undefined;
  /** Appends the expected and the actual value to a failure's detail. */
  readonly quotesValues?: boolean;
}

/**
 * Decides whether a change is accepted. Stable names of the built-in checks: `operation`, `access-template`, `access-log`, `read-only`,
 * `reply-status`, `reply-schema`, `object-schema`, `completeness`, `refusal-unknown`, `refusal-with-writes`,
 * `refusal-unproved`, `missing-evidence`, `acceptance-error`, `confidentiality`, `index`, `unique`, `invariant`, `limit`,
 * `credential`, `reply-derived`, `refusal-missed`, `effects`, `effects-unjudged`, `failure-unproved`, `policy`; of the combinators `conserves`,
 * `counts`, `only-changes`, `unchanged`; `must` gives its own.
 */
export function runAcceptance(
  application: AcceptanceApplication,
  record: AcceptanceRecord,
  helpers: AcceptanceHelpers = {},
): AcceptanceOutcome {
  const notes: PolicyNotes = {};
  const failure = firstFailure(application, record, helpers, notes);
  if (!failure) return { pass: true, ...notes };
  const { check, detail, compared } = failure;
  return {
    pass: false,
    check,
    detail: compared && helpers.quotesValues ? withMismatch(detail, mismatchOf(compared)) : detail,
  };
}

function firstFailure(
  application: AcceptanceApplication,
  given: AcceptanceRecord,
  helpers: AcceptanceHelpers,
  notes: PolicyNotes,
): CheckFailure | undefined {
  try {
    const written = schemaFailure(application, given);
    if (written) return written;
    const record = normalizedRecord(application, given);
    // They apply even if this version cannot judge the operation.
    const { contract, policies } = application;
    const violation =
      record.isPast &&
      (checkInvariants(application, record.writes, true) ?? checkPastWrites({ contract, policies, record }));
    if (violation) return violation;
    const operation = operationOf(contract, record.operation);
    if (!operation) return { check: "operation", detail: `"${record.operation}" is not an operation of the contract` };
    const change = operation.scoped
      ? checkedScope(application, operation, given, record)
      : checkedTemplates(application, operation, record);
    if ("check" in change) return change;
    const isSuccess = record.reply.status === 200;
    const failure = isSuccess ? checkSuccess(application, change) : checkRefusal(application, change, notes);
    if (failure) return failure;
    const checked = { contract, policies, record: change.record, scope: change.scope, lookedUp: record.reads, notes };
    const denied = isSuccess && !record.isWanted ? checkPolicies(checked) : undefined;
    return denied ?? checkLeaks(application, change, record, helpers);
  } catch (error) {
    if (error instanceof MissingEvidence) return { check: "missing-evidence", detail: error.message };
    const detail = error instanceof Error ? `${error.message}${helpers.framesOf?.(error) ?? ""}` : "the routine threw";
    return { check: "acceptance-error", detail };
  }
}

function checkLeaks(
  { contract, routines }: AcceptanceApplication,
  change: Change,
  record: AcceptanceRecord,
  { findConfidential, onDetermined }: AcceptanceHelpers,
): CheckFailure | undefined {
  const determined = (): string[] => determinedWrites(routines.get(record.operation), change.record, change.results);
  onDetermined?.(determined());
  const suspected = findConfidential && findLeak(contract, record, findConfidential);
  return suspected && findConfidential && findLeak(contract, record, findConfidential, determined());
}

/** A change whose reads and writes are within what its operation may touch. */
interface Change {
  readonly operation: OperationContract;
  readonly access: readonly ObjectAccess[];
  /** Without index objects. */
  readonly record: AcceptanceRecord;
  readonly results?: Scope["results"];
  readonly scope?: Scope;
  /** All reads, with those that only policies see. */
  readonly lookedUp?: AcceptanceRecord["reads"];
  /** Remembers the IDs that the scope has derived. */
  readonly id?: RequestFacts["id"];
}

function checkedTemplates(
  { contract }: AcceptanceApplication,
  operation: OperationContract,
  record: AcceptanceRecord,
): Change | CheckFailure {
  const access = evaluateAccess(contract, operation.name, record.input);
  if (!access.ok)
    return { check: "access-template", detail: `field ${access.error.field} of the input: ${access.error.expected}` };
  return checkAccess(operation, access.value, record) ?? { operation, access: access.value, record };
}

function checkedScope(
  { contract }: AcceptanceApplication,
  operation: OperationContract,
  stored: AcceptanceRecord,
  normalized: AcceptanceRecord,
): Change | CheckFailure {
  const facts = factsOfTicket(stored);
  const scope = checkScope({ contract, operation, input: normalized.input }, stored, facts);
  if ("check" in scope) return scope;
  const isOwn = ({ object }: { readonly object: string }): boolean => !isIndexObject(object);
  // Rows that a query only compared are not the request's to see.
  const reads = normalized.reads.filter(({ object }) => scope.access.has(object));
  const record = { ...normalized, reads, writes: normalized.writes.filter(isOwn) };
  const [access, { results }] = [[...scope.access.values()], scope];
  return { operation, access, record, results, scope, lookedUp: normalized.reads, id: facts.id };
}

/** The refusal that the previous state requires, where trusted code decides that. */
function refusalOf(application: AcceptanceApplication, change: Change, hides: boolean): DueRefusal | undefined {
  const { operation, record, scope, lookedUp = [], id } = change;
  if (!scope || Object.keys(operation.refusals).length === 0) return undefined;
  const { contract, routines } = application;
  const reads = [...record.reads, ...record.writes.map(({ object, before }) => ({ object, value: before }))];
  const policies = hides ? application.policies : undefined;
  const request = { contract, policies, record: { ...record, reads, writes: [] }, scope, lookedUp, id };
  return dueRefusal(operation, routines.get(operation.name), request);
}

/** The refusal that an invalid code requires. It goes before those of the application. */
const dueCodeRefusal = ({ operation, record, results }: Change): string | undefined =>
  takesCode(operation.account) ? codeRefusal(operation, accountRequestOf(record, results)) : undefined;

/** The record with every value converted to this version's contract. */
function normalizedRecord(application: AcceptanceApplication, given: AcceptanceRecord): AcceptanceRecord {
  const record = inCurrentSchemas(application, given);
  const input = normalizedInput(application.contract, record.operation, record.input);
  return input === record.input ? record : { ...record, input };
}

/** Reads and writes stay within the access templates (drills A9–A11, A14), each object is written at most once. */
function checkAccess(
  operation: OperationContract,
  access: readonly ObjectAccess[],
  record: AcceptanceRecord,
): CheckFailure | undefined {
  if (operation.readOnly && record.writes.length > 0)
    return { check: "read-only", detail: `${operation.name} is read-only but wrote ${record.writes[0]?.object}` };
  const check = "access-template";
  const allowed = new Map(access.map((entry) => [entry.object, entry.mode]));
  for (const { object } of record.reads)
    if (!allowed.has(object)) return { check, detail: `${operation.name} read ${object}, which it does not declare` };
  for (const { object, granted } of record.accesses ?? [])
    if (!granted || !allowed.has(object))
      return { check: "access-log", detail: `${operation.name} asked for ${object}, which it does not declare` };
  const written = new Set<string>();
  for (const { object, before } of record.writes) {
    const mode = allowed.get(object);
    if (mode !== "write" && mode !== "create")
      return {
        check,
        detail: `${operation.name} wrote ${object}, which it ${mode ? "may only read" : "does not declare"}`,
      };
    if (written.has(object)) return { check, detail: `${object} was written twice` };
    if ((before === null) !== (mode === "create"))
      return { check, detail: mode === "create" ? `${object} already exists` : `${object} does not exist` };
    written.add(object);
  }
  return undefined;
}

function checkSuccess(application: AcceptanceApplication, change: Change): CheckFailure | undefined {
  const { operation, access, results, scope } = change;
  if (dueCodeRefusal(change)) return { check: "credential", detail: `${operation.name} accepted an invalid code` };
  const record = hasAccount(operation)
    ? checkAccount(operation, change.record, accountRequestOf(change.record, results))
    : change.record;
  if ("check" in record) return record;
  const { contract } = application;
  const wrong =
    checkSchemas(contract, operation, record) ??
    (record.isPast || record.isWanted ? undefined : checkInvariants(application, record.writes)) ??
    checkCompleteness(operation, access, record);
  if (wrong) return wrong;
  // A past change that read what a newer policy hides is that policy's finding.
  const due = refusalOf(application, change, !record.isPast)?.refusal;
  if (due !== undefined) return { check: "refusal-missed", detail: `${operation.name} must be refused as ${due}` };
  const routine = application.routines.get(operation.name);
  const view = viewOf(record, results, change.id);
  for (const { check } of BUILT_INS) {
    const failure = check?.({ contract, predicates: application.predicates, operation, record, view });
    if (failure) return failure;
  }
  const mayEmit = operation.effects !== undefined;
  const stated = routine?.change && scope && { contract, change: routine.change, scope, view };
  const failure =
    (stated && checkChange(stated, mayEmit)) ??
    (mayEmit && !stated ? acceptWithEffects(routine, view) : routine?.accept?.(view));
  if (failure || !operation.derived) return failure;
  const expected = derivedReply(contract, routine, exposedView(scope, view));
  if (jsonEqual(expected, record.reply.body)) return undefined;
  const compared = { object: "reply", expected, actual: record.reply.body };
  return { check: "reply-derived", detail: "the reply does not match the one derived from the state", compared };
}

/** A refusal must write nothing, match the contract's text, and satisfy its predicate on the versions read (A37). */
function checkRefusal(
  application: AcceptanceApplication,
  change: Change,
  notes: PolicyNotes,
): CheckFailure | undefined {
  const { operation, record, results } = change;
  const refusal = Object.keys(operation.refusals).find((name) =>
    jsonEqual(refusalProblem(application.contract, operation, name), record.reply.body),
  );
  if (refusal === undefined || operation.refusals[refusal]?.status !== record.reply.status) {
    const statuses = [200, ...Object.values(operation.refusals).map(({ status }) => status)];
    if (!statuses.includes(record.reply.status))
      return { check: "reply-status", detail: `${operation.name} replied with status ${record.reply.status}` };
    return { check: "refusal-unknown", detail: `the reply is not a refusal that ${operation.name} declares` };
  }
  if (record.writes.length > 0)
    return { check: "refusal-with-writes", detail: `refused as ${refusal} but wrote ${record.writes[0]?.object}` };
  if (dueCodeRefusal(change) === refusal) return undefined;
  const predicate = application.routines.get(operation.name)?.refusals?.[refusal];
  const isJustified = (hides: boolean): boolean => {
    const due = refusalOf(application, change, hides);
    if (due?.unreadable && !record.isPast) notes.unreadable = due.unreadable;
    return operation.derived || due ? due?.refusal === refusal : predicate?.(viewOf(record, results)) === true;
  };
  // A past refusal may be older than the policy.
  if (isJustified(true) || (record.isPast && isJustified(false))) return undefined;
  return { check: "refusal-unproved", detail: `${refusal} is not justified by the versions read` };
}
