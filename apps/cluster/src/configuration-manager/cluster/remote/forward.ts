/** Forwards HTTP requests and WebSocket upgrades to a port on the loopback address. */
import { type IncomingHttpHeaders, type IncomingMessage, request as send, type ServerResponse } from "node:http";
import { connect } from "node:net";
import { type Duplex, pipeline } from "node:stream";

const HOST = "127.0.0.1";
/** They describe one connection, not the message (RFC 9110, 7.6.1). Node has answered `expect` already. */
const HOP_BY_HOP = new Set(["connection", "keep-alive", "proxy-connection", "te", "trailer", "upgrade", "expect"]);

export interface Target {
  /** For the error that the caller gets while it is down. */
  readonly name: string;
  readonly port: number;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
}

const endToEnd = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !HOP_BY_HOP.has(name)));

export function respond(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { "content-type": "text/plain; charset=utf-8", "cache-control": "no-store" });
  response.end(`${text}\n`);
}

export function forward(request: IncomingMessage, response: ServerResponse, target: Target): void {
  const { name, port, path } = target;
  const headers = endToEnd(target.headers);
  // A pooled connection may be closed by a busy target just as it is reused.
  const upstream = send({ host: HOST, port, path, method: request.method, headers, agent: false }, (answer) => {
    // Node chooses the framing for the caller's HTTP version.
    const { "transfer-encoding": _framing, ...answered } = endToEnd(answer.headers);
    response.writeHead(answer.statusCode ?? 502, answered);
    pipeline(answer, response, () => undefined);
  });
  upstream.on("error", () => {
    if (!response.headersSent) respond(response, 502, `The ${name} is not responding; try again in a moment.`);
  });
  // A refusal can be complete while the caller is still sending.
  upstream.once("close", () => request.unpipe().resume());
  response.once("close", () => {
    if (!response.writableFinished || !upstream.writableEnded) upstream.destroy();
  });
  request.pipe(upstream);
}

export function forwardUpgrade(socket: Duplex, head: Buffer, { port, path, headers }: Target): void {
  const lines = Object.entries(headers).flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => `${name}: ${value}\r\n`),
  );
  const upstream = connect(port, HOST);
  upstream.write(`GET ${path} HTTP/1.1\r\n${lines.join("")}\r\n`, "latin1");
  const close = (): void => {
    socket.destroy();
    upstream.destroy();
  };
  pipeline(upstream, socket, close);
  upstream.once("data", (answer: Buffer) => {
    // After a refused upgrade, further bytes would be read as requests whose headers nobody has set.
    if (!answer.toString("latin1", 0, 13).startsWith("HTTP/1.1 101")) return void upstream.end();
    upstream.write(head);
    pipeline(socket, upstream, close);
  });
}
