/** The checks that a refusal is justified (drill A37), and that a success should not have been refused. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { takesCode } from "../accounts/code-text.ts";
import { codeRefusal } from "../accounts/codes.ts";
import { accountRequestOf } from "../accounts/credentials.ts";
import { refusalProblem } from "../constraints/refusal-problem.ts";
import { viewOf } from "../records/acceptance-view.ts";
import { beforeWrites } from "../records/record.ts";
import { dueRefusal, type DueRefusal } from "./due-refusal.ts";
import type { TestedChange } from "./tested-change.ts";

export function checkCode(change: TestedChange): CheckFailure | undefined {
  if (!dueCodeRefusal(change)) return undefined;
  return { check: "credential", detail: `${change.operation.name} accepted an invalid code` };
}

export function checkNoRefusalIsDue(change: TestedChange): CheckFailure | undefined {
  // If a past change read an object that a newer policy hides, that policy reports it.
  const due = refusalOf(change, !change.record.isPast)?.refusal;
  if (due === undefined) return undefined;
  return { check: "refusal-missed", detail: `${change.operation.name} must be refused as ${due}` };
}

export function checkRefusalForm(change: TestedChange): CheckFailure | undefined {
  const { contract, operation, record } = change;
  const refusal = Object.keys(operation.refusals).find((name) =>
    jsonEqual(refusalProblem(contract, operation, name), record.reply.body),
  );
  if (refusal === undefined || operation.refusals[refusal]?.status !== record.reply.status) {
    const statuses = [200, ...Object.values(operation.refusals).map(({ status }) => status)];
    if (!statuses.includes(record.reply.status))
      return { check: "reply-status", detail: `${operation.name} replied with status ${record.reply.status}` };
    return { check: "refusal-unknown", detail: `the reply is not a refusal that ${operation.name} declares` };
  }
  if (record.writes.length > 0)
    return { check: "refusal-with-writes", detail: `refused as ${refusal} but wrote ${record.writes[0]?.object}` };
  change.refusal = refusal;
  return undefined;
}

export function checkRefusalIsDue(change: TestedChange): CheckFailure | undefined {
  const { operation, routine, record, scope, refusal, notes } = change;
  if (dueCodeRefusal(change) === refusal) return undefined;
  const predicate = routine?.refusals?.[refusal];
  const isJustified = (hides: boolean): boolean => {
    const due = refusalOf(change, hides);
    if (due?.unreadable && !record.isPast) notes.unreadable = due.unreadable;
    return operation.derived || due ? due?.refusal === refusal : predicate?.(viewOf(record, scope?.results)) === true;
  };
  // A past refusal may be older than the policy.
  if (isJustified(true) || (record.isPast && isJustified(false))) return undefined;
  return { check: "refusal-unproved", detail: `${refusal} is not justified by the versions read` };
}

/**
 * The refusal that the previous state requires, where trusted code decides that.
 * @param hides whether objects that the caller may not read count as absent
 */
function refusalOf(change: TestedChange, hides: boolean): DueRefusal | undefined {
  const { contract, operation, routine, inScope, upgraded, scope, id } = change;
  if (!scope || Object.keys(operation.refusals).length === 0) return undefined;
  const policies = hides ? change.application.policies : undefined;
  const record = beforeWrites(inScope);
  return dueRefusal(operation, routine, { contract, policies, record, scope, lookedUp: upgraded.reads, id });
}

/** The refusal that an invalid code requires. It takes precedence over the application's refusals. */
const dueCodeRefusal = ({ operation, inScope, scope }: TestedChange): string | undefined =>
  takesCode(operation.account) ? codeRefusal(operation, accountRequestOf(inScope, scope?.results)) : undefined;
