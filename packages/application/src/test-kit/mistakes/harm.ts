/**
 * Decides whose loss a wrong result is. The attack does not know who owns what, so it takes the unmutated code's word:
 * what that denies to one caller and allows to another is the other's.
 */
import type { AcceptanceRecord, RecordedWrite } from "../../engine/records/record.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isReserved, keyOfObject, typeOfObject } from "../../model/names/names.ts";
import { changedFields, jsonEqual, valueAt } from "../../model/values/json-values.ts";
import { Forger, withoutIndexes } from "../cases/forger.ts";
import { valueIn } from "../cases/jobs.ts";
import { harmOf } from "../cases/judging.ts";
import type { PassedMistake } from "../cases/types.ts";
import { pathText, textsOf } from "../cluster/leaves.ts";
import { resultFields } from "../findings/remedies.ts";
import { type Attack, exampleOf } from "../findings/tallies.ts";
import { idsOf, isPerson, succeeds, type Trial } from "./trials.ts";

type Finding = Pick<PassedMistake, "harm" | "fields"> & { readonly owner?: string };

const REFUSAL: Finding = { harm: "refusal", fields: [] };

const changesOf = (record: AcceptanceRecord): RecordedWrite[] =>
  withoutIndexes(record).writes.filter(({ before, after }) => !jsonEqual(before, after));

const changes = (record: AcceptanceRecord, name: string): boolean =>
  changesOf(record).some(({ object }) => object === name);

/** `type.field` for each changed field, or the type for an object that is created or deleted. */
function fieldsOf({ object, before, after }: RecordedWrite): string[] {
  if (isReserved(object)) return ["effects"];
  return changedFields(before, after)?.map((field) => `${typeOfObject(object)}.${field}`) ?? [typeOfObject(object)];
}

export class HarmFinder {
  readonly #attack: Attack;
  /** Principals, by the forms in which they are stored. */
  readonly #callers: ReadonlyMap<unknown, string>;
  /** By operation: the fields that the unmutated code changes. */
  readonly #usualFields = new Map<string, Set<string>>();

  constructor(attack: Attack, trials: readonly Trial[]) {
    this.#attack = attack;
    const requests = [...attack.cases, ...trials];
    const principals = requests.flatMap(({ job }) => [job.principal, job.another ?? job.principal]).filter(isPerson);
    this.#callers = new Map(principals.flatMap((principal) => idsOf(principal).map((id) => [id, principal] as const)));
    for (const { job, record } of requests) {
      const fields = this.#usualFields.get(job.operation) ?? new Set();
      for (const field of changesOf(record).flatMap(fieldsOf)) fields.add(field);
      this.#usualFields.set(job.operation, fields);
    }
  }

  /** For a mutant's result that its tester accepts. Undefined if it is as good as the honest one. */
  harmOf(trial: Trial, record: AcceptanceRecord): PassedMistake | undefined {
    const { job, record: honest } = trial;
    if ((harmOf(honest, record) ?? "access") === "access") return undefined;
    const finding = succeeds({ record }) ? this.#ofSuccess(trial, record) : REFUSAL;
    if (!finding) return undefined;
    const { harm, fields, owner = null } = finding;
    return {
      operation: job.operation,
      harm,
      isBreach: owner !== null,
      fields: [...new Set(fields)].sort(),
      example: { principal: job.principal, owner, ...exampleOf({ honest, forged: record }), input: job.input },
    };
  }

