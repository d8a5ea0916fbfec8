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
import type { RequestLine } from "../../adapters/http/request-line.ts";
import {
  type HttpRequest,
  type ParserLimits,
  RequestParser,
  type RouteLimits,
} from "../../adapters/http/request-parser.ts";
import { peerAddress } from "./client-address.ts";
import { CONTINUE_TEXT, responseText } from "./response-text.ts";

export interface ConnectionLimits extends ParserLimits {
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
export interface ConnectionPorts extends RouteLimits {
  readonly limits: ConnectionLimits;
  /** Milliseconds. It runs up to one timeout check ahead, so that no timeout expires early. */
  readonly nowMs: number;
  readonly isClosing: boolean;
  /** Bytes of incomplete requests across all connections. Each connection adds and subtracts its own. */
  heldBytes: number;
  /** A complete request. Respond with {@link Connection.answer}, immediately or later. */
  onRequest(request: HttpRequest, connection: Connection): void;
  /** CORS header lines for an answer to this origin; empty without CORS. */
  corsLines(origin: string | undefined): string;
  /** The connection has closed, possibly before its response was sent. */
  onClosed(connection: Connection): void;
}

/** How many bytes of pipelined requests are read while one is in progress. */
const READ_AHEAD_BYTES_MAX = 64 * 1024;
/** The responses of one event loop turn are written together, up to this length. */
const TOGETHER_LENGTH_MAX = 64 * 1024;
/** Grace period beyond the announced idle timeout: a request may be in transit. */
const KEPT_LONGER_MS = 5_000;
/** How long to wait for unrecognised bytes to turn into a request. */
const DOUBT_MS = 1_000;
/** A client that has half-closed may be waiting or gone; it is probed after this long. */
const GONE_CHECK_MS = 2_000;
/** The first probe triggers the reset, and the second detects it. */
const GONE_CHECKS = 2;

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
  readonly #parser: RequestParser;
  readonly #keptSeconds: number;
  /** The request line of the request in progress; its body is not kept. */
  #line: RequestLine | undefined;
  #keepsAlive = false;
  #isAdvancing = false;
  /** Output that has not been written yet. */
  #text = "";
  /** The socket's write buffer is full. */
  #isBackpressured = false;
  #isPaused = false;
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
    this.#parser = new RequestParser(ports.limits, ports);
    this.#keptSeconds = Math.floor(ports.limits.keepAliveMs / 1_000);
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
      this.#count(0);
      ports.onClosed(this);
    });
  }

  /** Responds to the request in progress. */
  answer(answer: Answer): void {
    const line = this.#line;
    if (!line) throw new Error("a connection has nothing to answer");
    this.#line = undefined;
    this.#since = this.#ports.nowMs;
    const isKept = this.#keepsAlive && !this.#ports.isClosing && !this.#isLast();
    this.#respond(answer, isKept, line.method === "HEAD");
    this.#advance();
  }

  /** Sends an error response and closes the connection. */
  refuse(answer: Answer): void {
    this.#respond(answer, false);
    this.#advance();
  }

  /** Shuts the connection down; a pending response is still sent. */
  shutDown(notTaken: Answer): void {
    if (this.#line || this.#isOver) return;
    if (this.#parser.isBetweenRequests) this.#isOver = true;
    else this.#respond(notTaken, false);
    this.#advance();
  }

  get isAnswering(): boolean {
    return this.#line !== undefined;
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** True if the client has closed its sending side and no input remains. */
  #isLast(): boolean {
    return this.#hasEnded && this.#parser.isBetweenRequests;
  }

  #receive(bytes: Buffer): void {
    if (this.#isOver) {
      this.#heardAt = this.#ports.nowMs;
      return;
    }
    const isWaiting = this.#line !== undefined || this.#isBackpressured;
    if (!isWaiting && this.#parser.isBetweenRequests) this.#since = this.#ports.nowMs;
    this.#parser.push(bytes);
    if (isWaiting) this.#count();
    else this.#advance();
    const isTooMuch = this.#heldBytes > 0 && this.#ports.heldBytes > this.#ports.limits.heldBytesMax;
    if (!isWaiting && isTooMuch && !this.#line) this.refuse(TOO_MUCH);
    else if (isWaiting && (isTooMuch || this.#heldBytes > READ_AHEAD_BYTES_MAX)) {
      this.#isPaused = true;
      this.#socket.pause();
    }
  }

  /** Updates the total of bytes held by all connections. */
  #count(heldBytes = this.#parser.heldBytes): void {
    this.#ports.heldBytes += heldBytes - this.#heldBytes;
    this.#heldBytes = heldBytes;
  }

  #end(): void {
    this.#hasEnded = true;
    if (this.#line) this.#since = this.#ports.nowMs;
    this.#advance();
  }

  /** Processes requests until one awaits its response or input runs out, then writes the finished responses. */
  #advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    while (!this.#line && !this.#isOver && !this.#isBackpressured && this.#takeNext())
      if (this.#text.length > TOGETHER_LENGTH_MAX) this.#write();
    this.#isAdvancing = false;
    this.#write();
    if (this.#isPaused && (this.#isOver || (!this.#line && !this.#isBackpressured))) {
      this.#isPaused = false;
      this.#socket.resume();
    }
    this.#count();
  }

  /** False if no event is available yet. */
  #takeNext(): boolean {
    const event = this.#parser.next();
    switch (event?.kind) {
      case "request":
        this.#line = event.request.line;
        this.#keepsAlive = event.request.keepsAlive;
        this.#ports.onRequest(event.request, this);
        return true;
      case "refusal":
        this.#refuseProblem(event.problem);
        return true;
      case "expects-continue":
        // A client that has started sending its body needs no 100 Continue.
        if (this.#parser.heldBytes === 0) this.#text += CONTINUE_TEXT;
        return true;
      case undefined: {
        if (!this.#hasEnded) return false;
        const problem = this.#parser.end();
        if (problem) this.#refuseProblem(problem);
        this.#isOver = true;
        return false;
      }
    }
  }

  #refuseProblem(problem: HttpProblem): void {
    this.#respond(httpProblemResponse(problem), false, this.#parser.method === "HEAD");
  }

  #respond(answer: Answer, isKept: boolean, isHead = false): void {
    const corsLines = this.#ports.corsLines(this.#parser.origin);
    this.#text += responseText(answer, { isHead, keptSeconds: isKept ? this.#keptSeconds : undefined, corsLines });
    if (!isKept) this.#isOver = true;
  }

  #write(): void {
    const text = this.#text;
    this.#text = "";
    if (this.#isOver) {
      if (this.#socket.writableEnded) return;
      this.#parser.stop();
      this.#since = this.#ports.nowMs;
      this.#heardAt = this.#since;
      this.#socket.end(text, "utf8");
    } else if (text !== "" && !this.#socket.write(text, "utf8")) this.#isBackpressured = true;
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
    } else if (this.#parser.isBetweenRequests) {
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

  #close(): void {
    this.#isOver = true;
    this.#advance();
  }

  #checkPartialRequest(elapsedMs: number): void {
    const { headersTimeoutMs, requestTimeoutMs } = this.#ports.limits;
    const { isInHead, isDoubtful, heldBytes } = this.#parser;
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
    } else return;
    this.#advance();
  }
}
