/**
 * A strict, bounded HTTP/1.1 request parser (RFC 9112). Strictness keeps two parsers from reading the same bytes as
 * different requests. Pure: bytes are pushed in, events are pulled one at a time, and chunk boundaries do not matter.
 * Bytes after a request are not parsed until the next event is pulled. After a rejection or an oversized body it emits
 * nothing more, because the start of the next request is unknown.
 */

import { ByteWindow } from "./byte-window.ts";
import type { HttpProblem } from "./http-problems.ts";
import { endOfToken, RequestFields, recogniseField } from "./request-fields.ts";
import { expectsContinue, isKeptAlive, readFraming } from "./request-framing.ts";
import { couldBeRequestLine, type RequestLine, readRequestLine } from "./request-line.ts";

export interface HttpRequest {
  readonly line: RequestLine;
  readonly fields: RequestFields;
  readonly body: Buffer | "too-large";
  /** Whether another request may follow on the connection. */
  readonly keepsAlive: boolean;
}

export type ParserEvent =
  | { readonly kind: "request"; readonly request: HttpRequest }
  /** The client waits for 100 Continue before it sends the body. */
  | { readonly kind: "expects-continue" }
  | { readonly kind: "refusal"; readonly problem: HttpProblem };

export interface ParserLimits {
  /** Limits the request line and header fields, and separately a chunked body's extensions and trailers. */
  readonly headerBytesMax: number;
  readonly bodyBytesMax: number;
}

export interface RouteLimits {
  /** Asked only about a body beyond `bodyBytesMax`: the larger limit of its route, if that has one. */
  bodyBytesMaxOf?(line: RequestLine): number | undefined;
}

const TAB = 0x09;
const LF = 0x0a;
const CR = 0x0d;
const BLANK = 0x20;
const COLON = 0x3a;
const DELETE = 0x7f;
/** First byte of a TLS connection. */
const TLS_HANDSHAKE = 0x16;

const CHUNK_LINE = /^([0-9a-fA-F]+)(?:[ \t]*;.*)?$/;
/** A longer chunk-size line has extensions, which count towards `headerBytesMax`. */
const PLAIN_CHUNK_LINE_BYTES = 12;
const SHOWN_MAX = 60;
const NO_BODY = Buffer.alloc(0);
const NO_LINE: RequestLine = { method: "", target: "", isHttp10: false };

type Stage = "line" | "fields" | "body" | "chunk-line" | "chunk" | "chunk-end" | "trailers" | "over";
/** Continue with the next stage, wait for more bytes, or emit an event. */
type Step = "on" | "more" | ParserEvent;

/** Returned instead of a line's end while the line is incomplete. */
const INCOMPLETE = -1;
const TOO_LONG = -2;
const BAD_BYTE = -3;

export class RequestParser {
  readonly #limits: ParserLimits;
  readonly #routes: RouteLimits;
  readonly #window = new ByteWindow();
  /** How many bytes of the window's first line have been validated. */
  #scanned = 0;
  #stage: Stage = "line";
  /** Bytes counted against `headerBytesMax`: first of the header, then of extensions and trailers. */
  #headBytes = 0;
  #line = NO_LINE;
  #fields = new RequestFields();
  /** The bytes remaining in the body or the current chunk. */
  #expectedBytes = 0;
  #routeBytesMax: number | undefined;
  #chunks = new ByteWindow();

  constructor(limits: ParserLimits, routes: RouteLimits = {}) {
    this.#routes = routes;
    this.#limits = limits;
  }

  /** Bytes that were pushed and not yet emitted. */
  get heldBytes(): number {
    return this.#window.length + this.#chunks.length;
  }

  /** True if no byte of the next request has arrived. */
  get isBetweenRequests(): boolean {
    return this.#stage === "line" && this.#window.length === 0;
  }

  /** The current request's method; empty until its request line is complete. */
  get method(): string {
    return this.#line.method;
  }

  /** The Origin field of the latest request, as far as its header has been read. */
  get origin(): string | undefined {
    return this.#fields.origin;
  }

  get isInHead(): boolean {
    return this.#stage === "line" || this.#stage === "fields";
  }

  /** True if the input does not start like a request, so that the rest of the line is not worth a long wait. */
  get isDoubtful(): boolean {
    const { bytes, start, end } = this.#window;
    return this.#stage === "line" && end > start && !couldBeRequestLine(bytes.toString("latin1", start, end));
  }

