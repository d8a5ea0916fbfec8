/** The checks that apply to every change, whether it is a success or a refusal. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { operationOf } from "../../model/contract/contract-json.ts";
import { isIndexObject } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { checkInvariants } from "../constraints/check-values.ts";
import { checkPastWrites } from "../policies/check-policies.ts";
import { determinedWrites } from "../privacy/determined.ts";
import { findLeak } from "../privacy/find-leak.ts";
import { evaluateAccess } from "../scope/access.ts";
import { checkScope } from "./check-scope.ts";
import { inCurrentSchemas } from "./current-schemas.ts";
import type { TestedChange } from "./tested-change.ts";

/** Throws if an upgrade is missing or fails. */
export function upgradeValues(change: TestedChange): undefined {
  const record = inCurrentSchemas(change.application, change.stored);
  const input = normalizedInput(change.contract, record.operation, record.input);
  change.upgraded = change.inScope = change.record = input === record.input ? record : { ...record, input };
}

export function checkPastChange({ application, contract, record }: TestedChange): CheckFailure | undefined {
  if (!record.isPast) return undefined;
  const { policies } = application;
  return checkInvariants(application, record.writes, true) ?? checkPastWrites({ contract, policies, record });
}

export function checkOperation(change: TestedChange): CheckFailure | undefined {
  const name = change.record.operation;
  const operation = operationOf(change.contract, name);
  if (!operation) return { check: "operation", detail: `"${name}" is not an operation of the contract` };
  change.operation = operation;
  change.routine = change.application.routines.get(name);
  return undefined;
}

export function checkAccess(change: TestedChange): CheckFailure | undefined {
  const { contract, operation, stored, upgraded } = change;
  if (!operation.scoped) {
    const access = evaluateAccess(contract, operation.name, upgraded.input);
    if (!access.ok)
      return { check: "access-template", detail: `field ${access.error.field} of the input: ${access.error.expected}` };
    change.access = access.value;
    return checkTemplates(change);
  }
  const facts = factsOfTicket(stored);
  const scope = checkScope({ contract, operation, input: upgraded.input }, stored, facts);
  if ("check" in scope) return scope;
  // The application's functions must not see the rows that a query only compared.
  const reads = upgraded.reads.filter(({ object }) => scope.access.has(object));
  const writes = upgraded.writes.filter(({ object }) => !isIndexObject(object));
  change.inScope = change.record = { ...upgraded, reads, writes };
  change.access = [...scope.access.values()];
  change.scope = scope;
  change.id = facts.id;
  return undefined;
}

/** Reads and writes stay within the access templates (drills A9–A11, A14), and no object is written twice. */
function checkTemplates({ operation, access, record }: TestedChange): CheckFailure | undefined {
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

export function checkLeaks(change: TestedChange): CheckFailure | undefined {
  const { contract, routine, upgraded, inScope, scope } = change;
  const { findConfidential, onDetermined } = change.helpers;
  const determined = (): string[] => determinedWrites(routine, inScope, scope?.results);
  onDetermined?.(determined());
  const suspected = findConfidential && findLeak(contract, upgraded, findConfidential);
  return suspected && findConfidential && findLeak(contract, upgraded, findConfidential, determined());
}
