/**
 * Turns one connection's bytes into requests, and answers into bytes, with `node:http`.
 *
 * Given the socket itself, `node:http` parses ahead. Garbage or a half-close after a request would then cost the client its
 * response, and pipelined requests would pile up without a limit. It therefore gets a stream of its own, which passes on the bytes
 * of one request and holds back the rest until that request is answered.
 */
import { createServer, type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import { Duplex } from "node:stream";
import { ByteWindow } from "./byte-window.ts";
import { headerProblem, type ParseError, parseProblem } from "./header-problems.ts";
import { type Answer, type HttpProblem, malformed } from "./http-problems.ts";
import { type RequestFields, readFields, trailerProblem } from "./request-fields.ts";
import { couldBeRequestLine, type RequestLine, readRequestLine } from "./request-line.ts";

export interface HttpRequest {
  readonly line: RequestLine;
  readonly fields: RequestFields;
  readonly body: Buffer | "too-large";
  /** Whether another request may follow on the connection. */
  readonly keepsAlive: boolean;
}

/** With "expects-continue", the client waits for 100 Continue before it sends the body. */
export type MessageEvent = HttpRequest | HttpProblem | "expects-continue";

export interface MessageLimits {
  /** Limits the request line and header fields, and separately a chunked body's extensions and trailers. */
  readonly headerBytesMax: number;
  readonly bodyBytesMax: number;
}

export interface MessagePorts {
  readonly limits: MessageLimits;
  /** Asked only about a body beyond `bodyBytesMax`: the larger limit of its route, if that has one. */
  bodyBytesMaxOf?(line: RequestLine): number | undefined;
}

const LF = 0x0a;
const BLANK_LINE = 0x0d0a0d0a;
/** First byte of a TLS connection. */
const TLS_HANDSHAKE = 0x16;
/** Each byte of a chunked body may take this many on the wire, which is enough for chunks of one byte. */
const CHUNKED_BYTES_PER_BYTE = 8;

/** What `node:http` gets as the request line, by minor version. Neither the target nor another method affects the framing. */
const linesOf = (method: string): Buffer[] => [0, 1].map((minor) => Buffer.from(`${method} / HTTP/1.${minor}\r\n`));
const [HEAD_LINES, OTHER_LINES] = [linesOf("HEAD"), linesOf("POST")];

/** What `node:http` takes for a socket. It reads and writes it synchronously. */
class Channel extends Duplex {
  output = "";
  response: ServerResponse | undefined;
  error: ParseError | undefined;

  override _read(): void {}

  override _write(chunk: string, _encoding: string, done: () => void): void {
    this.output += chunk;
    done();
  }
}

function onHead(request: IncomingMessage, response: ServerResponse): void {
  const channel = request.socket as Duplex as Channel;
  // A second request within the bytes of one would mean that the parser found its end somewhere else.
  if (channel.response) channel.error ??= new Error();
  else channel.response = response;
}

/** It never listens, and so enforces no timeouts. */
const server = createServer({ requireHostHeader: false, insecureHTTPParser: false }, onHead)
  .on("checkContinue", onHead)
  .on("checkExpectation", onHead)
  .on("clientError", (error, channel) => {
    (channel as Channel).error ??= error;
  });
// By default, the fields after the first 2 000 are silently dropped.
server.maxHeadersCount = 0;

export class MessageStream {
  readonly #ports: MessagePorts;
  readonly #channel = new Channel({ decodeStrings: false });
  readonly #input = new ByteWindow();
  readonly #body = new ByteWindow();
  #stage: "line" | "head" | "body" | "answer" | "over" = "line";
  #line: RequestLine | undefined;
  #fields: RequestFields = {};
  /** The bytes that the current head or body has taken on the wire so far. */
  #wireBytes = 0;
  #lastFourBytes = 0;
  #routeBytesMax: number | undefined;
  /** The last response is written, but `node:http` takes the next request only in the next tick. */
  isFinishing = false;

  constructor(ports: MessagePorts) {
    this.#ports = ports;
    server.emit("connection", this.#channel);
  }

  /** Bytes that were pushed and not yet emitted. */
  get heldBytes(): number {
    return this.#input.length + this.#body.length;
  }

  /** True if no byte of the next request has arrived. */
  get isBetweenRequests(): boolean {
    return this.#stage === "line" && this.#input.length === 0;
  }

  /** The Origin field of the latest request. */
  get origin(): string | undefined {
    return this.#fields.origin;
  }

  get isInHead(): boolean {
    return this.#stage === "line" || this.#stage === "head";
  }

  /** True if the input does not start like a request, so that the rest of the line is not worth a long wait. */
  get isDoubtful(): boolean {
    const { bytes, start, end } = this.#input;
    return this.#stage === "line" && end > start && !couldBeRequestLine(bytes.toString("latin1", start, end));
  }

  push(bytes: Buffer): void {
    if (this.#stage !== "over") this.#input.push(bytes);
  }

  /** Undefined if more bytes are needed. A request or a problem must be answered before anything further is read. */
  next(): MessageEvent | undefined {
    while (this.#input.length > 0 && this.#stage !== "answer" && !this.isFinishing) {
      const before = this.#input.length;
      const event = this.#stage === "line" ? this.#readLine() : this.#read();
      if (typeof event === "object") this.#stage = "answer";
      if (event || before === this.#input.length) return event;
    }
    return undefined;
  }

  /** The problem if the input ends here. */
  end(): HttpProblem | undefined {
    if (this.isBetweenRequests || this.#stage === "over") return undefined;
    const got = this.isInHead ? "incomplete headers" : `${this.heldBytes} bytes of its body`;
    return malformed("request", "a complete request", got);
  }

  /** The response to the current request. `onFinished` is called when the next one can be read. */
  respond({ status, headers, bodyText }: Answer, onFinished: () => void): string {
    const channel = this.#channel;
    this.isFinishing = true;
    channel.response?.on("close", () => {
      this.isFinishing = false;
      onFinished();
    });
    channel.response?.writeHead(status, headers).end(bodyText);
    const { output } = channel;
    channel.output = "";
    channel.response = this.#line = this.#routeBytesMax = undefined;
    this.#stage = "line";
    this.#wireBytes = 0;
    return output;
  }

  /** The last response of a connection. It is formatted here, because `node:http` may have no request to which it belongs. */
  close({ status, headers, bodyText }: Answer): string {
    const fields = Object.entries({ ...headers, date: new Date().toUTCString(), connection: "close" });
    const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, ...fields.map((field) => field.join(": "))];
    return `${head.join("\r\n")}\r\n\r\n${this.#line?.method === "HEAD" ? "" : bodyText}`;
  }

  /** Stops accepting input, and releases the buffers and the parser. */
  stop(): void {
    this.#stage = "over";
    this.#input.clear();
    this.#body.clear();
    this.#channel.destroy();
  }

  #readLine(): HttpProblem | undefined {
    const { bytes, start, length } = this.#input;
    const room = this.#ports.limits.headerBytesMax - this.#wireBytes;
    if (bytes[start] === TLS_HANDSHAKE) return malformed("request line", "plain HTTP", "TLS");
    const end = bytes.subarray(start, start + Math.min(length, room)).indexOf(LF);
    if (end < 0) return length > room ? this.#tooLong("target-too-long", "request line") : undefined;
    const text = bytes.toString("latin1", start, start + end);
    this.#input.skip(end + 1);
    this.#wireBytes += end + 1;
    // Some clients send a stray empty line after a body.
    if (text === "\r") return undefined;
    const line = readRequestLine(text);
    if ("name" in line) return line;
    this.#line = line;
    this.#stage = "head";
    this.#lastFourBytes = BLANK_LINE & 0xffff;
    this.#channel.emit("data", (line.method === "HEAD" ? HEAD_LINES : OTHER_LINES)[line.isHttp10 ? 0 : 1]);
    return undefined;
  }

  #read(): MessageEvent | undefined {
    const part = this.#stage === "head" ? "header" : "chunk";
    const count = this.#countWithinRequest();
    if (count === 0) return this.#tooLong("header-too-large", part);
    this.#wireBytes += count;
    this.#channel.emit("data", this.#input.take(count));
    const request = this.#channel.response?.req;
    while (request?.readableLength) this.#body.push(request.read());
    if (this.#isTooLarge(this.#body.length)) return this.#request("too-large");
    const { error } = this.#channel;
    if (error?.code?.endsWith("_OVERFLOW")) return this.#tooLong("header-too-large", part);
    if (error?.reason?.endsWith("overflow")) return this.#request("too-large");
    if (error) return parseProblem(error, part);
    const event = request && this.#stage === "head" ? this.#beginBody(request) : undefined;
    if (event || !request?.complete) return event;
    return trailerProblem(request.rawTrailers) ?? this.#request(this.#body.take(this.#body.length));
  }

  /** How many bytes certainly belong to the current request. A header and a chunked body can only end with a blank line. */
  #countWithinRequest(): number {
    const { bytes, start, length } = this.#input;
    const declared = this.#stage === "body" ? this.#fields.contentLength : undefined;
    if (declared !== undefined) return Math.min(length, Number(declared) - this.#wireBytes);
    const room = this.#ports.limits.headerBytesMax + CHUNKED_BYTES_PER_BYTE * this.#body.length - this.#wireBytes;
    const most = Math.min(length, room);
    let last = this.#lastFourBytes;
    let count = 0;
    while (count < most && last !== BLANK_LINE) last = (last << 8) | (bytes[start + count++] as number);
    this.#lastFourBytes = last === BLANK_LINE ? 0 : last;
    return count;
  }

  #beginBody(request: IncomingMessage): MessageEvent | undefined {
    const line = this.#line as RequestLine;
    const fields = readFields(request.rawHeaders);
    if ("name" in fields) return fields;
    this.#fields = fields;
    this.#stage = "body";
    this.#wireBytes = 0;
    const problem = headerProblem(line, fields);
    if (problem) return problem;
    if (this.#isTooLarge(Number(fields.contentLength ?? 0))) return this.#request("too-large");
    return fields.expect && !line.isHttp10 && !request.complete ? "expects-continue" : undefined;
  }

  #isTooLarge(bytes: number): boolean {
    if (bytes <= this.#ports.limits.bodyBytesMax) return false;
    this.#routeBytesMax ??= this.#ports.bodyBytesMaxOf?.(this.#line as RequestLine) ?? 0;
    return bytes > this.#routeBytesMax;
  }

  #request(body: HttpRequest["body"]): HttpRequest {
    const keepsAlive = body !== "too-large" && this.#channel.response?.shouldKeepAlive === true;
    this.#body.clear();
    return { line: this.#line as RequestLine, fields: this.#fields, body, keepsAlive };
  }

  #tooLong(name: "target-too-long" | "header-too-large", field: string): HttpProblem {
    return { name, field, expected: `at most ${this.#ports.limits.headerBytesMax} bytes` };
  }
}
