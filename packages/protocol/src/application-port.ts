/**
 * The interface through which the cores see the protected application, so that they import neither the contract package
 * nor the developer's code. Each component's driver builds its own from the contract's JSON and trusts no other
 * component's (docs/internals/protocol.md §3). It never runs the application.
 */
import type {
  DerivedRead,
  Failure,
  IndexFinding,
  LoggedAccess,
  ObjectClusterNumber,
  RequestId,
  Result,
  Secret,
  ServerName,
  TicketBody,
  Verdict,
} from "@redoubt/shared";

/** `write` replaces an object, `create` makes an absent one; both include reading it. */
export type AccessMode = "read" | "write" | "create";

export interface DeclaredAccess {
  readonly object: string;
  readonly mode: AccessMode;
  /**
   * `object` is only a name prefix, and stored data decides which objects the request touches. `query`: those returned
   * by {@link DataPort.resolve}. `index`: any, because index maintenance depends on what the handler writes.
   */
  readonly prefix?: "query" | "index";
}

/** The ticket fields from which `$user`, `$new` and `$now` are derived. */
export type TicketFacts = Pick<TicketBody, "principal" | "now"> & { readonly seed: string };

/** An object's bytes; null: it does not exist; undefined: the caller does not have it. */
export type ReadBytes = (object: string) => string | null | undefined;

export interface ObjectWrite {
  readonly object: string;
  /** Stored bytes. */
  readonly value: string;
}

export interface DataFailure {
  readonly kind: "failed";
  readonly reason: "oversize" | "thrown";
  readonly detail: string;
  /** Set if testers can verify it. */
  readonly failure?: Failure;
}

export interface ResolvedScope {
  /** The objects that application code may see: no index pages, and no rows that a query only compared. */
  readonly access: { has(object: string): boolean };
  /** What each lookup and query found. Cores only pass it on. */
  readonly results: unknown;
  /** What policies need, such as the objects that only they look up. Cores only pass it on. */
  readonly policy?: { readonly lookups: { has(object: string): boolean } } | undefined;
}

/** Pages and counts by name. They are JSON values that never change; null: there is none. */
export interface IndexPages {
  get(page: string): unknown;
  set(page: string, value: unknown): void;
}

/** A page of the local index with this definition. Undefined: the caller cannot use that index at present. */
export type ReadPage = (definition: string, page: string) => unknown;

/** The bytes of an object, and of the record that an index build left for it. Null stands for what does not exist. */
export interface IndexedRow {
  readonly object: string | null;
  readonly record: string | null;
}

/** Compares an index with the objects. A sign of -1 takes back what was counted. All but `result` throw if a page is malformed. */
export interface IndexAuditPort {
  countRow(key: string, row: IndexedRow, sign: 1 | -1): void;
  countPage(page: string, value: unknown, sign: 1 | -1): void;
  /** These check the present tree, and count nothing. */
  findRow(pages: IndexPages, key: string, row: IndexedRow): void;
  findPage(pages: IndexPages, page: string): void;
  result(): IndexFinding;
}

/** An index that each replica keeps itself (ADR 0059). */
export interface LocalIndexPort {
  /** Name prefixes, which a row's key follows. */
  readonly objects: string;
  readonly records: string | undefined;
  /** Entries that are already as they should be stay. Throws if a page is malformed. */
  update(pages: IndexPages, key: string, before: IndexedRow, after: IndexedRow): void;
  readonly title: string;
  audit(salt: string): IndexAuditPort;
  /** Whether the index is damaged if this page is asked for and does not exist. */
  mustExist(page: string): boolean;
  heapBytesOf(value: unknown): number;
}

/**
 * Queries, references and indexes (ADR 0029). All methods are pure and total. Their results are complete once `read` has every
 * object that they name; until then the caller loads what it lacks and asks again.
 */
export interface DataPort {
  /**
   * Every object that the request reads, including index pages, and what it may do to each.
   * @param readNew is asked for an object that `read` lacks and whose name contains an id derived from the ticket's seed
   * @param pages is needed by an operation that queries a local index, whose pages are not among the objects
   */
  resolve(
    ticket: TicketFacts & Pick<TicketBody, "operation">,
    inputText: string,
    read: ReadBytes,
    readNew?: ReadBytes,
    pages?: ReadPage,
  ):
    | DataFailure
    | { readonly kind: "resolved"; readonly access: readonly DeclaredAccess[]; readonly scope?: ResolvedScope };
  /** The writes to index objects that follow from a handler's writes, and the index objects that they depend on. */
  deriveIndexWrites(
    writes: readonly ObjectWrite[],
    read: ReadBytes,
  ):
    | DataFailure
    | {
        readonly kind: "derived";
        readonly reads: readonly string[];
        readonly writes: readonly ObjectWrite[];
        /** While some of `reads` are missing: pages that the next splits will create, which are worth the same fetch. */
        readonly upcoming?: readonly string[];
      };
  /** The results of a read's queries, and the objects that it needs besides them. Undefined if one or a page is unusable. */
  pin?(
    ticket: TicketFacts & Pick<TicketBody, "operation">,
    inputText: string,
    read: ReadBytes,
    pages: ReadPage,
  ): { readonly results: string; readonly objects: readonly string[] } | undefined;
  /** The definitions of this version's local indexes. */
  readonly localIndexes?: readonly string[];
  /** The definition may be of any version. */
  openIndex?(definition: string): LocalIndexPort;
  /** If the request's writes create an object with `$new` in its key: that ID, and the unique values that contain it. */
  newNames?(
    ticket: TicketFacts & Pick<TicketBody, "operation">,
    inputText: string,
    writes: readonly ObjectWrite[],
  ): { readonly id: string; readonly holders: readonly string[] } | undefined;
  /** Runs a part of a repair, whose input {@link ApplicationPort.evaluateAccess} has accepted. Index writes are left out. */
  repair(
    inputText: string,
    read: (object: string) => string | null,
  ): { readonly reply: { readonly status: number; readonly body: string }; readonly writes: readonly ObjectWrite[] };
}

