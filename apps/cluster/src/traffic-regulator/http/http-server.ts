/** Accepts connections up to the limit, checks their timeouts periodically, and drains them at shutdown. */
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { problemResponse } from "@redoubt/protocol";
import type { ClientCertificate } from "../../adapters/certificates/certificate-files.ts";
import { type Answer, httpProblemResponse } from "../../adapters/http/http-problems.ts";
import type { HttpRequest } from "../../adapters/http/message-stream.ts";
import { peerAddress } from "./client-address.ts";
import { Connection, type ConnectionLimits, type ConnectionPorts } from "./connection.ts";
import { ProxiedConnections } from "./proxy-protocol.ts";
import { RequestTurns } from "./request-turns.ts";
import { TlsListener } from "./tls-listener.ts";

export interface HttpServerLimits extends ConnectionLimits {
  readonly connectionsMax: number;
}

export interface HttpServerPorts extends Partial<Pick<ConnectionPorts, "corsHeaders" | "bodyBytesMaxOf">> {
  /** To be answered by {@link Connection.answer}. */
  onRequest(request: HttpRequest, connection: Connection): void;
  /** The connection is closed. */
  onClosed(connection: Connection): void;
  /** Whether this address may use plain HTTP. */
  mayBePlain(address: string): boolean;
  /** Whether this address may name the client in a PROXY protocol header. */
  isTrustedProxy?(address: string): boolean;
}

/** Connections beyond the limit that get a 503; further ones are dropped. */
const REFUSED_CONNECTIONS_MAX = 256;
/** Larger bodies are not kept waiting: `fair-share.ts` bounds them. */
const DEFERRED_BODY_BYTES_MAX = 4_096;
const POLL_MS = 1_000;
/** How long the server waits for connections when it closes. */
const CLOSING_MS = 1_000;
/** The phases of a drain: the next process binds the address; clients are asked to reconnect; the last requests finish. */
const DRAIN_MS = { rebind: 100, reconnect: 600, finish: 1_200 } as const;
const DRAIN_POLL_MS = 10;

const TOO_MANY = problemResponse("overloaded", {
  detail: "Too many connections are open. The request was not executed.",
  retryAfterSeconds: 1,
});
const NOT_TAKEN = problemResponse("not-ready", {
  detail: "The server is shutting down. The request was not executed.",
  retryAfterSeconds: 1,
});
const NOT_PLAIN = httpProblemResponse({
  name: "encryption-required",
  field: "connection",
  expected: "https",
  got: "http from another machine",
});

export class HttpServer implements ConnectionPorts {
  readonly limits: HttpServerLimits;
  readonly #ports: HttpServerPorts;
  readonly #tls: TlsListener | undefined;
  readonly #proxied = new ProxiedConnections();
  readonly #servers: Server[] = [];
  readonly #connections = new Set<Connection>();
  readonly #turns: RequestTurns<Connection, HttpRequest>;
  readonly #pollMs: number;
  #timer: NodeJS.Timeout | undefined;
  nowMs = 0;
  isClosing = false;
  heldBytes = 0;

  /** @param certificate with which it speaks TLS too, on the same port */
  constructor(limits: HttpServerLimits, ports: HttpServerPorts, certificate?: ClientCertificate) {
    this.limits = limits;
    this.#ports = ports;
    this.#turns = new RequestTurns((request, connection) => ports.onRequest(request, connection));
    this.#pollMs = Math.min(POLL_MS, limits.headersTimeoutMs);
    this.#tls =
      certificate &&
      new TlsListener({
        certificate,
        idleTimeoutMs: limits.keepAliveMs,
        handshakeTimeoutMs: limits.headersTimeoutMs,
        onSecure: (socket) => this.#take(socket),
        onPlain: (socket) => this.#takePlain(socket),
      });
  }

