/** The asynchronous parts of running an operation: loading its objects, and calling its handler. */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { ExecutionContext, Transaction } from "../../authoring/define-execution.ts";
import { Refusal } from "../../authoring/refusal.ts";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import { userOf } from "../../model/names/names.ts";
import { newIdOf, newNumberOf } from "../../model/names/request-facts.ts";
import { knownValue } from "../../model/schemas/optional-fields.ts";
import { ownField } from "../../model/values/json-values.ts";
import { plainJson } from "../../model/values/plain-json.ts";
import { builtInHandler } from "../acceptance/built-ins.ts";
import { routineOf } from "../acceptance/prepare-acceptance.ts";
import { predicatesIn } from "../constraints/predicates.ts";
import { policiesIn } from "../policies/prepare-policies.ts";
import { exposedTransaction, exposedValue } from "../records/exposure.ts";
import { namedData, NO_DATA } from "../scope/named-data.ts";
import { resolveScope, type Scope, visibleObjectsOf } from "../scope/scope.ts";
import { type FinishedOperation, OperationSteps, type Values } from "./operation-steps.ts";
import type { TransactionBuffer } from "./transaction-buffer.ts";

export interface OperationRun {
  readonly contract: ContractJson;
  /** Default export of execution.ts. */
  readonly handlers: unknown;
  /** Default export of acceptance.ts; needed for derived and guarded operations. */
  readonly routines?: unknown;
  readonly operation: string;
  readonly input: unknown;
  readonly principal: string;
  readonly now: number;
  readonly requestId: string;
  /** Derives `context.id(label)`: 32 hexadecimal digits. */
  readonly deriveId: (label: string) => string;
  /** Value of an object, null when absent. */
  readonly read: (object: string) => unknown;
  /** For a scoped operation: the value as it is stored, at once and without upgrades. Default: `read`. */
  readonly readStored?: (object: string) => unknown;
}

type AnyHandler = (transaction: Transaction<ContractDefinition>, input: unknown, context: ExecutionContext) => unknown;

/** Whether it needs a handler in execution.ts, or else a `change` in acceptance.ts. */
export const needsHandler = ({ name, derived, readOnly }: OperationContract): boolean =>
  !(derived && readOnly) && builtInHandler(name) === undefined;

export function stepsOf(run: OperationRun): OperationSteps {
  const { contract, input, principal, now, deriveId } = run;
  const operation = operationOf(contract, run.operation);
  const hasHandler = handlerOf(run) !== undefined;
  const routine = routineOf(run.routines, run.operation);
  if (!operation || (!hasHandler && !(operation.derived && routine?.change) && needsHandler(operation)))
    throw new Error(`the application has no operation "${run.operation}"`);
  const predicates = predicatesIn(run.routines);
  const policies = policiesIn(run.routines);
  return new OperationSteps(
    { contract, predicates, policies, operation, routine, hasHandler, input, principal, now, deriveId },
    operation.scoped ? scopeOf(run, operation) : undefined,
    async (object) => knownValue(contract, object, (await run.read(object)) ?? null),
  );
}

function scopeOf(run: OperationRun, operation: OperationContract): Scope {
  const { contract, input, principal, now, deriveId: id } = run;
  const scope = resolveScope({ contract, operation, input }, { principal, now, id }, run.readStored ?? run.read);
  if (scope.kind === "failed") throw new Error(scope.detail);
  if (scope.missing.length > 0) throw new Error(`${scope.missing[0]} was not provided`);
  return scope;
}

/** Rejects if an upgrade throws. */
export const loadScope = ({ scope, buffer }: OperationSteps): Promise<Values> =>
  valuesOf(buffer, scope ? visibleObjectsOf(scope) : []);

async function valuesOf(buffer: TransactionBuffer, objects: readonly string[]): Promise<Values> {
  const values = await Promise.all(objects.map((object) => buffer.before(object)));
  return new Map(objects.map((object, at) => [object, values[at]]));
}

/** Calls the handler, if there is one, and finishes the operation. */
export async function runHandler(run: OperationRun, steps: OperationSteps, before: Values): Promise<FinishedOperation> {
  const { buffer, scope, request } = steps;
  const given = await handlerOf(run)?.(
    exposedTransaction(scope, before, buffer.transaction),
    request.operation.derived && scope ? plainJson(run.input, "the input") : run.input,
    contextOf(run, scope, before),
  );
  await buffer.finished();
  if (scope || !steps.hasConstrainedWrites) return steps.finish(before, given);
  const touched = [...buffer.reads(), ...buffer.writes().map(({ object }) => object)];
  return steps.finish(await valuesOf(buffer, touched), given);
}

function handlerOf({ contract, operation, routines, handlers }: OperationRun): AnyHandler | undefined {
  const builtIn = builtInHandler(operation) as ((...all: unknown[]) => unknown) | undefined;
  if (builtIn)
    return (transaction, input, context) => builtIn(transaction, input, context, contract, predicatesIn(routines));
  const handler = ownField(handlers, operation);
  return typeof handler === "function" ? (handler as AnyHandler) : undefined;
}

function contextOf(run: OperationRun, scope: Scope | undefined, before: Values): ExecutionContext {
  const id = (label: string): string => run.deriveId(label);
  const { data, nameOf } = scope
    ? namedData(scope.results, (object) => plainJson(exposedValue(scope, object, before.get(object) ?? null), object))
    : NO_DATA;
  return {
    principal: run.principal,
    user: userOf(run.principal) ?? null,
    now: run.now,
    requestId: run.requestId,
    id,
    newId: () => newIdOf({ id }),
    newNumber: () => newNumberOf({ id }),
    data,
    nameOf,
    refuse(refusal) {
      throw new Refusal(refusal);
    },
  };
}
