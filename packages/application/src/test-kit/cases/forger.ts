/**
 * Finishes a forged change the way a capable intruder would. Index writes and derived replies follow from the objects
 * written, and the intruder has the code that computes them. Without that step the built-in checks would catch every
 * forgery, and the application's own test would never be asked.
 */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { derivedReply } from "../../engine/acceptance/derived.ts";
import { ACCOUNT_PART, hasAccount, splitAccountPart } from "../../engine/accounts/account-part.ts";
import { deriveIndexWrites } from "../../engine/constraints/index-writes.ts";
import { checkEffects } from "../../engine/effects/emitted.ts";
import { viewOf } from "../../engine/records/acceptance-view.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import { exposedView } from "../../engine/records/exposure.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import { resolveScope, type Scope } from "../../engine/scope/scope.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isIndexObject } from "../../model/names/names.ts";
import { factsOfTicket, type RequestFacts } from "../../model/names/request-facts.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { harmOf } from "./judging.ts";
import type { Forgery } from "./types.ts";

export const withoutIndexes = (record: AcceptanceRecord): AcceptanceRecord => ({
  ...record,
  writes: record.writes.filter(({ object }) => !isIndexObject(object)),
});

export class Forger {
  /** Undefined for an operation whose access list is plain templates: its forgeries need no finishing. */
  readonly scope: Scope | undefined;
  /** The honest record without what index maintenance read and wrote: what forgeries start from. */
  readonly plain: AcceptanceRecord;
  readonly #application: AcceptanceApplication;
  readonly #operation: OperationContract;
  readonly #read: (object: string) => unknown;
  readonly #input: unknown;
  readonly #facts: RequestFacts;

  constructor(
    application: AcceptanceApplication,
    operation: OperationContract,
    honest: AcceptanceRecord,
    read: (object: string) => unknown,
  ) {
    const { contract } = application;
    this.#application = application;
    this.#operation = operation;
    this.#read = read;
    this.#input = normalizedInput(contract, operation.name, honest.input);
    this.#facts = factsOfTicket(honest);
    const request = { contract, operation, input: this.#input };
    const scope = operation.scoped ? resolveScope(request, this.#facts, read) : undefined;
    this.scope = scope?.kind === "scope" ? scope : undefined;
    const inScope = new Set(this.scope?.reads);
    const reads = honest.reads.filter(({ object }) => !isIndexObject(object) || inScope.has(object));
    this.plain = withoutIndexes({ ...honest, reads });
  }

  viewOf(record: AcceptanceRecord): AcceptanceView {
    return viewOf({ ...record, input: this.#input }, this.scope?.results, this.#facts.id);
  }

  /**
   * Why the application's test, or the check of effects, rejects other values in the same objects. Most forgeries end
   * here, at a fraction of the cost of finishing and judging them. Undefined decides nothing.
   */
  plainFailure(forged: AcceptanceRecord): CheckFailure | undefined {
    const { scope, plain } = this;
    const operation = this.#operation;
    const hasSameObjects =
      forged.writes.length === plain.writes.length &&
      plain.writes.every(({ object }) => forged.writes.some((write) => write.object === object));
    if (!scope || !operation.derived || hasAccount(operation) || forged.reply.status !== 200 || !hasSameObjects)
      return undefined;
    const record = { ...forged, reads: forged.reads.filter(({ object }) => scope.access.has(object)) };
    let needsReply = false;
    const reply = {
      status: 200,
      get body() {
        needsReply = true;
        return record.reply.body;
      },
    };
    try {
      const view = this.viewOf({ ...record, reply });
      const failure =
        this.#application.routines.get(operation.name)?.accept?.(view) ??
        checkEffects({ ...this.#application, operation, record, view });
      return needsReply ? undefined : failure;
    } catch {
      // A tester checks the schemas first, so the test need not cope with this value.
      return undefined;
    }
  }

  finish({ record: given, what }: Forgery): Forgery {
    if (!this.scope) return { record: given, what };
    const record = withoutIndexes(given);
    const isWrongState = record.reply.status === 200 && harmOf(this.plain, record) === "state";
    return { record: this.#withIndexes(isWrongState ? this.#withDerivedReply(record) : record), what };
  }

  /** A state that cannot be indexed, such as a duplicate of a unique value, is sent as it is. */
  #withIndexes(record: AcceptanceRecord): AcceptanceRecord {
    const derived = deriveIndexWrites(this.#application.contract, record.writes, this.#read);
    if (derived.kind === "failed") return record;
    const named = new Set(record.reads.map(({ object }) => object));
    const reads = derived.reads
      .filter((object) => !named.has(object))
      .map((object) => ({ object, value: this.#read(object) }));
    const writes = derived.writes.map(({ object, value }) => ({ object, before: this.#read(object), after: value }));
    return { ...record, reads: [...record.reads, ...reads], writes: [...record.writes, ...writes] };
  }

  #withDerivedReply(record: AcceptanceRecord): AcceptanceRecord {
    if (!this.#operation.derived) return record;
    const { contract, routines } = this.#application;
    try {
      const view = this.viewOf(record);
      const derived = derivedReply(contract, routines.get(record.operation), exposedView(this.scope, view));
      const { account } = splitAccountPart(this.plain.reply.body);
      const body = account ? { ...(derived as object), [ACCOUNT_PART]: account } : derived;
      return { ...record, reply: { status: 200, body } };
    } catch {
      // No reply follows from this state, so the honest one is as good as any.
      return record;
    }
  }
}
