/** Collects what policies need while an access list is evaluated, and reads their lookups. */
import { userOf } from "../../model/names/names.ts";
import type { PathStep } from "../../model/names/template.ts";
import type { ReadObject } from "../indexes/object-reader.ts";
import { groupsOf, lookupsOf, type Subject, subjectOf } from "./lookups.ts";
import type { Expression, Step } from "./plan.ts";

export class PolicyScopeBuilder {
  readonly #user: string | undefined;
  readonly #read: ReadObject;
  readonly #internal = new Set<string>();
  /** Null: every field. */
  readonly #exposed = new Map<string, readonly string[] | null>();
  readonly #shown: (readonly string[])[] = [];
  readonly #lookups = new Set<string>();
  readonly #totals: Total[] = [];

  constructor(principal: string, read: ReadObject) {
    this.#user = userOf(principal);
    this.#read = (object) => {
      this.#lookups.add(object);
      return read(object);
    };
  }

  /** @param select evaluates a path of the entry's `sets` */
  addObjects(
    step: Step,
    objects: readonly string[],
    values: readonly unknown[],
    select: (expression: Expression) => readonly unknown[],
  ): void {
    const { internal, mode } = step.entry;
    if (internal) for (const object of objects) this.#addInternal(object, step.entry.exposes);
    else this.#shown.push(objects);
    if (!step.hasLookups) return;
    const mayBeNew = mode === "create" || mode === "upsert" || step.sets.size > 0;
    for (const [at, object] of objects.entries()) {
      const stored = subjectOf(object, values[at]);
      if (values[at] !== null) this.#lookUp(step, stored);
      const valuesOf = (steps: readonly PathStep[]): readonly unknown[] => {
        const stated = step.sets.get(steps.map(({ name }) => name).join("."));
        return [...stored.valuesOf(steps), ...(stated ? select(stated) : [])];
      };
      if (mayBeNew) this.#lookUp(step, { object, valuesOf });
    }
  }

  addTotal(step: Step, where: Total["where"]): void {
    if (step.entry.internal) return;
    const total = { type: step.type.type, where };
    this.#totals.push(total);
    if (step.hasLookups)
      for (const group of groupsOf(step.type, total)) this.#lookUp(step, subjectOf(undefined, group));
  }

  /** Undefined if it would be empty. */
  finish(access: ReadonlyMap<string, unknown>): PolicyScope | undefined {
    const [internal, lookups, totals] = [this.#internal, this.#lookups, this.#totals];
    if (internal.size > 0) for (const object of this.#shown.flat()) internal.delete(object);
    for (const object of lookups) if (access.has(object)) lookups.delete(object);
    if (internal.size + lookups.size + totals.length === 0) return undefined;
    const exposed = new Map<string, readonly string[]>();
    for (const [object, fields] of this.#exposed) if (fields && internal.has(object)) exposed.set(object, fields);
    return { internal, lookups, totals, exposed: exposed.size > 0 ? exposed : undefined };
  }

  #addInternal(object: string, fields: readonly string[] | undefined): void {
    const known = this.#exposed.get(object);
    this.#internal.add(object);
    this.#exposed.set(object, known === null || !fields ? null : known ? [...known, ...fields] : fields);
  }

  #lookUp({ type }: Step, subject: Subject): void {
    lookupsOf(type, subject, this.#user, this.#read);
  }
}

/** The rows that a count, a sum or `distinct` covers: those of a type whose fields have one of these values each. */
export interface Total {
  readonly type: string;
  readonly where: readonly (readonly [field: string, values: readonly unknown[]])[];
}

/** What policies need to know of a request's scope. */
export interface PolicyScope {
  /** The objects that only `internal` entries name. */
  readonly internal: ReadonlySet<string>;
  /** For those of them whose entries name fields: the only ones that the operation sees. */
  readonly exposed?: ReadonlyMap<string, readonly string[]> | undefined;
  /** The objects that only the lookups of types name. The operation's code does not see them. */
  readonly lookups: ReadonlySet<string>;
  readonly totals: readonly Total[];
}
