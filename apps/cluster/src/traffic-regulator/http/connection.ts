/**
 * One client connection. It handles one request at a time, so responses are in order, and neither garbage nor a half-close after a
 * request can cost the client its response.
 *
 * The connection closes in stages (RFC 9112 §9.6): after the last response it half-closes and discards input for a while. An
 * immediate close would send a reset, and the client's system could drop the response.
 */
import type { Socket } from "node:net";
import { problemResponse } from "@redoubt/protocol";
import { type Answer, type HttpProblem, httpProblemResponse } from "../../adapters/http/http-problems.ts";
import {
  type HttpRequest,
  type MessageLimits,
  type MessagePorts,
  MessageStream,
} from "../../adapters/http/message-stream.ts";
import type { RequestLine } from "../../adapters/http/request-line.ts";
import { peerAddress } from "./client-address.ts";

export interface ConnectionLimits extends MessageLimits {
  /** Time for the header, from its first byte. */
  readonly headersTimeoutMs: number;
  /** The timeout for receiving a complete request, counted from its first byte (against slowloris). */
  readonly requestTimeoutMs: number;
  /** The idle timeout of new and used connections, as announced to clients. The server waits a little longer. */
  readonly keepAliveMs: number;
  /** The limit for the buffered bytes of all incomplete requests together. */
  readonly heldBytesMax: number;
  /** The timeout for the client to read a response. */
  readonly answerTimeoutMs: number;
  /** How long input is read and discarded after the last response: in total, and while idle. */
  readonly lingerMs: number;
  readonly lingerSilenceMs: number;
}

/** What a connection needs from the server around it. */
export interface ConnectionPorts extends MessagePorts {
  readonly limits: ConnectionLimits;
  /** Milliseconds. It runs up to one timeout check ahead, so that no timeout expires early. */
  readonly nowMs: number;
  readonly isClosing: boolean;
  /** Bytes of incomplete requests across all connections. Each connection adds and subtracts its own. */
  heldBytes: number;
  /** A complete request. Respond with {@link Connection.answer}, immediately or later. */
  onRequest(request: HttpRequest, connection: Connection): void;
  /** The CORS headers of an answer to this origin. */
  corsHeaders?(origin: string | undefined): Answer["headers"] | undefined;
  /** The connection has closed, possibly before its response was sent. */
  onClosed(connection: Connection): void;
}

/** How many bytes of pipelined requests are read while one is in progress. */
const READ_AHEAD_BYTES_MAX = 64 * 1024;
/** Grace period beyond the announced idle timeout: a request may be in transit. */
const KEPT_LONGER_MS = 5_000;
/** How long to wait for unrecognised bytes to turn into a request. */
const DOUBT_MS = 1_000;
/** A client that has half-closed may be waiting or gone; it is probed after this long. */
const GONE_CHECK_MS = 2_000;
/** The first probe triggers the reset, and the second detects it. */
const GONE_CHECKS = 2;
const CONTINUE_TEXT = "HTTP/1.1 100 Continue\r\n\r\n";

const TOO_MUCH = problemResponse("overloaded", {
  detail: "Too many uploads are in progress. The request was not executed.",
  retryAfterSeconds: 1,
});

export class Connection {
  /** The client's, or the nearest proxy's. */
  readonly address: string;
  /** Identifies the request in progress; managed by the server. */
  exchange: string | undefined = undefined;
  readonly #socket: Socket;
  readonly #ports: ConnectionPorts;
  readonly #messages: MessageStream;
  /** The request line of the request in progress; its body is not kept. */
  #line: RequestLine | undefined;
  #keepsAlive = false;
  /** The socket's write buffer is full. */
  #isBackpressured = false;
  /** The client has closed its sending side. */
  #hasEnded = false;
  #goneChecks = 0;
  /** No further responses will be sent. */
  #isOver = false;
  /** When the current wait began. */
  #since: number;
  #heardAt: number;
  /** This connection's share of the server's `heldBytes`. */
  #heldBytes = 0;

