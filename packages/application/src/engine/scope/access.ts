/**
 * Evaluates an operation's access templates over its input to get the objects that a request may touch. The regulator,
 * the replicas and the acceptance test each do this themselves, so none relies on an execution server's claims about
 * its own permissions (drills A9–A11; docs/internals/protocol.md §3). Pure; templates are parsed once per contract.
 */
import { fail, LIMITS, ok, type Result } from "@redoubt/shared";
import {
  type AccessMode,
  type ContractJson,
  type ObjectContract,
  objectContractOf,
  type OperationContract,
  operationOf,
} from "../../model/contract/contract-json.ts";
import { isReserved, LINKED_CORRELATION } from "../../model/names/names.ts";
import type { RequestFacts } from "../../model/names/request-facts.ts";
import { evaluateTemplate, type FieldProblem, mustParseTemplate, type Template } from "../../model/names/template.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { memoized } from "../../model/values/memoized.ts";
import { staticScope } from "./scope.ts";

/** One object a request may touch, and how. */
export interface ObjectAccess {
  readonly object: string;
  readonly mode: AccessMode;
  readonly complete: boolean;
}

export interface AccessProblem extends FieldProblem {
  readonly operation: string;
}

interface ParsedAccess {
  readonly operation: OperationContract;
  readonly templates: readonly { readonly template: Template; readonly mode: AccessMode; readonly complete: boolean }[];
  readonly home: Template | undefined;
}

/** Also matches the prefixes by which linked objects are declared. */
const LINKED_NAME = /^[\w$%.~+/-]+$/;

/**
 * The objects that an operation with this input may touch, without repetition, in the order of the templates. An object
 * named by several templates gets the strongest mode (read < write, read < create).
 * Errors name operation and field (JSON pointer into the input); an unknown operation has field "". Of a scoped operation
 * these are only the objects that need no stored data, and without `facts` only those that need no ticket.
 */
export function evaluateAccess(
  contract: ContractJson,
  operation: string,
  input: unknown,
  facts?: RequestFacts,
): Result<readonly ObjectAccess[], AccessProblem> {
  const access = accessOf(contract, operation);
  if (!access)
    return fail({ operation, field: "", expected: "an operation of the contract", got: "unknown operation" });
  const normalized = normalizedInput(contract, operation, input);
  if (access.operation.scoped) {
    const scope = staticScope({ contract, operation: access.operation, input: normalized }, facts);
    return scope.ok ? scope : fail({ operation, ...scope.error });
  }
  const byObject = new Map<string, ObjectAccess>();
  for (const { template, mode, complete } of access.templates) {
    const names = evaluateTemplate(template, normalized, LIMITS.objectsPerRequestMax);
    if (!names.ok) return fail({ operation, ...names.error });
    for (const object of names.value) {
      const merged = merge(byObject.get(object), { object, mode, complete });
      if (!merged) return fail({ operation, field: "", expected: `${object} to be written or created`, got: "both" });
      byObject.set(object, merged);
    }
    if (byObject.size > LIMITS.objectsPerRequestMax)
      return fail({
        operation,
        field: "",
        expected: `at most ${LIMITS.objectsPerRequestMax} objects`,
        got: `${byObject.size}`,
      });
  }
  return ok([...byObject.values()]);
}

function merge(first: ObjectAccess | undefined, second: ObjectAccess): ObjectAccess | undefined {
  if (!first) return second;
  if (first.mode !== second.mode && first.mode !== "read" && second.mode !== "read") return undefined;
  const mode = first.mode === "read" ? second.mode : first.mode;
  return { object: first.object, mode, complete: first.complete || second.complete };
}

/** The object whose cluster keeps the request record, where the contract names one; undefined: the lowest cluster accessed. */
export function evaluateHome(
  contract: ContractJson,
  operation: string,
  input: unknown,
): Result<string | undefined, AccessProblem> {
  const access = accessOf(contract, operation);
  if (!access)
    return fail({ operation, field: "", expected: "an operation of the contract", got: "unknown operation" });
  if (!access.home) return ok(undefined);
  const names = evaluateTemplate(access.home, normalizedInput(contract, operation, input), 1);
  return names.ok ? ok(names.value[0]) : fail({ operation, ...names.error });
}

/**
 * The part of an object's name that is hashed to an object cluster (bank: the customer's number), or undefined for a name
 * that no object type of the contract has. Objects of different types with equal parts live together.
 */
export function correlationOf(contract: ContractJson, object: string): string | undefined {
  const type = objectContractOf(contract, object);
  if (type?.linked || isReserved(object)) return LINKED_NAME.test(object) ? LINKED_CORRELATION : undefined;
  if (!type) return undefined;
  const { parts, correlated } = keyPatternOf(type);
  let correlation: string | undefined;
  let begin = type.type.length + 1;
  for (let part = 0; part < parts; part++) {
    const slash = object.indexOf("/", begin);
    const isLast = slash < 0;
    const end = isLast ? object.length : slash;
    if (end === begin || isLast !== (part === parts - 1)) return undefined;
    if (part === correlated) correlation = object.slice(begin, end);
    begin = end + 1;
  }
  return correlation;
}

/** The number of parts in this type's keys, and which one co-located objects share. */
const keyPatternOf = memoized((type: ObjectContract) => {
  const parts = type.key.split("/");
  return { parts: parts.length, correlated: parts.indexOf(`{${type.correlation}}`) };
});

const parsedAccessOf = memoized(
  (operation: OperationContract): ParsedAccess => ({
    operation,
    templates: (operation.scoped ? [] : operation.access).map(({ object, mode, complete }) => ({
      template: mustParseTemplate(object),
      mode: mode as AccessMode,
      complete,
    })),
    home: operation.home === null ? undefined : mustParseTemplate(operation.home),
  }),
);

function accessOf(contract: ContractJson, name: string): ParsedAccess | undefined {
  const operation = operationOf(contract, name);
  return operation && parsedAccessOf(operation);
}
