import { once } from "node:events";
import { connect } from "node:net";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { CLIENT_API_LIMITS } from "./client-api.ts";
import { HttpServer } from "./http-server.ts";
import { ACCEPTS_MIN, REQUESTS_PER_TURN, RequestTurns } from "./request-turns.ts";

const REQUEST = "GET / HTTP/1.1\r\nhost: a\r\n\r\n";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["performance"] });
  return () => vi.useRealTimers();
});

async function listen(onRequest: () => void): Promise<number> {
  const server = new HttpServer(CLIENT_API_LIMITS, {
    onRequest(_request, connection) {
      onRequest();
      connection.answer({ status: 204, headers: {}, bodyText: "" });
    },
    onClosed: () => undefined,
    mayBePlain: () => true,
  });
  onTestFinished(() => server.close());
  return await server.listen("127.0.0.1", 0);
}

test("a burst of requests is spread over turns of the event loop, and all are answered", async () => {
  const total = 3 * REQUESTS_PER_TURN;
  let handled = 0;
  let inFirstTurn = 0;
  const port = await listen(() => {
    if (handled++ === 0)
      queueMicrotask(() => {
        inFirstTurn = handled;
      });
  });
  const responses = await connect(port, "127.0.0.1").end(REQUEST.repeat(total)).toArray();
  expect([inFirstTurn, responses.join("").match(/HTTP\/1.1 204/g)?.length]).toEqual([REQUESTS_PER_TURN, total]);
});

test("new clients do not each wait for a turn of a connected client's flood", async () => {
  let handled = 0;
  const port = await listen(() => handled++);
  const flood = connect(port, "127.0.0.1").end(REQUEST.repeat(60 * REQUESTS_PER_TURN));
  await once(flood.resume(), "data");
  await Promise.all(Array.from({ length: 50 }, () => once(connect(port, "127.0.0.1").end(REQUEST), "data")));
  flood.destroy();
  expect(handled).toBeLessThan(10 * REQUESTS_PER_TURN);
});

test.each([
  ["send nothing", 1, 0, ACCEPTS_MIN + 1],
  ["each send a request", 1_000, 0, REQUESTS_PER_TURN],
  ["arrive in slow turns", 1_000, 100, 4],
])("endless connections that %s do not starve a request", async (_, requests, turnMs, expected) => {
  const handled: number[] = [];
  const turns = new RequestTurns<number, number>((request) => handled.push(request));
  let accepts = 0;
  while (handled.length === 0 && accepts < 1_000) {
    if (accepts > 0 && accepts <= requests) turns.add(accepts, accepts, true);
    turns.accepted();
    accepts++;
    vi.advanceTimersByTime(turnMs);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect([accepts, handled[0]]).toEqual([expected, 1]);
});
