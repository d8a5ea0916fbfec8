/**
 * The trusted steps of an operation: those before its handler, and those after it. They are synchronous, so a tester can
 * repeat them. Without a handler they are the whole operation.
 */
import { inCanonicalOrder } from "@redoubt/shared";
import type { ConflictError } from "../../authoring/conflict-errors.ts";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { Refusal, refusalNameOf } from "../../authoring/refusal.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { objectContractOf, type OperationContract } from "../../model/contract/contract-json.ts";
import { normalizedValue, readersOf } from "../../model/schemas/contract-readers.ts";
import { plainJson } from "../../model/values/plain-json.ts";
import { applyChange } from "../acceptance/change.ts";
import { derivedReply } from "../acceptance/derived.ts";
import { dueRefusal } from "../acceptance/due-refusal.ts";
import { violationIn } from "../acceptance/own-check.ts";
import { hasAccount } from "../accounts/account-part.ts";
import { codeRefusal } from "../accounts/codes.ts";
import { withAccount } from "../accounts/credentials.ts";
import { constrainedType, type Invariants } from "../constraints/check-values.ts";
import { refusalProblem } from "../constraints/refusal-problem.ts";
import { emitterOf } from "../effects/emitted.ts";
import { checkPolicies, type PolicyRequest } from "../policies/check-policies.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceRoutine, Policies } from "../records/application.ts";
import { exposedView } from "../records/exposure.ts";
import type { AcceptanceRecord, OperationResult, RecordedWrite } from "../records/record.ts";
import type { Scope } from "../scope/scope.ts";
import { TransactionBuffer } from "./transaction-buffer.ts";

export interface OperationRequest extends Invariants {
  readonly operation: OperationContract;
  readonly routine: AcceptanceRoutine | undefined;
  readonly policies?: Policies | undefined;
  readonly hasHandler: boolean;
  readonly input: unknown;
  readonly principal: string;
  readonly now: number;
  readonly deriveId: (label: string) => string;
}

/** Values before the request, in the current schema. They include what policies look up. */
export type Values = ReadonlyMap<string, unknown>;

export interface FinishedOperation {
  readonly result: OperationResult;
  /** For an operation that is not scoped, those that its handler used. */
  readonly before: Values;
  readonly violation: ConflictError | undefined;
  /** The result as the acceptance test will see it. */
  readonly record: () => AcceptanceRecord;
}

export class OperationSteps {
  readonly request: OperationRequest;
  /** Absent for an operation that is not scoped. */
  readonly scope: Scope | undefined;
  readonly buffer: TransactionBuffer;
  /** The writes as {@link denial} saw them. Rules get copies, so a {@link finish} that follows at once can use these. */
  #checked: RecordedWrite[] | undefined;

  /** @param read gives a handler the value of an object */
  constructor(request: OperationRequest, scope: Scope | undefined, read: (object: string) => Promise<unknown>) {
    this.request = request;
    this.scope = scope;
    this.buffer = new TransactionBuffer(read, emitterOf(request, { now: request.now, id: request.deriveId }));
  }

  reads(): string[] {
    return this.scope ? [...new Set([...this.scope.reads, ...this.buffer.reads()])] : this.buffer.reads();
  }

