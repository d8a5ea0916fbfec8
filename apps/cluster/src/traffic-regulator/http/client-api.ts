/**
 * The client HTTP API. It turns requests into inputs of the regulator's core, and the core's `respond` effects into responses. It
 * routes, throttles by cost, and parses and validates the input; authentication and admission are up to the core.
 */
import { type AdmitRequest, normaliseAddress, problemResponse, SHED_RESPONSE } from "@redoubt/protocol";
import { LIMITS } from "@redoubt/shared";
import { type ClientCertificate, certificateUrl } from "../../adapters/certificates/certificate-files.ts";
import { type Answer, httpProblemResponse } from "../../adapters/http/http-problems.ts";
import { METHODS } from "../../adapters/http/request-line.ts";
import type { HttpRequest } from "../../adapters/http/message-stream.ts";
import { type OwnRoute, RouteTable } from "../../applications/routes/route-table.ts";
import { type Backlog, Backlogs } from "./backlogs.ts";
import { clientAddress, TrustedProxies } from "./client-address.ts";
import type { Connection } from "./connection.ts";
import { type Charge, COST_CAPACITY, FairShare, requestCost } from "./fair-share.ts";
import { HttpServer, type HttpServerLimits } from "./http-server.ts";
import { checkInput, type RequestInput, tooLarge, type ValidateInput } from "./request-input.ts";
import type { ExchangeTracer, Responder } from "./responder.ts";
import { chargedPart, type IncomingWebhooks, webhookBytesMax } from "./routing/incoming-webhooks.ts";
import { Pages } from "./routing/pages.ts";
import { errorAnswer, routeAnswer } from "./routing/route-answer.ts";
import { operationInput, routeInput, withPublicUrl } from "./routing/route-input.ts";
import { findRoute, type Route } from "./routing/routes.ts";
import { type Sender, senderOf } from "./sender.ts";
import { unsupportedHeader } from "./unsupported-headers.ts";

export interface LookUpRequest {
  readonly exchange: string;
  readonly credentialDigest?: string;
  readonly authorization?: string;
  readonly address: string;
  readonly requestId: string;
}

/** What the API needs from the process around the core. */
export interface ClientApiPorts {
  /** A request for the core; answered by {@link ClientApi.respond} with the same exchange. */
  admit(request: AdmitRequest & Pick<Sender, "traceparent">): void;
  /** `GET /v1/requests/{id}`; answered the same way. */
  lookUp(request: LookUpRequest): void;
  /** The client disconnected before it got a response. */
  abandon(exchange: string): void;
  isReady(): boolean;
  readonly validateInput: ValidateInput;
  readonly webhooks?: Pick<IncomingWebhooks, "receive">;
  /** The client that has this key. Senders without a known key share capacity by address. */
  clientOf?(credentialDigest: string): string | undefined;
  /** A request was refused for lack of capacity or as an invalid webhook, without reaching the core. */
  onThrottled?(answer: Answer): void;
  readonly tracer?: ExchangeTracer | undefined;
}

export interface ClientApiConfiguration {
  readonly host: string;
  /** Further addresses, on the same port. */
  readonly otherHosts?: readonly string[];
  /** If set, the port also accepts TLS. */
  readonly certificate?: ClientCertificate | undefined;
  /** 0: any free one. */
  readonly port: number;
  /** The contract's routes, CORS and errors. Read for each request: versions change while it serves. */
  readonly ownRoutes?: RouteTable;
  /** Fills `publicUrl()` fields. Default: the certificate's name, otherwise the address on which it listens. */
  readonly publicUrl?: string | undefined;
  /** OpenAPI document, served as it is. Read for each request. */
  readonly openApi: unknown;
  /** Addresses and networks of proxies whose forwarding headers are trusted. */
  readonly trustedProxies?: readonly string[];
  readonly limits?: Partial<ClientApiLimits>;
}

export interface ClientApiLimits extends HttpServerLimits {
  /** Exchanges waiting for an answer at a time. */
  readonly exchangesMax: number;
}

