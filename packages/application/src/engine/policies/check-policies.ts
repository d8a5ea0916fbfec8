/**
 * Checks a successful request against the policies of the types that it reads and writes, the invariants across objects, and
 * the rules of its effects. A worker calls this to report a violation, and each tester to verify that, or that there is none.
 */
import { POLICY_CHECK, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { checkedTypesOf } from "../../authoring/marks.ts";
import type { Policy, PolicyView } from "../../authoring/policy-types.ts";
import { MissingEvidence } from "../../authoring/views.ts";
import { type ContractJson, type ObjectContract, objectContractOf } from "../../model/contract/contract-json.ts";
import type { PolicyAction } from "../../model/contract/policy-contract.ts";
import { isReserved, typeOfObject, userOf } from "../../model/names/names.ts";
import { changedFields, copyOf, ownField } from "../../model/values/json-values.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { Policies } from "../records/application.ts";
import type { AcceptanceRecord, PolicyNotes, RecordedRead } from "../records/record.ts";
import { groupsOf, lookupsOf, subjectOf } from "../scope/lookups.ts";
import type { Scope } from "../scope/scope.ts";
import { checkEffectRules } from "./effect-rules.ts";
import { emptyMatchOf } from "./empty-matches.ts";
import type { Rule } from "./probe.ts";
import { callerViewOf, denial, reasonAgainst, thrown } from "./run-rule.ts";
import { Row, Totals } from "./totals.ts";

export interface PolicyRequest {
  readonly contract: ContractJson;
  readonly policies?: Policies | undefined;
  /** The objects that the operation's code saw, in the current schema. */
  readonly record: AcceptanceRecord;
  readonly scope?: Pick<Scope, "results" | "policy"> | undefined;
  /** At least the objects of `scope.policy.lookups`. */
  readonly lookedUp: readonly RecordedRead[];
  /** Derives the request's IDs, if the record has no seed. */
  readonly id?: ((label: string) => string) | undefined;
  /** Gets the first violation of a policy that only reports. In a past change, that is a failure too. */
  readonly notes?: PolicyNotes | undefined;
  /** For a request that writes nothing: collects the objects whose rule has allowed the read, so that it runs only once. */
  readonly readable?: Set<string> | undefined;
}

/** Objects that a detail lists. */
const NAMED_MAX = 4;

export function checkPolicies(request: PolicyRequest): CheckFailure | undefined {
  if (!request.policies || isReserved(request.record.operation)) return undefined;
  const judge = new Judge(request, request.policies, false);
  return judge.writes() ?? judge.reads() ?? judge.totals() ?? judge.across() ?? judge.effects();
}

/**
 * Those of the objects that an enforced policy hides from the caller of a request that has not written yet. Nothing is hidden
 * from a scheduled operation or a provider: a refusal would complete its delivery, whereas a violation keeps it for a retry.
 */
export function unreadableAmong(request: PolicyRequest, objects: readonly string[]): string[] {
  const { policies, record } = request;
  if (!policies || objects.length === 0 || isReserved(record.operation)) return [];
  if (record.principal === SCHEDULER_PRINCIPAL) return [];
  const judge = new Judge(request, policies, false);
  return [...new Set(objects)].filter((object) => judge.hides(object));
}

/** For a change that this version may not be able to judge otherwise. Throws {@link MissingEvidence} for a lookup. */
export function checkPastWrites(request: Omit<PolicyRequest, "lookedUp">): CheckFailure | undefined {
  if (!request.policies || isReserved(request.record.operation)) return undefined;
  return new Judge({ ...request, lookedUp: [] }, request.policies, true).writes();
}

interface Case {
  readonly type: ObjectContract;
  readonly action: PolicyAction;
  /** Absent for a group of a total. */
  readonly object?: string;
  /** The rule must hold for each. */
  readonly values: readonly unknown[];
  readonly more?: object | undefined;
}

class Judge {
  readonly #request: PolicyRequest;
  readonly #policies: Policies;
  readonly #needsLookups: boolean;
  readonly #before = new Map<string, unknown>();
  readonly #written = new Map<string, unknown>();
  readonly #lookedUp = new Map<string, unknown>();
  #usesDataAfter = false;
  #totals: Totals | undefined;

  constructor(request: PolicyRequest, policies: Policies, needsLookups: boolean) {
    this.#request = request;
    this.#policies = policies;
    this.#needsLookups = needsLookups;
    const { reads, writes } = request.record;
    for (const { object, value } of reads) this.#before.set(object, value);
    const lookups = request.scope?.policy?.lookups;
    for (const { object, value } of lookups?.size ? request.lookedUp : [])
      if (lookups?.has(object)) this.#lookedUp.set(object, value);
    for (const { object, before, after } of writes) {
      this.#before.set(object, before);
      this.#written.set(object, after);
    }
  }

  /** All objects are checked in the order of their names, because a worker and a tester list them differently. */
  writes(): CheckFailure | undefined {
    for (const object of [...this.#written.keys()].sort()) {
      const [before, after] = [this.#before.get(object), this.#written.get(object)];
      const type = objectContractOf(this.#request.contract, object);
      if (!type || !this.#policyOf(type.type)) continue;
      const action = before === null ? "create" : after === null ? "delete" : "change";
      const changed = action === "change" && (changedFields(before, after) ?? []);
      const more = changed ? { before, after, changed } : undefined;
      const values = [before, after].filter((value) => value !== null);
      const failure = this.#decide({ type, action, object, values, more });
      if (!failure) continue;
      // The keys of a record are data, which a detail must not show.
      const fields = (changed || []).filter((field) => ownField(type.schema.properties ?? {}, field) !== undefined);
      const listed = fields.sort().slice(0, NAMED_MAX).join(", ");
      return listed === "" ? failure : { ...failure, detail: `${failure.detail}; it changes ${listed}` };
    }
    return undefined;
  }

  reads(): CheckFailure | undefined {
    for (const object of [...this.#before.keys()].filter((each) => this.#isReadChecked(each)).sort()) {
      const failure = this.#request.readable?.has(object) ? undefined : this.#decide(this.#readOf(object));
      if (failure) return failure;
    }
    return undefined;
  }

  hides(object: string): boolean {
    const policy = this.#policyOf(typeOfObject(object));
    if (policy?.mode === "report" || !this.#isReadChecked(object)) return false;
    this.#usesDataAfter = false;
    // A rule that asks for the outcome may still allow once the writes are known.
    if (this.#failureOf(this.#readOf(object), policy?.read as Rule | undefined)) return !this.#usesDataAfter;
    this.#request.readable?.add(object);
    return false;
  }

  totals(): CheckFailure | undefined {
    const { contract, scope } = this.#request;
    for (const total of scope?.policy?.totals ?? []) {
      const type = contract.objects[total.type];
      if (!type || !this.#limitsReads(type.type)) continue;
      const failure = this.#decide({ type, action: "read", values: groupsOf(type, total) });
      if (failure) return failure;
    }
    return undefined;
  }

  across(): CheckFailure | undefined {
    const { record, scope, id } = this.#request;
    const written = [...this.#written.keys()].filter((object) => !isReserved(object));
    for (const [name, check] of written.length > 0 ? Object.entries(this.#policies.across) : []) {
      const types = checkedTypesOf(check);
      const objects = types ? written.filter((object) => types.includes(typeOfObject(object))) : written;
      if (objects.length === 0) continue;
      const reads = this.#allReads();
      const writes = record.writes.filter(({ object }) => !isReserved(object));
      const seen = { ...record, reads, writes, accesses: [], reply: { status: 200, body: undefined } };
      const view = viewOf(copyOf(seen) as AcceptanceRecord, scope?.results, id);
      const listed = objects.sort().slice(0, NAMED_MAX).join(", ");
      const detail = `${record.principal} may not change ${listed} in this way (invariant ${name})`;
      try {
        const failure = check(view);
        if (failure) return { check: POLICY_CHECK, detail, ...(failure.compared && { compared: failure.compared }) };
      } catch (error) {
        return thrown(detail, objects[0], error);
      }
    }
    return undefined;
  }

  effects(): CheckFailure | undefined {
    const { contract, record, id } = this.#request;
    if (!contract.effects || this.#written.size === 0) return undefined;
    return checkEffectRules(contract, this.#policies.effects, { ...record, reads: this.#allReads() }, id);
  }

  #allReads(): RecordedRead[] {
    return [...this.#before, ...this.#lookedUp].map(([object, value]) => ({ object, value }));
  }

  #isReadChecked(object: string): boolean {
    const isInternal = this.#request.scope?.policy?.internal.has(object);
    return (this.#before.get(object) ?? null) !== null && !isInternal && this.#limitsReads(typeOfObject(object));
  }

  #readOf(object: string): Case {
    const type = objectContractOf(this.#request.contract, object) as ObjectContract;
    return { type, action: "read", object, values: [this.#before.get(object)] };
  }

  #policyOf(type: string): Policy | undefined {
    return ownField(this.#policies.byType, type) as Policy | undefined;
  }

  #limitsReads(type: string): boolean {
    const policy = this.#policyOf(type);
    return policy !== undefined && policy.read !== true;
  }

  #decide(found: Case): CheckFailure | undefined {
    const { record, notes } = this.#request;
    const policy = this.#policyOf(found.type.type);
    const isEnforced = policy?.mode !== "report" || record.isPast === true;
    if (!isEnforced && (!notes || notes.reported)) return undefined;
    const failure = this.#failureOf(found, policy?.[found.action] as true | Rule | undefined);
    if (!failure || isEnforced) return failure;
    if (notes) notes.reported = { rule: `${found.type.type}.${found.action}`, detail: failure.detail };
    return undefined;
  }

  #failureOf(found: Case, rule: true | Rule | undefined): CheckFailure | undefined {
    if (rule === true) return undefined;
    const { type, action, object } = found;
    const detail = (): string => {
      const what = object === undefined ? `count or total these ${type.type} objects` : `${action} ${object}`;
      return `${this.#request.record.principal} may not ${what} (policy ${type.type}.${action})`;
    };
    try {
      for (const value of found.values) {
        const reason = rule ? this.#reasonAgainst(found, rule, value) : "it has no rule";
        if (reason !== undefined) return denial(detail(), reason);
      }
      return undefined;
    } catch (error) {
      if (error instanceof MissingEvidence && this.#needsLookups) throw error;
      return thrown(detail(), object, error);
    }
  }

  /** Undefined if the rule allows, and empty if it simply denies. */
  #reasonAgainst({ type, object, more }: Case, rule: Rule, value: unknown): string | undefined {
    const { contract, record } = this.#request;
    const user = userOf(record.principal);
    const names = lookupsOf(type, subjectOf(object, value), user, (each) => this.#valueOf(each, false));
    const found = (isAfter: boolean): unknown[] =>
      [...names.values()].map(([each]) => (each === undefined ? null : this.#valueOf(each, isAfter)));
    const dataOf = (isAfter: boolean, row: Row | undefined): Record<string, unknown> => {
      const data: Record<string, unknown> = {};
      for (const [name, [each]] of names) {
        const template = type.lookups?.[name] ?? "";
        // The rows of a total may refer to different objects, so it is not known that there is none.
        const none = (): unknown =>
          row && (user !== undefined || !template.includes("{$user}"))
            ? row.any(`data.${name}`, { anyOf: [{ type: "null" }, objectContractOf(contract, template)?.schema] })
            : null;
        const get = (): unknown => {
          this.#usesDataAfter ||= isAfter;
          return each === undefined ? none() : copyOf(this.#valueOf(each, isAfter));
        };
        Object.defineProperty(data, name, { get, enumerable: true });
      }
      return data;
    };
    const viewOf = (row?: Row): PolicyView => ({
      ...callerViewOf(contract, record),
      value: row ? row.partly(copyOf(value) as object, type.schema, "value") : copyOf(value),
      data: dataOf(false, row),
      dataAfter: dataOf(true, row),
      ...(copyOf(more) as object | undefined),
    });
    if (object !== undefined)
      return reasonAgainst(rule, viewOf, user === undefined || [...found(false), ...found(true)].includes(null));
    this.#totals ??= new Totals(contract.acceptanceCode?.literals);
    if (!this.#totals.holds(rule, viewOf, () => [callerViewOf(contract, record), value, found(false), found(true)]))
      return "";
    return emptyMatchOf(rule, () => viewOf(new Row(new Map(), () => [])));
  }

  #valueOf(object: string, isAfter: boolean): unknown {
    if (isAfter && this.#written.has(object)) return this.#written.get(object);
    if (this.#before.has(object)) return this.#before.get(object);
    if (!this.#lookedUp.has(object)) throw new MissingEvidence(object);
    return this.#lookedUp.get(object);
  }
}
