/**
 * Computes scopes and index writes from stored bytes, in the form that the protocol cores need. No application code
 * runs here.
 */
import {
  canonicalJson,
  fail,
  type Failure,
  LIMITS,
  ok,
  REPAIR_OPERATION,
  RESULTS_OBJECT,
  type Result,
} from "@redoubt/shared";
import {
  type ContractJson,
  objectContractOf,
  type OperationContract,
  operationOf,
} from "../../model/contract/contract-json.ts";
import { uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { userOf } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import type { FieldProblem } from "../../model/names/template.ts";
import { type DataFailure, deriveIndexWrites, failureOf } from "../constraints/index-writes.ts";
import { conflictFailure } from "../constraints/reports.ts";
import { fieldValue } from "../indexes/index-entries.ts";
import { upcomingPages } from "../indexes/index-tree.ts";
import { LocalIndex, localIndexesOf, type ReadPage } from "../indexes/local-index.ts";
import { LimitExceeded, type ReadObject } from "../indexes/object-reader.ts";
import { QueryCache } from "../indexes/query-cache.ts";
import { holderOf } from "../indexes/stored-names.ts";
import { ParsedObjects, type ParseObject } from "../records/parsed-objects.ts";
import { evaluateAccess } from "../scope/access.ts";
import { lookupsOf, subjectOf } from "../scope/lookups.ts";
import { type RecordedResults, recording, textOfResults } from "../scope/pinned-results.ts";
import { NOTHING_LINKED, planOf } from "../scope/plan.ts";
import { type PageResult, resolveScope, type Scope, staticScope } from "../scope/scope.ts";
import { type KnownRequest, KnownRequests, type TicketFacts } from "./known-requests.ts";
import { declareRepair, type RepairInput, type RepairOutput, runRepair } from "./repair-operation.ts";

/** Null: the object does not exist. Undefined: the caller does not have it. */
type ReadBytes = (object: string) => string | null | undefined;

interface Declared {
  readonly object: string;
  readonly mode: "read" | "write" | "create";
  readonly prefix?: "query" | "index";
}

type Declaration = Result<readonly Declared[], string>;
type Write = { readonly object: string; readonly value: string };

interface Failed {
  readonly kind: "failed";
  readonly reason: "oversize" | "thrown";
  readonly detail: string;
  /** Absent if an index cannot be read. */
  readonly failure?: Failure;
}

interface DerivedWrites {
  readonly kind: "derived";
  readonly reads: readonly string[];
  readonly writes: readonly Write[];
  readonly upcoming?: readonly string[];
}

/** A value with so many digits of a new ID is taken with a chance of one in 2⁴⁸ for each value that differs only in them. */
const UNGUESSABLE_DIGITS = 12;

export class StoredData {
  readonly #contract: ContractJson;
  readonly #parse: ParseObject;
  readonly #queries = new QueryCache<PageResult>();
  readonly #requests: KnownRequests<Declaration>;

  constructor(contract: ContractJson, parsed: Pick<ParsedObjects, "parse"> = new ParsedObjects()) {
    this.#contract = contract;
    this.#parse = parsed.parse;
    this.#requests = new KnownRequests(contract);
  }

  /** The definitions of the indexes that replicas keep for this contract. */
  get localIndexes(): string[] {
    return [...new Set(localIndexesOf(this.#contract).values())];
  }

  /** The definition may be of any contract. */
  openIndex(definition: string): LocalIndex {
    return new LocalIndex(definition);
  }

  /** What input and ticket name, and the prefixes of what stored data may add. The error names the wrong field. */
  declare(name: string, input: unknown, ticket: TicketFacts | undefined): Declaration {
    if (name === REPAIR_OPERATION) return declareRepair(this.#contract, input);
    const operation = operationOf(this.#contract, name);
    const facts = operation?.scoped && ticket ? factsOfTicket(ticket) : undefined;
    const access = evaluateAccess(this.#contract, name, input, facts);
    if (!access.ok) return problemOf(access.error);
    return operation?.scoped ? ok(this.#withReach(operation, access.value)) : access;
  }

  /** Like {@link declare}, for a scoped operation under a ticket. Asking again costs nothing. */
  declareScoped(operation: OperationContract, inputText: string, ticket: TicketFacts): Declaration {
    let request: KnownRequest<Declaration>;
    try {
      request = this.#requests.of(operation, inputText, ticket);
    } catch {
      return fail("the input is not JSON");
    }
    if (request.declared) return request.declared;
    const scope = staticScope(request, request.facts);
    request.declared = scope.ok ? ok(this.#withReach(operation, scope.value)) : problemOf(scope.error);
    return request.declared;
  }

  #withReach(operation: OperationContract, named: readonly Declared[]): readonly Declared[] {
    const declared = [...named.map((each) => this.#forCores(each)), ...planOf(this.#contract, operation).reach];
    return declared.length > 0 ? declared : [NOTHING_LINKED];
  }

  /**
   * Every object that the request reads, as far as it can be determined with `read`.
   * @param readNew is asked for an object that `read` lacks and whose name contains an id of this request
   */
  resolve(
    ticket: TicketFacts & { readonly operation: string },
    inputText: string,
    read: ReadBytes,
    readNew?: ReadBytes,
    pages?: ReadPage,
  ): Failed | { readonly kind: "resolved"; readonly access: readonly Declared[]; readonly scope: Scope } {
    const operation = operationOf(this.#contract, ticket.operation);
    if (!operation) return { kind: "failed", reason: "thrown", detail: "the contract has no such operation" };
    const request = this.#requests.of(operation, inputText, ticket);
    const readAny: ReadBytes = (object) => {
      const bytes = read(object);
      return bytes === undefined && readNew && request.facts.hasOwnId(object) ? readNew(object) : bytes;
    };
    const scope = resolveScope(request, request.facts, this.#reader(readAny), this.#queries, pages);
    if (scope.kind === "failed") return failed(scope);
    const access = scope.reads.map((object) => this.#forCores(scope.access.get(object) ?? { object, mode: "read" }));
    return { kind: "resolved", access, scope };
  }

  /** The results of a read's queries, and the objects that it needs besides them. Undefined if one or a page is unusable. */
  pin(
    ticket: TicketFacts & { readonly operation: string },
    inputText: string,
    read: ReadBytes,
    pages: ReadPage,
  ): { readonly results: string; readonly objects: readonly string[] } | undefined {
    const operation = operationOf(this.#contract, ticket.operation);
    if (!operation) return undefined;
    const request = this.#requests.of(operation, inputText, ticket);
    const recorded: RecordedResults = {};
    const scope = resolveScope(request, request.facts, this.#reader(read), this.#queries, pages, recording(recorded));
    if (scope.kind === "failed" ? scope.check === "index" : scope.missing.length > 0) return undefined;
    if (scope.kind === "failed") recorded.limit = scope.detail;
    const results = textOfResults(recorded);
    // Rows that a query only compared depend on the pages, which differ between replicas.
    const objects = new Set<string>();
    this.resolve(ticket, inputText, (object) => {
      if (object === RESULTS_OBJECT) return results;
      objects.add(object);
      return read(object);
    });
    return { results, objects: [...objects] };
  }

  /** What the policies of these written objects look up, as far as it can be determined with `read`. */
  lookupsOf(
    principal: string,
    written: readonly (readonly [object: string, bytes: string | null])[],
    read: ReadBytes,
  ): string[] {
    const reader = this.#reader(read);
    return written.flatMap(([object, bytes]) => {
      const type = objectContractOf(this.#contract, object);
      if (!type?.lookups || bytes === null) return [];
      const subject = subjectOf(object, this.#parse(object, bytes).value);
      return [...lookupsOf(type, subject, userOf(principal), reader).values()].flat();
    });
  }

  /** The result of a part of a repair whose input {@link declare} has accepted. */
  repair(inputText: string, read: (object: string) => string | null): RepairOutput {
    return runRepair(this.#contract, JSON.parse(inputText) as RepairInput, read);
  }

  /** The index writes that follow from a handler's writes. They are complete once `read` has all of `reads`. */
  deriveIndexWrites(writes: readonly Write[], read: ReadBytes): Failed | DerivedWrites {
    const reader = this.#reader(read);
    try {
      const changes = writes.map(({ object, value }) => ({
        object,
        before: reader(object),
        after: this.#parse(object, value).value,
      }));
      const derived = deriveIndexWrites(this.#contract, changes, reader);
      if (derived.kind === "failed") return failed(derived);
      if (derived.missing.length === 0) {
        const stored = derived.writes.map(({ object, value }) => ({ object, value: canonicalJson(value) }));
        return { kind: "derived", reads: derived.reads, writes: stored };
      }
      const upcoming = derived.writes.flatMap(({ object, value }) => upcomingPages(object, value));
      return { kind: "derived", reads: derived.reads, writes: [], upcoming };
    } catch (error) {
      return failed(failureOf(error));
    }
  }

  /** If a write has the request's `$new` in its key: that ID, and the holders of the unique values that are made from it. */
  newNames(
    ticket: TicketFacts & { readonly operation: string },
    inputText: string,
    writes: readonly Write[],
  ): { readonly id: string; readonly holders: string[] } | undefined {
    const operation = operationOf(this.#contract, ticket.operation);
    const id = operation?.scoped ? this.#requests.of(operation, inputText, ticket).facts.usedNewId() : undefined;
    if (id === undefined || !writes.some(({ object }) => object.includes(id))) return undefined;
    const start = id.slice(0, UNGUESSABLE_DIGITS);
    const holders = writes.flatMap(({ object, value: bytes }) => {
      const type = objectContractOf(this.#contract, object);
      if (!type || !bytes.includes(start)) return [];
      const { value } = this.#parse(object, bytes);
      const isNew = (field: string): boolean => {
        const text = fieldValue(value, field);
        return typeof text === "string" && text.includes(start);
      };
      return uniqueEntriesOf(type).flatMap((entry) => (entry.fields.some(isNew) && holderOf(type, entry, value)) || []);
    });
    return { id, holders };
  }

  /** To a replica a deleted object still has a version, so creating it again is a write. Testers check that it was deleted. */
  #forCores({ object, mode }: Declared): Declared {
    return { object, mode: mode === "create" && objectContractOf(this.#contract, object)?.deletable ? "write" : mode };
  }

  #reader(read: ReadBytes): ReadObject {
    const values = new Map<string, unknown>();
    let total = 0;
    return (object) => {
      if (values.has(object)) return values.get(object);
      const bytes = read(object);
      if (bytes === undefined || bytes === null) return bytes;
      total += bytes.length;
      if (total > LIMITS.scopeBytesMax)
        throw new LimitExceeded(`the objects that the request reads have more than ${LIMITS.scopeBytesMax} bytes`);
      const { value } = this.#parse(object, bytes);
      values.set(object, value);
      return value;
    };
  }
}

const problemOf = ({ field, expected }: FieldProblem): Declaration => fail(`${field}: ${expected} expected`);

function failed({ check, detail, conflict }: DataFailure): Failed {
  if (check === "index") return { kind: "failed", reason: "thrown", detail: `${check}: ${detail}` };
  const failure: Failure = conflict ? conflictFailure(conflict, detail) : { kind: "limit", detail };
  return { kind: "failed", reason: "oversize", detail: failure.detail, failure };
}