/** Limits of the client API's HTTP server. @limit HTTP connections */
export const CLIENT_API_LIMITS: ClientApiLimits = {
  /** Request body; a larger one gets 413 `too-large`. */
  bodyBytesMax: LIMITS.inputBytesMax,
  /** Request line and headers together; more gets 414 `target-too-long` or 431 `header-too-large`. */
  headerBytesMax: 16 * 1024,
  /** Timeout for receiving the headers; then 408 `request-timeout`. */
  headersTimeoutMs: 10_000,
  /** Timeout for receiving the whole request; then 408 `request-timeout`. */
  requestTimeoutMs: 15_000,
  /** Keep-alive timeout of an idle connection. */
  keepAliveMs: 65_000,
  /** Buffered bytes of all incomplete requests; more gets 503 `overloaded`. */
  heldBytesMax: 256 * 1024 * 1024,
  /** Timeout for the client to read a response; then the connection is closed. */
  answerTimeoutMs: 60_000,
  /** Lingering close: how long input is read and discarded after the last response. */
  lingerMs: 30_000,
  /** Lingering close: idle time after which it ends early. */
  lingerSilenceMs: 5_000,
  /** Open connections; more get 503 `overloaded`. As many may wait to be accepted, up to `net.core.somaxconn`. */
  connectionsMax: 10_000,
  /** Requests that are waiting for a response; more get 503 `overloaded`. */
  exchangesMax: 16_384,
};

export type { Answer } from "../../adapters/http/http-problems.ts";

export interface ClientApi {
  /** Where it listens. */
  readonly url: string;
  readonly port: number;
  /** Responds to an exchange; ignored if it was already answered or abandoned. */
  respond(exchange: string, answer: Answer): void;
  /** Applies to new connections. */
  renewCertificate(certificate: ClientCertificate): void;
  /** Frees the address, and goes on serving the open connections for up to two seconds. */
  drain(): Promise<void>;
  /** Stops accepting connections, closes the idle ones, and resolves when all are closed. */
  close(): Promise<void>;
}

export async function openClientApi(configuration: ClientApiConfiguration, ports: ClientApiPorts): Promise<ClientApi> {
  const limits = { ...CLIENT_API_LIMITS, ...configuration.limits };
  const exchanges = new Exchanges(configuration, ports, limits);
  const server = new HttpServer(limits, exchanges, configuration.certificate);
  const port = await listenAtAll(server, configuration, exchanges).catch(async (error: unknown) => {
    // Bind all addresses or none: another process may be waiting for the first one.
    await server.close();
    throw error;
  });
  return {
    url: plainUrl(configuration.host, port),
    port,
    respond: (exchange, answer) => exchanges.respond(exchange, answer),
    renewCertificate: (certificate) => server.renewCertificate(certificate),
    drain: () => server.drain(),
    close: () => {
      const closed = server.close();
      exchanges.closeAll();
      return closed;
    },
  };
}

const plainUrl = (host: string, port: number): string => `http://${host.includes(":") ? `[${host}]` : host}:${port}`;

function publicUrlOf({ publicUrl, certificate, host }: ClientApiConfiguration, port: number): string {
  const address = host === "0.0.0.0" || host === "::" ? "127.0.0.1" : host;
  return publicUrl ?? (certificate ? certificateUrl(certificate, address, port) : plainUrl(address, port));
}

async function listenAtAll(
  server: HttpServer,
  configuration: ClientApiConfiguration,
  exchanges: Exchanges,
): Promise<number> {
  const { host, port, otherHosts = [] } = configuration;
  const chosen = await server.listen(host, port);
  exchanges.publicUrl = publicUrlOf(configuration, chosen);
  for (const other of otherHosts) await server.listen(other, chosen);
  return chosen;
}

const OVER_SHARE = problemResponse("too-many-requests", {
  detail: "This sender's large requests exceed its share of the capacity. The request was not executed; retry it.",
  retryAfterSeconds: 1,
});
const TOO_MANY_WAITING = problemResponse("overloaded", { retryAfterSeconds: 1 });
/** Slows down the senders that ignore `Retry-After`. */
const SHED_DELAY_MS = 1_000;

type OperationCall = Extract<Route, { kind: "operation" | "own" }>;

interface Waiting {
  readonly connection: Responder;
  /** An operation may take effect even if the connection is lost. */
  readonly isOperation: boolean;
  /** The route that formats the response; undefined for the paths under /v1. */
  readonly route: OwnRoute | undefined;
  /** Undefined for a small request. */
  readonly charge: Charge | undefined;
  readonly backlog?: Backlog | undefined;
}

