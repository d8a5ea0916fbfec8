/**
 * A client of the protected service. Every call carries an idempotency key, so it is safe to retry: after a lost
 * connection, 408, 429, 502, 503 or 504 the client resends the same key, and the request takes effect at most once. Any
 * other response is returned as it is, including refusals and rejections. A 202 means that the request is held for
 * review until {@link Answer.held}; retry with the same key, or use {@link Client.lookUp}, to get the outcome.
 */

import { randomUUID } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { isRequestId, LIMITS } from "@redoubt/shared";
import { exchange, type HttpAnswer, openEndpoint } from "./http.ts";
import { isRetried, pauseBefore } from "./retry.ts";

export interface ClientOptions {
  /** `http://<address>:<port>` of the client API; nothing is ever sent anywhere else. */
  readonly url: string;
  /** A client key or an end user's token; absent for anonymous calls. */
  readonly key?: string;
  /** Source address, e.g. 127.9.0.7; absent = the system chooses. */
  readonly localAddress?: string;
  readonly connectionsMax?: number;
  /** The timeout of one attempt, in milliseconds, after which it is retried. */
  readonly attemptLimitMs?: number;
}

export interface CallOptions {
  /** Total time for all attempts, milliseconds. */
  readonly deadlineMs: number;
  /** Visible ASCII, at most 256 bytes; absent = a fresh one. */
  readonly idempotencyKey?: string;
  /** The caller's span as a W3C `traceparent` header, which every attempt carries. An invalid one is ignored. */
  readonly traceparent?: string | undefined;
}

/**
 * The service's type information. `createClient<typeof contract>(…)`, with an application's `contract.ts`, types the
 * inputs and replies of its operations.
 */
export interface Service {
  readonly operations: Readonly<Record<string, { readonly input: unknown; readonly output: unknown }>>;
}

/** The input or output type of a zod schema; unknown for anything else. */
type Written<Schema, Side extends "input" | "output"> = Schema extends {
  readonly _zod: { readonly [Key in Side]: infer Value };
}
  ? Value
  : unknown;
type OperationOf<Known extends Service> = keyof Known["operations"] & string;
type InputOf<Known extends Service, Name extends OperationOf<Known>> = Written<
  Known["operations"][Name]["input"],
  "input"
>;
type ReplyOf<Known extends Service, Name extends OperationOf<Known>> = Written<
  Known["operations"][Name]["output"],
  "output"
>;

