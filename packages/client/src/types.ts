/** The client's public types. They must compile without the types of Node.js. */
import type { InputOf, OperationOf, RefusalOf, ReplyOf, Service } from "./contract-types.ts";

type Key = string | null | undefined;

export interface ClientOptions {
  /**
   * The client API's `http` or `https` URL, which may have a base path. A page may pass only a path, such as `/api`.
   * Nothing is ever sent anywhere else.
   */
  readonly url: string;
  /** A client key or an end user's token; absent for anonymous calls. A function is asked once for each call. */
  readonly key?: string | (() => Key | Promise<Key>) | undefined;
  /** The timeout of one attempt, in milliseconds, after which it is retried. */
  readonly attemptLimitMs?: number;
  /** Sends the requests instead of the global `fetch` or, in Node.js, `node:http`. */
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /** Node.js only: the source address, e.g. 127.9.0.7; absent = the system chooses. */
  readonly localAddress?: string;
  /** Node.js only: the PEM certificates to trust instead of the default authorities. */
  readonly ca?: string;
  /** Node.js only; `fetch` manages its own connections. */
  readonly connectionsMax?: number;
}

export interface CallOptions {
  /** Total time for all attempts, milliseconds; 30 seconds by default. */
  readonly deadlineMs?: number;
  /** Stops waiting and retrying. A request that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** Visible ASCII, at most 256 bytes; absent = a fresh one. */
  readonly idempotencyKey?: string;
  /** The caller's span as a W3C `traceparent` header, which every attempt carries. An invalid one is ignored. */
  readonly traceparent?: string | undefined;
}

/** By lower-case name. A page on another origin sees only the headers that CORS exposes. */
export type ResponseHeaders = Record<string, string | undefined> & { "set-cookie"?: string[] | undefined };

export type ConstraintKind = "key" | "unique" | "overlap" | "transition" | "immutable" | "predicate";

/** What a 409 `duplicate` or `invariant` says about its cause. Absent from every other response. */
export interface ConflictFields {
  /** `key` if the object exists already, or else the name of the unique entry or invariant. */
  readonly constraint?: string;
  readonly constraintKind?: ConstraintKind;
  readonly objectType?: string;
}

/** A response from the service. With a retryable status, it is the last one received before the deadline. */
export interface Answer<Reply = unknown, Refusal extends string = string> extends ConflictFields {
  readonly kind: "answer";
  readonly status: number;
  /** The operation's reply; absent after a refusal or any other response. */
  readonly reply?: Reply;
  /** The name of the operation's refusal. It distinguishes a refusal from a cluster error with the same status. */
  readonly refusal?: Refusal;
  /** Parsed JSON; the text itself when it is not JSON. */
  readonly body: unknown;
  readonly bodyText: string;
  readonly headers: ResponseHeaders;
  readonly requestId: string | undefined;
  /** After 202: the request is quarantined, and runs only if a reviewer releases it in time. */
  readonly held?: Held;
  /** How long the service asked the caller to wait (`Retry-After`), in milliseconds. */
  readonly retryAfterMs?: number;
  /** The response was replayed for an idempotency key that had already been answered. */
  readonly replayed: boolean;
  readonly attempts: number;
  /** The key that all attempts carried; empty for a status lookup. */
  readonly idempotencyKey: string;
  /** From the first attempt to the answer, milliseconds. */
  readonly latencyMs: number;
}

export interface Held {
  /** The path of the request's status, which {@link Client.lookUp} queries. */
  readonly location: string;
  /** When the request will be rejected, in milliseconds since 1970. Undefined if the response omits it. */
  readonly until: number | undefined;
}

/** A request's status, as reported to its owner. */
export type RequestStatus =
  | {
      readonly state: "pending" | "rejected";
      readonly requestId: string;
      readonly operation: string;
      /** Set if a reviewer has run it after its rejection. The state is that of this run. */
      readonly runId?: string;
    }
  | { readonly state: "held"; readonly requestId: string; readonly operation: string; readonly heldUntil: number }
  | {
      readonly state: "verified";
      readonly requestId: string;
      readonly operation: string;
      /** Set if a reviewer has run it after its rejection. The reply is that of this run. */
      readonly runId?: string;
      /** Status and body of the reply. */
      readonly status: number;
      readonly body: unknown;
    };

/** No attempt was answered before the deadline: whether it took effect is unknown, and the same key may be sent again. */
export interface NoAnswer {
  readonly kind: "no-answer";
  /** Why the attempts failed, or the signal's reason. */
  readonly reason: string;
  /** The call's signal ended it. */
  readonly aborted?: true;
  readonly attempts: number;
  readonly idempotencyKey: string;
  readonly latencyMs: number;
}

export type Outcome<Reply = unknown, Refusal extends string = string> = Answer<Reply, Refusal> | NoAnswer;

export interface Client<Known extends Service = Service> {
  call<Name extends OperationOf<Known>>(
    operation: Name,
    input: InputOf<Known, Name>,
    options?: CallOptions,
  ): Promise<Outcome<ReplyOf<Known, Name>, RefusalOf<Known, Name>>>;
  /** Like `call`, but returns the reply itself. Throws the reason of an aborted signal, or else a `CallError`. */
  run<Name extends OperationOf<Known>>(
    operation: Name,
    input: InputOf<Known, Name>,
    options?: CallOptions,
  ): Promise<ReplyOf<Known, Name>>;
  /** The refusal for which `run` of this operation threw `error`; undefined for any other error. */
  refusalOf<Name extends OperationOf<Known>>(operation: Name, error: unknown): RefusalOf<Known, Name> | undefined;
  /** Sends `bodyText` as it stands, JSON or not. */
  callText(operation: string, bodyText: string, options?: CallOptions): Promise<Outcome>;
  /**
   * `GET /v1/requests/{id}`. After 200 the body is a {@link RequestStatus}. Unknown requests and those of other clients
   * both get 404; 403 means that the client is blocked and the request is no longer held.
   */
  lookUp(requestId: string, options?: Omit<CallOptions, "idempotencyKey">): Promise<Outcome>;
  /** Closes the kept-alive connections. */
  close(): void;
}