  /** Throws the refusal that is due. Otherwise it applies the `change` of an operation without a handler. */
  begin(before: Values): void {
    const { contract, operation, routine, hasHandler } = this.request;
    const { scope } = this;
    const refusal =
      (hasAccount(operation) ? codeRefusal(operation, this.#account(before)) : undefined) ??
      (scope && dueRefusal(operation, routine, this.#policyRequest(before, []))?.refusal);
    if (refusal !== undefined) throw new Refusal(refusal);
    const change = hasHandler ? undefined : routine?.change;
    if (change && scope)
      applyChange({ contract, change, scope, view: this.#view(before, []) }, this.buffer.transaction);
  }

  /** Whether {@link finish} needs the earlier values of an operation that is not scoped. */
  get hasConstrainedWrites(): boolean {
    const { request, buffer } = this;
    return request.policies !== undefined || buffer.writes().some(({ object }) => constrainedType(request, object));
  }

  /** @param given what the handler returned */
  finish(before: Values, given: unknown): FinishedOperation {
    const { request } = this;
    const { contract, operation, routine, hasHandler } = request;
    const writes = this.buffer.writes();
    let known = this.#checked;
    const stored = (): RecordedWrite[] => {
      known ??= this.#stored(before, writes);
      return known;
    };
    const changed = operation.derived && this.scope ? this.#view(before, stored()) : undefined;
    const body = changed
      ? derivedReply(contract, routine, exposedView(this.scope, changed))
      : plainJson(given, "the reply");
    const own = { reply: { status: 200, body }, reads: this.reads(), writes };
    const constrained = writes.filter(({ object }) => constrainedType(request, object));
    const view = constrained.length > 0 && { ...(changed ?? this.#view(before, stored())), reply: own.reply };
    const violation = view ? violationIn(request, hasHandler ? routine : undefined, view, constrained) : undefined;
    const asStored = hasAccount(operation) && stored().map(({ object, after }) => ({ object, value: after }));
    const result = asStored ? withAccount(operation, this.#account(before), own, asStored) : own;
    const record = (): AcceptanceRecord =>
      this.#record(before, [...stored(), ...this.#stored(before, result.writes.slice(writes.length))], body);
    return { result, before, violation, record };
  }

  /** The failure of a request that violates a policy, once its writes are known. It needs no reply. */
  denial(before: Values): CheckFailure | undefined {
    if (!this.request.policies) return undefined;
    const writes = this.#stored(before, this.buffer.writes());
    if (!this.request.hasHandler) this.#checked = writes;
    return checkPolicies(this.#policyRequest(before, writes));
  }

  /** The result for a declared refusal; undefined for any other error. */
  refused(thrown: unknown): OperationResult | undefined {
    const name = refusalNameOf(thrown);
    const body = name === undefined ? undefined : refusalProblem(this.request.contract, this.request.operation, name);
    return body && { reply: { status: body.status, body }, reads: this.reads(), writes: [] };
  }

  #policyRequest(before: Values, writes: readonly RecordedWrite[]): PolicyRequest {
    const { scope } = this;
    const { contract, policies, deriveId: id } = this.request;
    const lookedUp = [...(scope?.policy?.lookups ?? [])].map((object) => ({ object, value: before.get(object) }));
    return { contract, policies, record: this.#record(before, writes), scope, lookedUp, id };
  }

  #account(before: Values): Parameters<typeof codeRefusal>[1] {
    const { input, now, principal, deriveId: id } = this.request;
    return { input, now, principal, id, before, results: this.scope?.results };
  }

  #stored(before: Values, writes: OperationResult["writes"]): RecordedWrite[] {
    const { contract } = this.request;
    return writes.map(({ object, value }) => {
      const reader = readersOf(contract).object(objectContractOf(contract, object)?.type ?? "");
      const after = value === null ? null : inCanonicalOrder(normalizedValue(reader, value));
      return { object, before: before.get(object) ?? null, after };
    });
  }

  #record(before: Values, writes: readonly RecordedWrite[], body?: unknown): AcceptanceRecord {
    const { operation, input, principal, now } = this.request;
    const hidden = this.scope?.policy?.lookups;
    const reads = [...before].filter(([object]) => !hidden?.has(object)).map(([object, value]) => ({ object, value }));
    const reply = { status: 200, body };
    return { operation: operation.name, applicationVersion: "", input, principal, now, reads, writes, reply };
  }

  /** The view that a tester will have of this run. */
  #view(before: Values, writes: readonly RecordedWrite[]): AcceptanceView {
    return viewOf(this.#record(before, writes), this.scope?.results, this.request.deriveId);
  }
}
