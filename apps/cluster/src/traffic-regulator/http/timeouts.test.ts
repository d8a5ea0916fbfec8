/** The connection timeouts that docs/reference/limits.md states, with the default limits and a scripted clock. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { expect, test } from "vitest";
import { CLIENT_API_LIMITS } from "./client-api.ts";
import { Connection, type ConnectionPorts } from "./connection.ts";

const HEALTH = "GET /healthz HTTP/1.1\r\nHost: bank\r\n\r\n";
const HALF_BODY = "POST /v1/operations/transfer HTTP/1.1\r\nHost: bank\r\nContent-Length: 2\r\n\r\n{";

/** Sends `text` at second `sentAt`; returns the second in which the server closes the connection, and the statuses it wrote. */
function closing(text: string, sentAt: number, isReading: boolean): { second: number; statuses: string[] } {
  let written = "";
  const socket = new Duplex({
    highWaterMark: 1,
    read: () => undefined,
    write: (bytes: Buffer, _encoding, done) => {
      written += bytes.toString();
      if (isReading) done();
    },
  });
  const ports = {
    limits: CLIENT_API_LIMITS,
    nowMs: 0,
    isClosing: false,
    heldBytes: 0,
    onRequest: (_request, each) => each.answer({ status: 200, headers: {}, bodyText: "" }),
    onClosed: () => undefined,
  } satisfies ConnectionPorts;
  const connection = new Connection(socket as Socket, ports);
  let second = 0;
  for (; second < 200; second++) {
    ports.nowMs = second * 1_000;
    if (second === sentAt && text !== "") socket.emit("data", Buffer.from(text));
    if (second === sentAt && isReading) socket.emit("drain");
    connection.checkTimeouts(ports.nowMs + 1);
    if (socket.writableEnded || socket.destroyed) break;
  }
  return { second, statuses: written.match(/(?<=HTTP\/1\.1 )\d+/g) ?? [] };
}

test.each([
  ["a new idle connection", "", 0, true, 70, []],
  ["an idle connection after a request", HEALTH, 0, true, 70, ["200"]],
  ["a connection that is first used after 64 s", HEALTH, 64, true, 134, ["200"]],
  ["an unfinished header", HEALTH.slice(0, -2), 30, true, 40, ["408"]],
  ["an unfinished body", HALF_BODY, 30, true, 45, ["408"]],
  ["a response that is not read", HEALTH, 0, false, 60, ["200"]],
])("%s is closed at its timeout", (_name, text, sentAt, isReading, second, statuses) => {
  expect(closing(text, sentAt, isReading)).toEqual({ second, statuses });
});