class Exchanges {
  /** Set once the port is known. */
  publicUrl = "";
  readonly #ports: ClientApiPorts;
  readonly #limits: ClientApiLimits;
  readonly #configuration: ClientApiConfiguration;
  readonly #trustedProxies: TrustedProxies;
  readonly #pages: Pages;
  readonly #backlogs = new Backlogs();
  readonly #waiting = new Map<string, Waiting>();
  readonly #shares = new FairShare(COST_CAPACITY);
  #last = 0;

  constructor(configuration: ClientApiConfiguration, ports: ClientApiPorts, limits: ClientApiLimits) {
    this.#ports = ports;
    this.#limits = limits;
    this.#configuration = configuration;
    this.#pages = new Pages(configuration, () => ports.isReady());
    this.#trustedProxies = new TrustedProxies(configuration.trustedProxies ?? []);
  }

  /** Plain HTTP is allowed from this machine and from trusted proxies. */
  mayBePlain(address: string): boolean {
    return address.startsWith("127.") || address === "::1" || this.#trustedProxies.has(address);
  }

  isTrustedProxy(address: string): boolean {
    return this.#trustedProxies.has(address);
  }

  corsHeaders(origin: string | undefined): Answer["headers"] | undefined {
    return this.#configuration.ownRoutes?.cors?.headers(origin);
  }