  /** May be called for several addresses. Resolves to the port. */
  listen(host: string, port: number): Promise<number> {
    // Half-open connections let a response be sent after the client has finished sending.
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      this.#turns.accepted();
      const take = (): void => (this.#tls ? this.#tls.take(socket) : this.#takePlain(socket));
      if (this.#ports.isTrustedProxy?.(peerAddress(socket.remoteAddress)))
        this.#proxied.take(socket, this.limits.keepAliveMs, take);
      else take();
    });
    server.maxConnections = this.limits.connectionsMax + REFUSED_CONNECTIONS_MAX;
    this.#servers.push(server);
    return new Promise((resolve, reject) => {
      server.once("error", reject);
      // With Node's backlog of 511, the kernel drops the rest of a burst, and those clients back off for up to a minute.
      server.listen({ host, port, backlog: server.maxConnections }, () => {
        server.off("error", reject);
        resolve((server.address() as AddressInfo).port);
      });
    });
  }

  /** Applies to new connections. */
  renewCertificate(certificate: ClientCertificate): void {
    this.#tls?.renew(certificate);
  }

  onRequest(request: HttpRequest, connection: Connection): void {
    this.#turns.add(request, connection, request.body.length <= DEFERRED_BODY_BYTES_MAX);
  }

  corsHeaders(origin: string | undefined): Answer["headers"] | undefined {
    return this.#ports.corsHeaders?.(origin);
  }

  bodyBytesMaxOf(line: HttpRequest["line"]): number | undefined {
    return this.#ports.bodyBytesMaxOf?.(line);
  }

  onClosed(connection: Connection): void {
    this.#connections.delete(connection);
    this.#turns.waiting.delete(connection);
    this.#ports.onClosed(connection);
  }

  /** Stops listening and closes each open connection after a response. {@link close} closes the rest. */
  async drain(): Promise<void> {
    for (const server of this.#servers) server.close();
    await pause(DRAIN_MS.rebind);
    this.isClosing = true;
    await this.#until(() => this.#connections.size === 0, DRAIN_MS.reconnect);
    for (const connection of this.#connections) connection.shutDown(NOT_TAKEN);
    await this.#until(() => ![...this.#connections].some(({ isAnswering }) => isAnswering), DRAIN_MS.finish);
  }

  async #until(isDone: () => boolean, limitMs: number): Promise<void> {
    const endsAt = performance.now() + limitMs;
    while (!isDone() && performance.now() < endsAt) await pause(DRAIN_POLL_MS);
  }

  /**
   * Stops accepting requests, and resolves when all connections are closed. Requests in progress must be answered at
   * once.
   */
  async close(): Promise<void> {
    this.isClosing = true;
    const timer = setTimeout(() => {
      for (const connection of this.#connections) connection.destroy();
    }, CLOSING_MS);
    const closed = this.#servers.map((server) => new Promise((resolve) => server.close(resolve)));
    this.#tls?.close();
    this.#proxied.close();
    for (const connection of this.#turns.waiting.keys()) connection.answer(NOT_TAKEN);
    this.#turns.waiting.clear();
    for (const connection of this.#connections) connection.shutDown(NOT_TAKEN);
    await Promise.all(closed);
    clearTimeout(timer);
    clearInterval(this.#timer);
  }

  #takePlain(socket: Socket): void {
    const connection = this.#take(socket);
    if (!this.#ports.mayBePlain(peerAddress(socket.remoteAddress))) connection.refuse(NOT_PLAIN);
  }

  #take(socket: Socket): Connection {
    if (!this.#timer) {
      this.nowMs = performance.now() + this.#pollMs;
      this.#timer = setInterval(() => this.#checkTimeouts(), this.#pollMs).unref();
    }
    const connection = new Connection(socket, this, this.#proxied.sourceOf(socket));
    const isFull = this.#connections.size >= this.limits.connectionsMax;
    this.#connections.add(connection);
    if (isFull) connection.refuse(TOO_MANY);
    return connection;
  }

  #checkTimeouts(): void {
    const nowMs = performance.now();
    this.nowMs = nowMs + this.#pollMs;
    for (const connection of this.#connections) connection.checkTimeouts(nowMs);
    if (this.#connections.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
