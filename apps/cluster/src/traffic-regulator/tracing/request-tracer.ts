/**
 * Makes a server span of each sampled exchange, and adds the request's hops after the answer. A standby that relays a request
 * has no hops, so the primary adds them under a server span of its own.
 */
import { PROBLEM_TYPE_BASE } from "@redoubt/protocol";
import { isRequestId, type RequestId, type RequestTraceSeen } from "@redoubt/shared";
import type { HttpRequest } from "../../adapters/http/message-stream.ts";
import type { OpenSpan, SpanAttributes, SpanExport, SpanTree } from "../../adapters/tracing/index.ts";
import type { Answer } from "../http/index.ts";
import type { Exchange, ExchangeTracer } from "../http/responder.ts";
import type { Route } from "../http/routing/routes.ts";
import type { ReadHops } from "./hop-reader.ts";
import { addHops, isComplete, newSpan } from "./hop-spans.ts";
import { TraceBudget } from "./trace-budget.ts";

/** The first read is early, because a busy regulator forgets hops within a second. The others wait for the masters. */
const READ_AFTER_MS = [50, 200, 750, 1_000, 250];
const UNTRACED: ReadonlySet<Route["kind"]> = new Set(["health", "ready", "openapi", "server"]);
const PROBLEM_START = `{"type":"${PROBLEM_TYPE_BASE}`;
const PROBLEM_NAME = /^[a-z-]{1,40}(?=")/;

export interface RequestTracerParts {
  readonly spans: SpanExport;
  /** Traces per second, once for clients with a key and once for all others. */
  readonly rateLimit: number;
  readonly onOverLimit: () => void;
  /** Any other name is the caller's text. */
  readonly isOperation: (name: string) => boolean;
  readonly readHops: ReadHops;
}

/** Undefined: the client has disconnected. */
type EndSpan = (answer: Answer | undefined) => void;

export class RequestTracer implements ExchangeTracer {
  readonly #parts: RequestTracerParts;
  /** Addresses are cheap, so they cannot use up the budget of the clients with a key. */
  readonly #budgets: Readonly<Record<"clients" | "others", TraceBudget>>;
  /** Each exports one answered exchange with the hops that are known. */
  readonly #awaitingHops = new Set<() => void>();
  #isClosed = false;

  constructor(parts: RequestTracerParts) {
    this.#parts = parts;
    this.#budgets = { clients: new TraceBudget(parts.rateLimit), others: new TraceBudget(parts.rateLimit) };
  }

  observe({ line, fields }: HttpRequest, route: Route, exchange: Exchange, share: string): Exchange {
    if (UNTRACED.has(route.kind)) return exchange;
    const from = Date.now();
    const open = this.#parts.spans.begin(fields.traceparent, from);
    if (!open) return exchange;
    if (!this.#budgets[share.startsWith("client ") ? "clients" : "others"].take(share, performance.now())) {
      this.#parts.onOverLimit();
      return exchange;
    }
    const { path, operation } = this.#describe(route);
    const span = newSpan(path === undefined ? line.method : `${line.method} ${path}`, from, {
      "http.request.method": line.method,
      ...(path !== undefined && { "http.route": path }),
      ...(operation !== undefined && { "redoubt.operation": operation }),
    });
    const end = this.#follow(open, span, route.kind !== "request");
    const { connection, sender } = exchange;
    return {
      sender: { ...sender, traceparent: open.traceparent },
      connection: {
        get exchange() {
          return connection.exchange;
        },
        set exchange(id) {
          connection.exchange = id;
        },
        answer(answer) {
          end(answer);
          connection.answer(answer);
        },
        onAbandoned: () => end(undefined),
      },
    };
  }

  /** For a request that a standby has sampled within its own budget. */
  observeRelayed(traceparent: string): EndSpan | undefined {
    const from = Date.now();
    const open = this.#parts.spans.begin(traceparent, from);
    return open && this.#follow(open, newSpan("relayed request", from), true);
  }

  async close(): Promise<void> {
    for (const finish of this.#awaitingHops) finish();
    this.#isClosed = true;
    await this.#parts.spans.close();
  }

  /** Paths are given as their templates, because parameters are input. */
  #describe(route: Route): { readonly path?: string; readonly operation?: string } {
    if (route.kind === "own") return route.route;
    if (route.kind === "request") return { path: "/v1/requests/{id}" };
    if (route.kind !== "operation") return {};
    const { operation } = route;
    return this.#parts.isOperation(operation)
      ? { path: `/v1/operations/${operation}`, operation }
      : { path: "/v1/operations/{operation}" };
  }

  #follow(open: OpenSpan, span: SpanTree, hasHops: boolean): EndSpan {
    const startedAt = performance.now();
    return (answer) => {
      if (this.#isClosed) return;
      span.to = span.from + (performance.now() - startedAt);
      span.isError = answer === undefined || answer.status >= 500;
      Object.assign(span.attributes, answer ? attributesOf(answer) : { "error.type": "client-disconnected" });
      const requestId = span.attributes["redoubt.request.id"];
      if (hasHops && isRequestId(requestId)) this.#awaitHops(open, span, requestId);
      else open.finish(span);
    };
  }

  #awaitHops(open: OpenSpan, span: SpanTree, requestId: RequestId): void {
    let known: RequestTraceSeen | undefined;
    let timer: NodeJS.Timeout;
    const finish = (): void => {
      if (!this.#awaitingHops.delete(finish)) return;
      clearTimeout(timer);
      if (known) addHops(span, known);
      open.finish(span);
    };
    const read = (round: number): void => {
      if (round === READ_AFTER_MS.length) return void finish();
      timer = setTimeout(read, READ_AFTER_MS[round], round + 1);
      this.#parts.readHops(requestId, (trace) => {
        known = trace ?? known;
        if (!trace || isComplete(trace)) finish();
      });
    };
    this.#awaitingHops.add(finish);
    timer = setTimeout(read, READ_AFTER_MS[0], 1);
  }
}

function attributesOf({ status, headers, bodyText }: Answer): SpanAttributes {
  const requestId = headers["redoubt-request-id"];
  const isProblem = status >= 400 && bodyText.startsWith(PROBLEM_START);
  const problem = isProblem ? PROBLEM_NAME.exec(bodyText.slice(PROBLEM_START.length))?.[0] : undefined;
  return {
    "http.response.status_code": status,
    ...(isRequestId(requestId) && { "redoubt.request.id": requestId }),
    ...(headers["idempotent-replayed"] === "true" && { "redoubt.replayed": true }),
    ...(problem !== undefined && { "redoubt.problem": problem }),
    ...(status >= 500 && { "error.type": problem ?? String(status) }),
  };
}