/** A response from the service. With a retryable status, it is the last one received before the deadline. */
export interface Answer<Reply = unknown> {
  readonly kind: "answer";
  readonly status: number;
  /** The operation's reply; absent after a refusal or any other response. */
  readonly reply?: Reply;
  /** The name of the operation's refusal. It distinguishes a refusal from a cluster error with the same status. */
  readonly refusal?: string;
  /** Parsed JSON; the text itself when it is not JSON. */
  readonly body: unknown;
  readonly bodyText: string;
  readonly headers: IncomingHttpHeaders;
  readonly requestId: string | undefined;
  /** After 202: the request is quarantined, and runs only if a reviewer releases it in time. */
  readonly held?: Held;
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
  | { readonly state: "pending" | "rejected"; readonly requestId: string; readonly operation: string }
  | { readonly state: "held"; readonly requestId: string; readonly operation: string; readonly heldUntil: number }
  | {
      readonly state: "verified";
      readonly requestId: string;
      readonly operation: string;
      /** Status and body of the reply. */
      readonly status: number;
      readonly body: unknown;
    };

/** No attempt was answered before the deadline: whether it took effect is unknown, and the same key may be sent again. */
export interface NoAnswer {
  readonly kind: "no-answer";
  /** The last attempt's error. */
  readonly reason: string;
  readonly attempts: number;
  readonly idempotencyKey: string;
  readonly latencyMs: number;
}

export type Outcome<Reply = unknown> = Answer<Reply> | NoAnswer;

export interface Client<Known extends Service = Service> {
  call<Name extends OperationOf<Known>>(
    operation: Name,
    input: InputOf<Known, Name>,
    options: CallOptions,
  ): Promise<Outcome<ReplyOf<Known, Name>>>;
  /** Sends `bodyText` as it stands, JSON or not. */
  callText(operation: string, bodyText: string, options: CallOptions): Promise<Outcome>;
  /**
   * `GET /v1/requests/{id}`. After 200 the body is a {@link RequestStatus}. Unknown requests and those of other clients
   * both get 404; 403 means that the client is blocked and the request is no longer held.
   */
  lookUp(requestId: string, options: Pick<CallOptions, "deadlineMs" | "traceparent">): Promise<Outcome>;
  /** Closes the kept-alive connections. */
  close(): void;
}

const CONNECTIONS_MAX = 64;
const ATTEMPT_LIMIT_MS = 10_000;
const TRACEPARENT = /^[\x21-\x7e]{55,256}$/;
const OPERATION = /^[A-Za-z0-9._~-]{1,100}$/;

/** Throws RangeError naming the option at fault. */
export function createClient<Known extends Service = Service>(options: ClientOptions): Client<Known> {
  const endpoint = openEndpoint({ ...options, connectionsMax: options.connectionsMax ?? CONNECTIONS_MAX });
  const attemptLimitMs = options.attemptLimitMs ?? ATTEMPT_LIMIT_MS;
  if (!(attemptLimitMs > 0)) throw new RangeError(`attemptLimitMs is ${attemptLimitMs}, expected more than 0`);

  async function callText(operation: string, bodyText: string, call: CallOptions): Promise<Outcome> {
    if (!OPERATION.test(operation))
      throw new RangeError(`operation is ${JSON.stringify(operation)}, expected its name`);
    // JSON.stringify returns undefined for undefined and for functions.
    if (typeof bodyText !== "string") throw new RangeError(`input is ${String(bodyText)}, expected a JSON value`);
    const idempotencyKey = checkKey(call.idempotencyKey ?? randomUUID());
    return repeat(`/v1/operations/${operation}`, bodyText, idempotencyKey, call);
  }

  async function repeat(
    path: string,
    bodyText: string | undefined,
    idempotencyKey: string,
    { deadlineMs, traceparent }: CallOptions,
  ): Promise<Outcome> {
    if (Number.isNaN(deadlineMs) || typeof deadlineMs !== "number")
      throw new RangeError(`deadlineMs is ${String(deadlineMs)}, expected milliseconds`);
    const headers: Record<string, string> = bodyText === undefined ? {} : { "idempotency-key": idempotencyKey };
    // A value that is not allowed in a header would fail the call.
    if (typeof traceparent === "string" && TRACEPARENT.test(traceparent)) headers.traceparent = traceparent;
    const startedAt = performance.now();
    const elapsed = (): number => performance.now() - startedAt;
    for (let attempts = 1; ; attempts++) {
      const limitMs = Math.min(attemptLimitMs, deadlineMs - elapsed());
      const tried = await tryOnce(() => exchange(endpoint, path, bodyText, headers, limitMs));
      const done = { attempts, idempotencyKey, latencyMs: elapsed() };
      const answer = tried.ok ? readAnswer(tried.answer) : undefined;
      // A refusal is final whatever its status: the same key would get it again.
      if (answer && (answer.refusal !== undefined || !isRetried(answer.status))) return { ...answer, ...done };
      const pauseMs = pauseBefore({
        attempts,
        leftMs: deadlineMs - elapsed(),
        chance: Math.random(),
        retryAfter: tried.ok ? tried.answer.headers["retry-after"] : undefined,
        wallMs: Date.now(),
      });
      if (pauseMs === undefined) {
        return tried.ok
          ? { ...readAnswer(tried.answer), ...done }
          : { kind: "no-answer", reason: tried.reason, ...done };
      }
      await pause(pauseMs);
    }
  }

  return {
    callText,
    call: async (operation, input, call) => withReply(await callText(operation, JSON.stringify(input), call)),
    lookUp(requestId, call) {
      if (!isRequestId(requestId))
        throw new RangeError(`requestId is ${JSON.stringify(requestId)}, expected 64 hexadecimal digits`);
      return repeat(`/v1/requests/${requestId}`, undefined, "", call);
    },
    close: () => endpoint.agent.destroy(),
  };
}

/** The service has checked the reply against the contract. */
const withReply = <Reply>(outcome: Outcome): Outcome<Reply> =>
  (outcome.kind === "answer" && outcome.status === 200
    ? { ...outcome, reply: outcome.body }
    : outcome) as Outcome<Reply>;

function checkKey(key: string): string {
  if (!/^[\x21-\x7e]+$/.test(key) || key.length > LIMITS.idempotencyKeyBytesMax) {
    throw new RangeError(
      `idempotencyKey is ${JSON.stringify(key.slice(0, 80))}, expected 1 … ${LIMITS.idempotencyKeyBytesMax} visible ASCII characters`,
    );
  }
  return key;
}

type Tried = { readonly ok: true; readonly answer: HttpAnswer } | { readonly ok: false; readonly reason: string };

/** Any transport failure leads to a retry and is never thrown to the caller. */
async function tryOnce(attempt: () => Promise<HttpAnswer>): Promise<Tried> {
  try {
    return { ok: true, answer: await attempt() };
  } catch (error) {
    return { ok: false, reason: reasonOf(error) };
  }
}

/** When every address of a host name fails, the enclosing error has no message; use the inner ones. */
function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join("; ");
  return error instanceof Error ? error.message : String(error);
}

function readAnswer({
  status,
  headers,
  bodyText,
}: HttpAnswer): Omit<Answer, "attempts" | "idempotencyKey" | "latencyMs"> {
  const requestId = headers["redoubt-request-id"];
  const body = parse(bodyText);
  const refusal = status >= 400 ? refusalOf(body) : undefined;
  return {
    kind: "answer",
    status,
    headers,
    bodyText,
    body,
    ...(refusal === undefined ? {} : { refusal }),
    ...(status === 202 ? { held: readHeld(headers, body) } : {}),
    requestId: typeof requestId === "string" ? requestId : undefined,
    replayed: headers["idempotent-replayed"] === "true",
  };
}

function refusalOf(body: unknown): string | undefined {
  const { type } = (body ?? {}) as { readonly type?: unknown };
  return typeof type === "string" ? /^urn:redoubt:[^:]+:([^:]+)$/.exec(type)?.[1] : undefined;
}

function readHeld({ location = "" }: IncomingHttpHeaders, body: unknown): Held {
  const { heldUntil } = (body ?? {}) as { readonly heldUntil?: unknown };
  return { location, until: typeof heldUntil === "number" ? heldUntil : undefined };
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