  bodyBytesMaxOf({ method, target }: HttpRequest["line"]): number | undefined {
    return webhookBytesMax(findRoute(method, target, this.#configuration.ownRoutes ?? RouteTable.EMPTY));
  }

  onRequest(request: HttpRequest, source: Connection): void {
    let connection: Responder = source;
    const { method, target } = request.line;
    if (!METHODS.has(method)) {
      connection.answer(
        httpProblemResponse({ name: "not-implemented", field: "method", expected: [...METHODS].join(", ") }),
      );
      return;
    }
    const client = clientAddress(source.address, request.fields, this.#trustedProxies);
    if (!client.ok) {
      const { field, expected, got } = client;
      connection.answer(httpProblemResponse({ name: "malformed-request", field, expected, got }));
      return;
    }
    let sender = senderOf(client.address, request.fields.authorization);
    const routes = this.#configuration.ownRoutes ?? RouteTable.EMPTY;
    const preflight = method === "OPTIONS" ? routes.cors?.preflight(request.fields) : undefined;
    if (preflight) {
      connection.answer(preflight);
      return;
    }
    const route = findRoute(method, target, routes);
    const { tracer } = this.#ports;
    if (tracer)
      ({ connection, sender } = tracer.observe(request, route, { connection, sender }, this.#shareOf(sender)));
    if (route.kind === "operation" || route.kind === "own") this.#operate(request, connection, sender, route, routes);
    else if (request.body === "too-large") {
      const expected = `at most ${this.#limits.bodyBytesMax} bytes`;
      connection.answer(httpProblemResponse({ name: "too-large", field: "body", expected }));
    } else if (route.kind === "request") this.#lookUp(connection, sender, route.requestId);
    else connection.answer(this.#pages.answer(route, method, routes));
  }

  respond(exchange: string, answer: Answer): void {
    const waiting = this.#waiting.get(exchange);
    if (!waiting) return;
    this.#waiting.delete(exchange);
    if (waiting.backlog) this.#backlogs.remove(waiting.backlog, answer.bodyText === SHED_RESPONSE.bodyText);
    if (waiting.charge) this.#shares.answered(waiting.charge, performance.now());
    waiting.connection.answer(waiting.route ? routeAnswer(waiting.route, answer) : answer);
  }

  onClosed({ exchange }: Connection): void {
    const waiting = exchange === undefined ? undefined : this.#waiting.get(exchange);
    if (exchange === undefined || !waiting) return;
    this.#waiting.delete(exchange);
    if (waiting.backlog) this.#backlogs.remove(waiting.backlog, false);
    if (waiting.charge) this.#shares.abandoned(waiting.charge, performance.now());
    waiting.connection.onAbandoned?.();
    this.#ports.abandon(exchange);
  }

  /** Admitted operations continue without their clients, so their outcome is reported as unknown. */
  closeAll(): void {
    for (const [exchange, { isOperation }] of [...this.#waiting])
      this.respond(exchange, problemResponse(isOperation ? "outcome-unknown" : "not-ready", { retryAfterSeconds: 1 }));
  }

  #operate(request: HttpRequest, connection: Responder, sender: Sender, call: OperationCall, routes: RouteTable): void {
    const route = call.kind === "own" ? call.route : undefined;
    const unsupported = unsupportedHeader(request.line.method, request.fields);
    if (unsupported) {
      connection.answer(errorAnswer(route?.errors, httpProblemResponse(unsupported)));
      return;
    }
    if (this.#isFull(connection, route)) return;
    const cost = request.body === "too-large" ? 0 : requestCost(chargedPart(route, request.body), call.query.length);
    const charge = cost === 0 ? undefined : this.#shares.charge(this.#shareOf(sender), cost, performance.now());
    if (cost > 0 && !charge) {
      this.#throttle(connection, route, OVER_SHARE);
      return;
    }
    const backlog = this.#backlogs.add(sender);
    const exchange = this.#begin({ connection, isOperation: backlog !== undefined, route, charge, backlog });
    if (!backlog) {
      setTimeout(() => this.#refuse(exchange, SHED_RESPONSE), SHED_DELAY_MS).unref();
      return;
    }
    const webhook = route?.verify && this.#ports.webhooks?.receive(route, route.verify, request, this.publicUrl);
    if (webhook) {
      if (charge) this.#shares.parsed(charge, performance.now());
      if ("status" in webhook) this.#refuse(exchange, webhook);
      else this.#ports.admit({ exchange, address: sender.address, traceparent: sender.traceparent, ...webhook });
      return;
    }
    const { operation } = call.kind === "own" ? call.route : call;
    const input = this.#input(request, call, operation, routes);
    if (charge) this.#shares.parsed(charge, performance.now());
    const { idempotencyKey: key } = request.fields;
    this.#ports.admit({
      exchange,
      ...sender,
      operation,
      ...(key === undefined ? {} : { key }),
      ...(input.ok
        ? { inputText: input.inputText, validatedBy: input.validatedBy }
        : { inputText: "", inputProblem: input.problem }),
    });
  }

  #input({ fields, body }: HttpRequest, call: OperationCall, operation: string, routes: RouteTable): RequestInput {
    if (body === "too-large" || body.length > this.#limits.bodyBytesMax) return tooLarge(this.#limits.bodyBytesMax);
    const parsed =
      call.kind === "own"
        ? routeInput(call, fields, body)
        : operationInput(routes.fieldsOf(operation), call.query, fields, body);
    if (!parsed.ok) return parsed;
    const input = withPublicUrl(parsed.value, routes.publicUrlFieldsOf(operation), this.publicUrl);
    return checkInput(input, operation, this.#ports.validateInput);
  }

  #lookUp(connection: Responder, sender: Sender, requestId: string): void {
    if (this.#isFull(connection, undefined)) return;
    const exchange = this.#begin({ connection, isOperation: false, route: undefined, charge: undefined });
    this.#ports.lookUp({ exchange, ...sender, requestId });
  }

  /** Made-up keys and new accounts cost nothing, so only a known client key has a share of its own. */
  #shareOf({ credentialDigest, address }: Sender): string {
    const client = credentialDigest === undefined ? undefined : this.#ports.clientOf?.(credentialDigest);
    return client === undefined ? `address ${normaliseAddress(address)}` : `client ${client}`;
  }

  /** True if the request was refused because too many are waiting. */
  #isFull(connection: Responder, route: OwnRoute | undefined): boolean {
    const isFull = this.#waiting.size >= this.#limits.exchangesMax;
    if (isFull) this.#throttle(connection, route, TOO_MANY_WAITING);
    return isFull;
  }

  #throttle(connection: Responder, route: OwnRoute | undefined, answer: Answer): void {
    this.#ports.onThrottled?.(answer);
    connection.answer(errorAnswer(route?.errors, answer));
  }

  #refuse(exchange: string, answer: Answer): void {
    this.#ports.onThrottled?.(answer);
    this.respond(exchange, answer);
  }

  #begin(waiting: Waiting): string {
    const exchange = `exchange-${++this.#last}`;
    waiting.connection.exchange = exchange;
    this.#waiting.set(exchange, waiting);
    return exchange;
  }
}