/**
 * All methods are pure and total: they never throw, whatever the texts hold (they come from clients).
 *
 * The operation {@link GENESIS_OPERATION} belongs to every application: its input is {@link genesisInput}, its access
 * `create` of every object listed there; an object that the contract's genesis does not have is an error.
 */
export interface ApplicationPort {
  /** Content address of the bundle: what tickets name. */
  readonly version: string;
  /** It is loaded only for dry runs, and may never be deployed. */
  readonly isCandidate?: boolean;
  /** Objects an operation with this input (canonical JSON text) may touch, each once. The error says which field is wrong. */
  evaluateAccess(operation: string, inputText: string, ticket?: TicketFacts): Result<readonly DeclaredAccess[], string>;
  /** Needed by operations that declare a prefix. */
  readonly data?: DataPort;
  /** Object cluster of an object by its correlation key; undefined when no object type of the contract has such names. */
  clusterOf(object: string): ObjectClusterNumber | undefined;
  isReadOnly(operation: string): boolean;
  /** Trusted code computes its whole result. */
  hasNoHandler?(operation: string): boolean;
  /** The object cluster of the request record where the contract names one; undefined: the lowest one accessed. */
  homeOf(operation: string, inputText: string): ObjectClusterNumber | undefined;
  /** How long one execution may take, in milliseconds. */
  deadlineMsOf(operation: string): number;
  /** Canonical JSON text of an object's first value; undefined when it is not in the contract's genesis. */
  genesisValue(object: string): string | undefined;
}

/** The internal request that creates the initial objects, one request per object cluster. */
export const GENESIS_OPERATION = "genesis";

/** Canonical input text of {@link GENESIS_OPERATION} for these objects (ascending, plain names). */
export const genesisInput = (objects: readonly string[]): string => JSON.stringify({ objects });

/** Canonical JSON text of a reply; `bodyText` is the body's canonical JSON text. */
export const composeReply = (status: number, bodyText: string): string => `{"body":${bodyText},"status":${status}}`;

/** The only reply to {@link GENESIS_OPERATION}. */
export const GENESIS_REPLY = composeReply(200, "null");

/** One object of a change as an acceptance test sees it; bytes are canonical JSON text, null: the object does not exist. */
export interface TestedRead {
  readonly object: string;
  readonly bytes: string | null;
}

export interface TestedWrite {
  readonly object: string;
  readonly before: string | null;
  readonly after: string;
}

/** Run the acceptance test on this record outside the core; answered exactly once by an {@link AcceptanceTestedInput}. */
export interface AcceptanceTestEffect {
  readonly kind: "test";
  /** Identifies the test; unique among outstanding tests. */
  readonly test: string;
  /** The server that produced the change, for detecting patterns across many of its replies. */
  readonly executionServer: ServerName;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly applicationVersion: string;
  readonly operation: string;
  readonly input: string;
  readonly principal: string;
  /** Admission time of the request, milliseconds since 1970. */
  readonly now: number;
  readonly seed: string;
  readonly reads: readonly TestedRead[];
  readonly writes: readonly TestedWrite[];
  /** Everything this server saw accessed under the ticket: one outside the access templates fails the test. */
  readonly accesses: readonly LoggedAccess[];
  /** The only strings that the leak check looks for. By default it looks for all that this server knows. */
  readonly secrets?: readonly Secret[];
  /** The test gets a multiple of its time limit, because it may have passed just within that limit elsewhere. */
  readonly isPatient?: boolean;
  /** An earlier release took the change, and may have answered it after other checks than today's. */
  readonly isFormer?: boolean;
  /** Canonical JSON text of {status, body}. */
  readonly reply: string;
}

/** Compute the reply of a derived read outside the core; answered exactly once by a {@link DerivedInput}. */
export interface DeriveEffect {
  readonly kind: "derive";
  /** Unique among outstanding reads. */
  readonly name: string;
  readonly read: DerivedRead;
  /** The objects and {@link ResolvedScope.results} of its access list, which is not evaluated again. */
  readonly versions: readonly TestedRead[];
  readonly results: unknown;
  readonly policy?: unknown;
  /** Including index pages. */
  readonly objectsRead: number;
}

export type DerivedOutcome =
  /** Canonical JSON text of {status, body}. */
  | { readonly kind: "reply"; readonly text: string }
  | { readonly kind: "failed"; readonly check: string; readonly detail: string }
  /** It was not run. */
  | { readonly kind: "declined" };

export interface DerivedInput {
  readonly kind: "derived";
  readonly name: string;
  readonly outcome: DerivedOutcome;
}

/** Another application version has been loaded, so the requests that it admitted can be served. */
export interface ApplicationLoadedInput<Version extends ApplicationPort = ApplicationPort> {
  readonly kind: "loaded";
  readonly application: Version;
}

export interface AcceptanceTestedInput {
  readonly kind: "tested";
  readonly test: string;
  readonly verdict: Verdict;
}