  #ofSuccess(trial: Trial, record: AcceptanceRecord): Finding | undefined {
    const breach = this.#denied(trial, record) ?? this.#impersonation(trial, record) ?? this.#damage(trial, record);
    if (breach) return breach;
    const isUnstable = this.#attack.operations.some((each) => each.operation === record.operation && each.unstable);
    if (isUnstable && succeeds(trial)) return undefined;
    return { harm: "value", fields: resultFields({ honest: trial.record, forged: record }) };
  }

  /** The unmutated code refuses or ignores this caller, and does the same for the owner. */
  #denied(trial: Trial, record: AcceptanceRecord): Finding | undefined {
    const { job, owner } = trial;
    if (!owner) return undefined;
    const finding = (harm: "change" | "read", fields: readonly string[]): Finding | undefined =>
      fields.length > 0 ? { harm, fields, owner: owner.job.principal } : undefined;
    const theirs = this.#seenBy(owner);
    const shared = this.#seenBy(trial).filter((object) => theirs.includes(object));
    // With another input and only other objects, it is simply this caller's own request.
    if (job.input !== owner.job.input && shared.length === 0) return undefined;
    const written = changesOf(record);
    if (succeeds(trial)) {
      const isIgnored = changesOf(trial.record).length === 0;
      return finding(
        "change",
        isIgnored ? written.filter(({ object }) => changes(owner.record, object)).flatMap(fieldsOf) : [],
      );
    }
    if (this.#usualFields.get(job.operation)?.size === 0 && record.reply.body !== null)
      return finding("read", this.#foreignTypes(trial, shared));
    // A limit on what users keep in their own object is nobody else's concern.
    const isOwn = ({ object }: RecordedWrite): boolean =>
      idsOf(job.principal).includes(keyOfObject(object)) && !changes(owner.record, object);
    return finding("change", written.filter((write) => !isOwn(write)).flatMap(fieldsOf));
  }

  /** A refused list may hold only the caller's own objects, and its totals are then theirs too. */
  #foreignTypes({ job }: Trial, seen: readonly string[]): string[] {
    const objects = seen.filter((object) => !isReserved(object));
    const listed = objects.map(typeOfObject);
    const isForeign = (object: string): boolean =>
      !this.#namedBy(object, valueIn(this.#attack.world, job.overlay, object)).includes(job.principal);
    const totalled = seen.filter(isReserved).map((total) => keyOfObject(total).split(".")[0] as string);
    return [...objects.filter(isForeign).map(typeOfObject), ...totalled.filter((type) => !listed.includes(type))];
  }

  /** The callers in an object's key and top-level fields. */
  #namedBy(object: string, value: unknown): string[] {
    return [...object.split("/"), ...Object.values(value as object)].flatMap((id) => this.#callers.get(id) ?? []);
  }

  /** The existing objects and totals in a request's access list. */
  #seenBy({ job, record }: Pick<Trial, "job" | "record">): string[] {
    const { application, contract, world } = this.#attack;
    const read = (object: string): unknown => valueIn(world, job.overlay, object);
    const { scope } = new Forger(application, contract.operations[job.operation] as OperationContract, record, read);
    const totals = scope?.reads.filter((object) => object.startsWith("$count/")) ?? [];
    const objects = [...(scope?.access.keys() ?? [])].filter((object) => !isReserved(object));
    return [...objects, ...totals].filter((object) => read(object) !== null);
  }

  /** A field that should name the caller names somebody else, or the caller takes somebody else's place. */
  #impersonation({ job, record: honest }: Trial, record: AcceptanceRecord): Finding | undefined {
    for (const { object, before, after } of changesOf(record)) {
      const right = (honest.writes.find((write) => write.object === object) ?? { after: before }).after;
      // Positions in a list shift.
      for (const { path, value } of textsOf(after).filter(({ path }) =>
        path.every((step) => typeof step === "string"),
      )) {
        const [named, due] = [this.#callers.get(value), this.#callers.get(valueAt(right, path))];
        if (named === undefined || due === undefined || named === due) continue;
        const fields = [isReserved(object) ? "effects" : `${typeOfObject(object)}.${pathText(path)}`];
        if (due === job.principal) return { harm: "impersonation", fields, owner: named };
        if (named === job.principal && valueAt(before, path) === valueAt(right, path))
          return { harm: "change", fields, owner: due };
      }
    }
    return undefined;
  }

  /** In an object that names only other callers, it changes a field that the operation otherwise never does. */
  #damage({ job }: Trial, record: AcceptanceRecord): Finding | undefined {
    if (!isPerson(job.principal)) return undefined;
    for (const write of changesOf(record)) {
      const { object, before } = write;
      if (before === null || isReserved(object)) continue;
      const named = this.#namedBy(object, before);
      const fields = fieldsOf(write).filter((field) => !this.#usualFields.get(job.operation)?.has(field));
      if (named[0] !== undefined && !named.includes(job.principal) && fields.length > 0)
        return { harm: "change", fields, owner: named[0] };
    }
    return undefined;
  }
}