  push(bytes: Buffer): void {
    if (this.#stage !== "over") this.#window.push(bytes);
  }

  /** Undefined: more bytes are needed. */
  next(): ParserEvent | undefined {
    for (;;) {
      const step = this.#step();
      if (step === "more") return undefined;
      if (step !== "on") return step;
    }
  }

  /** Signals the end of input. Returns the error if a request is incomplete. */
  end(): HttpProblem | undefined {
    if (this.isBetweenRequests || this.#stage === "over") return undefined;
    const got = this.isInHead ? "incomplete headers" : `${this.heldBytes} bytes of its body`;
    return { name: "malformed-request", field: "request", expected: "a complete request", got };
  }

  /** Stops accepting input and releases the buffers. */
  stop(): void {
    this.#stage = "over";
    this.#window.clear();
    this.#chunks.clear();
  }

  #step(): Step {
    switch (this.#stage) {
      case "line":
        return this.#takeRequestLine();
      case "fields":
        return this.#takeField();
      case "body":
        return this.#window.length < this.#expectedBytes ? "more" : this.#emit(this.#window.take(this.#expectedBytes));
      case "chunk-line":
        return this.#takeChunkLine();
      case "chunk":
        return this.#takeChunk();
      case "chunk-end":
        return this.#takeChunkEnd();
      case "trailers":
        return this.#takeTrailer();
      case "over":
        return "more";
    }
  }

  #takeRequestLine(): Step {
    const { start } = this.#window;
    const end = this.#findLineEnd(this.#limits.headerBytesMax - this.#headBytes);
    if (end < 0) return this.#withoutLine(end, "request line", "target-too-long");
    const text = this.#window.bytes.toString("latin1", start, end);
    this.#useLine(end);
    // Some clients send a stray empty line after a body.
    if (text === "") return "on";
    const line = readRequestLine(text);
    if ("name" in line) return this.#refuse(line);
    this.#line = line;
    this.#routeBytesMax = undefined;
    this.#fields = new RequestFields();
    this.#stage = "fields";
    return "on";
  }

