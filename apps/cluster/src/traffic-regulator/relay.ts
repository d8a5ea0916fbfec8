/**
 * Relays clients' requests from a standby regulator to the primary (ADR 0040). They travel as messages on the regulators'
 * mutual-TLS links, with the client's address in a field that no client can write. The standby parses and validates
 * them; authentication, blocks and rate limits are the primary's.
 */
import { randomUUID } from "node:crypto";
import { type AdmitRequest, type KnownRegulator, problemResponse } from "@redoubt/protocol";
import type { RelayReplyMessage, RelayRequestMessage, ServerName } from "@redoubt/shared";
import type { Answer, LookUpRequest } from "./http/client-api.ts";
import type { Sender } from "./http/sender.ts";
import type { RequestTracer } from "./tracing/request-tracer.ts";

type Send = (to: ServerName, message: RelayRequestMessage | RelayReplyMessage) => void;

/** Longer than the primary lets a client wait, so it applies only when a link has dropped the request or its reply. */
const REPLY_TIMEOUT_MS = 15_000;

export const NO_PRIMARY = problemResponse("not-ready", {
  detail: "No primary traffic regulator is reachable. The request was not executed.",
  retryAfterSeconds: 1,
});
const PRIMARY_LOST = problemResponse("outcome-unknown", {
  detail: "The primary traffic regulator stopped answering. Retry with the same Idempotency-Key.",
  retryAfterSeconds: 1,
});

/** The standby's side. */
export class RelayClient {
  readonly #send: Send;
  readonly #respond: (exchange: string, answer: Answer) => void;
  /** Replies to an earlier process of this regulator may still be on their way. */
  readonly #prefix = `${randomUUID().slice(0, 8)}/`;
  /** By exchange, oldest first. */
  readonly #waiting = new Map<string, { readonly sentAt: number; readonly ifLost: Answer }>();
  #primary: KnownRegulator | undefined;

  constructor(send: Send, respond: (exchange: string, answer: Answer) => void) {
    this.#send = send;
    this.#respond = respond;
  }

  get isReady(): boolean {
    return this.#primary?.role === "primary" && this.#primary.isReady;
  }

  /** Sets the primary, and answers the requests whose replies can no longer be expected. */
  follow(primary: KnownRegulator | undefined): void {
    const isSame = primary?.epoch === this.#primary?.epoch;
    this.#primary = primary;
    const overdueAt = performance.now() - REPLY_TIMEOUT_MS;
    // Answering can admit the connection's next request, which must not be failed too.
    for (const [exchange, { sentAt, ifLost }] of isSame ? this.#waiting : [...this.#waiting]) {
      if (isSame && sentAt > overdueAt) return;
      if (this.#waiting.delete(exchange)) this.#respond(exchange, ifLost);
    }
  }

  admit(request: AdmitRequest): void {
    this.#relay("admit", request, PRIMARY_LOST);
  }

  lookUp(request: LookUpRequest): void {
    this.#relay("lookUp", request, NO_PRIMARY);
  }

  abandon(exchange: string): void {
    if (this.#waiting.delete(exchange) && this.#primary)
      this.#send(this.#primary.server, { kind: "relayRequest", id: this.#prefix + exchange, action: "abandon" });
  }

  take({ id, status, headers, bodyText }: RelayReplyMessage): void {
    const exchange = id.slice(this.#prefix.length);
    if (id.startsWith(this.#prefix) && this.#waiting.delete(exchange))
      this.#respond(exchange, { status, headers, bodyText });
  }

  #relay(action: "admit" | "lookUp", request: AdmitRequest | LookUpRequest, ifLost: Answer): void {
    const { exchange } = request;
    if (this.#primary?.role !== "primary") {
      this.#respond(exchange, NO_PRIMARY);
      return;
    }
    this.#waiting.set(exchange, { sentAt: performance.now(), ifLost });
    this.#send(this.#primary.server, { kind: "relayRequest", id: this.#prefix + exchange, action, request });
  }
}

/** Where the primary passes relayed requests. */
export interface RelayTarget {
  admit(request: AdmitRequest): void;
  lookUp(request: LookUpRequest): void;
  abandon(exchange: string): void;
  readonly tracer?: Pick<RequestTracer, "observeRelayed"> | undefined;
}

/** The primary's side. */
export class RelayServer {
  readonly #send: Send;
  readonly #target: RelayTarget;
  readonly #open = new Map<string, { readonly from: ServerName; readonly id: string; readonly send: Send }>();

  constructor(send: Send, target: RelayTarget) {
    this.#send = send;
    this.#target = target;
  }

  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  /** @param isServing false if this regulator is not the primary: a request is never relayed twice */
  take(from: ServerName, { id, action, request }: RelayRequestMessage, isServing: boolean): void {
    const exchange = `relayed ${from} ${id}`;
    if (action === "abandon") {
      if (this.#open.delete(exchange)) this.#target.abandon(exchange);
      return;
    }
    const { tracer } = this.#target;
    const send = tracer && action === "admit" ? this.#traced(tracer, request as Sender) : this.#send;
    this.#open.set(exchange, { from, id, send });
    if (!isServing) this.respond(exchange, NO_PRIMARY);
    else if (action === "admit") this.#target.admit({ ...(request as AdmitRequest), exchange });
    else this.#target.lookUp({ ...(request as LookUpRequest), exchange });
  }

  /** False if the exchange is not a relayed one. */
  respond(exchange: string, { status, headers, bodyText }: Answer): boolean {
    const open = this.#open.get(exchange);
    if (!open) return false;
    this.#open.delete(exchange);
    open.send(open.from, { kind: "relayReply", id: open.id, status, headers, bodyText });
    return true;
  }

  #traced(tracer: NonNullable<RelayTarget["tracer"]>, { traceparent }: Sender): Send {
    const endSpan = typeof traceparent === "string" && tracer.observeRelayed(traceparent);
    if (!endSpan) return this.#send;
    return (to, reply) => {
      endSpan(reply as RelayReplyMessage);
      this.#send(to, reply);
    };
  }
}