  constructor(socket: Socket, ports: ConnectionPorts, address = peerAddress(socket.remoteAddress)) {
    this.address = address;
    this.#socket = socket;
    this.#ports = ports;
    this.#messages = new MessageStream(ports);
    this.#since = ports.nowMs;
    this.#heardAt = ports.nowMs;
    socket.on("data", (bytes: Buffer) => this.#receive(bytes));
    socket.on("end", () => this.#end());
    socket.on("drain", () => {
      this.#isBackpressured = false;
      this.#since = ports.nowMs;
      this.#advance();
    });
    // "close" follows every error.
    socket.on("error", () => undefined);
    socket.on("close", () => {
      this.#isOver = true;
      this.#messages.stop();
      this.#count();
      ports.onClosed(this);
    });
  }

  /** Responds to the request in progress. */
  answer(answer: Answer): void {
    if (!this.#line) throw new Error("a connection has nothing to answer");
    this.#line = undefined;
    this.#since = this.#ports.nowMs;
    if (!this.#keepsAlive || this.#ports.isClosing || this.#isOver) {
      this.refuse(answer);
      return;
    }
    const full = this.#withHeaders(answer);
    full.headers.connection = "keep-alive";
    full.headers["keep-alive"] = `timeout=${Math.floor(this.#ports.limits.keepAliveMs / 1_000)}`;
    this.#isBackpressured = !this.#socket.write(this.#messages.respond(full, () => this.#advance()));
  }

  /** Sends the last response and closes the connection. */
  refuse(answer: Answer): void {
    this.#close(this.#messages.close(this.#withHeaders(answer)));
  }

  /** Shuts the connection down; a pending response is still sent. */
  shutDown(notTaken: Answer): void {
    if (this.#line) return;
    if (this.#messages.isBetweenRequests) this.#close();
    else this.refuse(notTaken);
  }

  get isAnswering(): boolean {
    return this.#line !== undefined;
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #receive(bytes: Buffer): void {
    if (this.#isOver) {
      this.#heardAt = this.#ports.nowMs;
      return;
    }
    const isWaiting = this.#isWaiting;
    if (!isWaiting && this.#messages.isBetweenRequests) this.#since = this.#ports.nowMs;
    this.#messages.push(bytes);
    if (isWaiting) this.#count();
    else this.#advance();
    const isTooMuch = this.#heldBytes > 0 && this.#ports.heldBytes > this.#ports.limits.heldBytesMax;
    if (!isWaiting && isTooMuch && !this.#line) this.refuse(TOO_MUCH);
    else if (isWaiting && (isTooMuch || this.#heldBytes > READ_AHEAD_BYTES_MAX)) this.#socket.pause();
  }

  /** Updates the total of bytes held by all connections. */
  #count(): void {
    const { heldBytes } = this.#messages;
    this.#ports.heldBytes += heldBytes - this.#heldBytes;
    this.#heldBytes = heldBytes;
  }

  #end(): void {
    this.#hasEnded = true;
    if (this.#line) this.#since = this.#ports.nowMs;
    this.#advance();
  }

  /** The next request cannot be read until the last one's response has been sent. */
  get #isWaiting(): boolean {
    return this.#line !== undefined || this.#isBackpressured || this.#messages.isFinishing;
  }

  /** Reads on until a request awaits its response or the input runs out. */
  #advance(): void {
    while (!this.#isOver && !this.#isWaiting && this.#takeNext());
    if (this.#socket.isPaused() && !this.#isWaiting) this.#socket.resume();
    this.#count();
  }

  /** False if more input is needed. */
  #takeNext(): boolean {
    const event = this.#messages.next() ?? (this.#hasEnded ? this.#messages.end() : undefined);
    if (event === undefined) {
      if (this.#hasEnded) this.#close();
      return false;
    }
    if (event === "expects-continue") {
      // A client that has started sending its body needs no 100 Continue.
      if (this.#messages.heldBytes === 0) this.#socket.write(CONTINUE_TEXT);
    } else if ("name" in event) this.#refuseProblem(event);
    else {
      this.#line = event.line;
      this.#keepsAlive = event.keepsAlive;
      this.#ports.onRequest(event, this);
    }
    return true;
  }

  #refuseProblem(problem: HttpProblem): void {
    this.refuse(httpProblemResponse(problem));
  }

  #withHeaders({ status, headers: own, bodyText }: Answer): Answer & { readonly headers: Record<string, string> } {
    const headers: Record<string, string> = Object.assign({}, this.#ports.corsHeaders?.(this.#messages.origin), own);
    // RFC 9110 §8.6 forbids a length in a 204.
    if (status !== 204) headers["content-length"] = String(Buffer.byteLength(bodyText));
    headers["cache-control"] = "no-store";
    headers["x-content-type-options"] = "nosniff";
    return { status, headers, bodyText };
  }

  #close(lastText = ""): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#since = this.#heardAt = this.#ports.nowMs;
    this.#messages.stop();
    this.#count();
    this.#socket.end(lastText).resume();
  }

  /** Enforces the timeouts; called periodically. */
  checkTimeouts(nowMs: number): void {
    const { limits } = this.#ports;
    const elapsedMs = nowMs - this.#since;
    if (this.#isOver && this.#socket.writableFinished) {
      if (elapsedMs > limits.lingerMs || nowMs - this.#heardAt > limits.lingerSilenceMs) this.destroy();
    } else if (this.#isOver || this.#isBackpressured) {
      if (elapsedMs > limits.answerTimeoutMs) this.destroy();
    } else if (this.#line) {
      if (this.#hasEnded && elapsedMs > GONE_CHECK_MS) this.#checkGone(this.#line);
    } else if (this.#messages.isBetweenRequests) {
      if (elapsedMs > limits.keepAliveMs + KEPT_LONGER_MS) this.#close();
    } else this.#checkPartialRequest(elapsedMs);
  }

  /**
   * If the client is gone, its system responds to any bytes with a reset. A live client ignores an unsolicited "100
   * Continue" (RFC 9110 §15.2.1).
   */
  #checkGone({ isHttp10 }: RequestLine): void {
    if (this.#goneChecks === GONE_CHECKS || isHttp10) return;
    this.#goneChecks++;
    this.#socket.write(CONTINUE_TEXT);
  }

  #checkPartialRequest(elapsedMs: number): void {
    const { headersTimeoutMs, requestTimeoutMs } = this.#ports.limits;
    const { isInHead, isDoubtful, heldBytes } = this.#messages;
    if (isDoubtful && elapsedMs > DOUBT_MS)
      this.#refuseProblem({ name: "malformed-request", field: "request line", expected: "<method> <path> HTTP/1.1" });
    else if (isInHead && elapsedMs > headersTimeoutMs)
      this.#refuseProblem({
        name: "request-timeout",
        field: "header",
        expected: `the complete header within ${headersTimeoutMs} ms`,
      });
    else if (elapsedMs > requestTimeoutMs) {
      const expected = `the complete request within ${requestTimeoutMs} ms`;
      this.#refuseProblem({ name: "request-timeout", field: "body", expected, got: `${heldBytes} bytes` });
    }
  }
}