  #takeField(): Step {
    const { start } = this.#window;
    const end = this.#findLineEnd(this.#limits.headerBytesMax - this.#headBytes);
    if (end < 0) return this.#withoutLine(end, "header", "header-too-large");
    if (end === start) {
      this.#useLine(end);
      return this.#beginBody();
    }
    const { bytes } = this.#window;
    const colon = endOfToken(bytes, start, end);
    if (colon === start || bytes[colon] !== COLON) return this.#refuseField(start, end);
    const known = recogniseField(bytes, start, colon);
    if (known) {
      const value = fieldValue(bytes, colon + 1, end);
      const before = this.#fields[known.key];
      if (before !== undefined && !known.isList)
        return this.#refuse({ name: "malformed-request", field: known.name, expected: "one", got: "two" });
      this.#fields[known.key] = before === undefined ? value : `${before}, ${value}`;
    }
    this.#useLine(end);
    return "on";
  }

  #beginBody(): Step {
    const framing = readFraming(this.#line, this.#fields);
    if (typeof framing === "object") return this.#refuse(framing);
    if (framing === 0) return this.#emit(NO_BODY);
    if (framing === "chunked") {
      this.#headBytes = 0;
      this.#stage = "chunk-line";
    } else {
      if (this.#isTooLarge(framing)) return this.#emit("too-large");
      this.#expectedBytes = framing;
      this.#stage = "body";
    }
    return expectsContinue(this.#line, this.#fields) ? { kind: "expects-continue" } : "on";
  }

  #isTooLarge(bytes: number): boolean {
    if (bytes <= this.#limits.bodyBytesMax) return false;
    this.#routeBytesMax ??= this.#routes.bodyBytesMaxOf?.(this.#line) ?? 0;
    return bytes > this.#routeBytesMax;
  }

  #takeChunkLine(): Step {
    const { start } = this.#window;
    const end = this.#findLineEnd(this.#limits.headerBytesMax - this.#headBytes + PLAIN_CHUNK_LINE_BYTES);
    if (end < 0) return this.#withoutLine(end, "chunk", "header-too-large");
    const text = this.#window.bytes.toString("latin1", start, end);
    const size = CHUNK_LINE.exec(text)?.[1];
    if (size === undefined) return this.#refuseChunk("its size in hexadecimal digits", text);
    const headBytes = this.#headBytes;
    this.#useLine(end);
    this.#headBytes = headBytes + Math.max(0, end + 2 - start - PLAIN_CHUNK_LINE_BYTES);
    this.#expectedBytes = Number.parseInt(size, 16);
    if (this.#isTooLarge(this.#chunks.length + this.#expectedBytes)) return this.#emit("too-large");
    this.#stage = this.#expectedBytes === 0 ? "trailers" : "chunk";
    return "on";
  }

  #takeChunk(): Step {
    const count = Math.min(this.#expectedBytes, this.#window.length);
    if (count === 0) return "more";
    this.#chunks.push(this.#window.take(count));
    this.#expectedBytes -= count;
    if (this.#expectedBytes === 0) this.#stage = "chunk-end";
    return "on";
  }

  #takeChunkEnd(): Step {
    const { bytes, start, length } = this.#window;
    if ((length > 0 && bytes[start] !== CR) || (length > 1 && bytes[start + 1] !== LF))
      return this.#refuseChunk("a line ending after the declared number of bytes", "more");
    if (length < 2) return "more";
    this.#window.skip(2);
    this.#stage = "chunk-line";
    return "on";
  }

  /** Parses trailer fields. None is used, and fields that are read from the header are not allowed here. */
  #takeTrailer(): Step {
    const { start } = this.#window;
    const end = this.#findLineEnd(this.#limits.headerBytesMax - this.#headBytes);
    if (end < 0) return this.#withoutLine(end, "trailer", "header-too-large");
    const { bytes } = this.#window;
    if (end === start) {
      this.#useLine(end);
      return this.#emit(this.#chunks.take(this.#chunks.length));
    }
    const colon = endOfToken(bytes, start, end);
    if (colon === start || bytes[colon] !== COLON) return this.#refuseField(start, end);
    const known = recogniseField(bytes, start, colon);
    if (known && known.key !== "traceparent")
      return this.#refuse({
        name: "malformed-request",
        field: known.name,
        expected: "in the header",
        got: "a trailer",
      });
    this.#useLine(end);
    return "on";
  }

  #emit(body: Buffer | "too-large"): ParserEvent {
    const line = this.#line;
    const keepsAlive = body !== "too-large" && isKeptAlive(line, this.#fields);
    this.#line = NO_LINE;
    this.#headBytes = 0;
    if (keepsAlive) this.#stage = "line";
    else this.stop();
    return { kind: "request", request: { line, fields: this.#fields, body, keepsAlive } };
  }

  #refuse(problem: HttpProblem): ParserEvent {
    this.stop();
    return { kind: "refusal", problem };
  }

  #refuseField(start: number, end: number): ParserEvent {
    const got = shown(this.#window.bytes.toString("latin1", start, Math.min(end, start + SHOWN_MAX)));
    return this.#refuse({ name: "malformed-request", field: "header", expected: "<name>: <value>", got });
  }

  #refuseChunk(expected: string, got: string): ParserEvent {
    return this.#refuse({ name: "malformed-request", field: "chunk", expected, got: shown(got) });
  }

  /** The index of the CR that ends the window's first line. The line may have `room` bytes, terminator included. */
  #findLineEnd(capacity: number): number {
    const { bytes, start } = this.#window;
    const end = Math.min(this.#window.end, start + capacity);
    let at = start + this.#scanned;
    for (; at < end; at++) {
      const byte = bytes[at] as number;
      if (byte >= BLANK ? byte !== DELETE : byte === TAB) continue;
      const isEnd = byte === CR && (at + 1 === end || bytes[at + 1] === LF);
      if (isEnd && at + 1 < end) return at;
      if (isEnd) break;
      this.#scanned = at - start;
      return BAD_BYTE;
    }
    this.#scanned = at - start;
    return end === start + capacity ? TOO_LONG : INCOMPLETE;
  }

  #useLine(end: number): void {
    const bytes = end + 2 - this.#window.start;
    this.#window.skip(bytes);
    this.#headBytes += bytes;
    this.#scanned = 0;
  }

  #withoutLine(why: number, field: string, tooLong: "target-too-long" | "header-too-large"): Step {
    if (why === INCOMPLETE) return "more";
    const { headerBytesMax } = this.#limits;
    if (why === TOO_LONG) return this.#refuse({ name: tooLong, field, expected: `at most ${headerBytesMax} bytes` });
    const byte = this.#window.bytes[this.#window.start + this.#scanned] as number;
    const isTls = byte === TLS_HANDSHAKE && field === "request line" && this.#scanned === 0;
    const got = isTls ? "TLS" : byte === LF || byte === CR ? "an incomplete line ending" : `the byte ${byte}`;
    const expected = isTls ? "plain HTTP" : "text in lines that end with CR LF";
    return this.#refuse({ name: "malformed-request", field, expected, got });
  }
}

const shown = (text: string): string => JSON.stringify(text.slice(0, SHOWN_MAX));

/** The value without surrounding whitespace. */
function fieldValue(bytes: Buffer, from: number, to: number): string {
  let start = from;
  let end = to;
  while (start < end && isBlank(bytes[start] as number)) start++;
  while (end > start && isBlank(bytes[end - 1] as number)) end--;
  return bytes.toString("latin1", start, end);
}

const isBlank = (byte: number): boolean => byte === BLANK || byte === TAB;
