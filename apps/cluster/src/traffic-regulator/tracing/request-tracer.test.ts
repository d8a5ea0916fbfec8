import { connect } from "node:net";
import { problemResponse } from "@redoubt/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import type { SpanTree } from "../../adapters/tracing/index.ts";
import { CLIENT_KEY, openBankListener } from "../http/bank-listener.test-support.ts";
import { RelayServer } from "../relay.ts";
import { RequestTracer, type RequestTracerParts } from "./request-tracer.ts";

const TRACEPARENT = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;
const REQUEST_ID = "c".repeat(64);

function tracing(parts: Partial<RequestTracerParts> = {}) {
  const finished: SpanTree[] = [];
  const onOverLimit = vi.fn();
  const tracer = new RequestTracer({
    spans: {
      begin: (traceparent) => (traceparent ? { traceparent, finish: (tree) => finished.push(tree) } : undefined),
      close: async () => undefined,
    },
    rateLimit: 100,
    onOverLimit,
    isOperation: (name) => name === "pay",
    readHops: (_requestId, take) => take(undefined),
    ...parts,
  });
  onTestFinished(() => tracer.close());
  return { tracer, finished, onOverLimit };
}

async function serving(parts: Partial<RequestTracerParts> = {}) {
  const traced = tracing(parts);
  const listener = await openBankListener({}, traced.tracer);
  onTestFinished(() => listener.api.close());
  const post = async (path: string, body: string, more: RequestInit = {}): Promise<number> => {
    const headers = { "content-type": "application/json", traceparent: TRACEPARENT, ...more.headers };
    const response = await fetch(listener.api.url + path, { method: "POST", body, ...more, headers });
    await response.text();
    return response.status;
  };
  return { ...traced, listener, post };
}

test("answered and refused requests get a span without the caller's text, and health checks get none", async () => {
  const { post, finished } = await serving();
  const headers = { authorization: "Bearer private", "idempotency-key": "private" };
  await post("/v1/operations/pay", '{"amount":5,"note":"private"}', { headers });
  await post("/v1/operations/pay", '{"amount":5}', { headers });
  await post("/v1/operations/private?private=private", "private");
  await post("/private", "{}");
  await post("/healthz", "", { method: "GET", body: null });
  expect(finished.map(({ name, attributes }) => [name, attributes])).toMatchObject([
    ["POST /v1/operations/pay", { "http.response.status_code": 200, "redoubt.operation": "pay" }],
    ["POST /v1/operations/pay", { "redoubt.replayed": true }],
    ["POST /v1/operations/{operation}", { "redoubt.problem": "malformed-request" }],
    ["POST", { "http.response.status_code": 404 }],
  ]);
  expect(JSON.stringify(finished)).not.toContain("private");
});

test("a client that disconnects leaves a failed span", async () => {
  const { listener, finished } = await serving();
  const socket = connect(listener.api.port, "127.0.0.1");
  listener.hold = () => socket.resetAndDestroy();
  // A repeated header must not be refused.
  const head = `host: a\r\ncontent-type: application/json\r\ncontent-length: 12\r\n${`traceparent: ${TRACEPARENT}\r\n`.repeat(2)}`;
  socket.write(`POST /v1/operations/pay HTTP/1.1\r\n${head}\r\n{"amount":5}`);
  await vi.waitUntil(() => finished.length > 0, { timeout: 20_000 });
  expect(finished).toMatchObject([{ isError: true, attributes: { "error.type": "client-disconnected" } }]);
});

test("callers without a key cannot use up the traces of clients", async () => {
  vi.spyOn(performance, "now").mockReturnValue(5_000);
  onTestFinished(() => void vi.restoreAllMocks());
  const { post, finished, onOverLimit } = await serving({ rateLimit: 1 });
  for (const key of ["made-up-1", "made-up-2", "made-up-3", CLIENT_KEY])
    expect(await post("/v1/operations/pay", '{"amount":5}', { headers: { authorization: `Bearer ${key}` } })).toBe(200);
  expect([finished.length, onOverLimit.mock.calls.length]).toEqual([2, 2]);
});

test("the primary traces what a backup has sampled, also if the core never returns the hops", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const readHops = vi.fn();
  const { tracer, finished } = tracing({ readHops });
  const send = vi.fn();
  const answer = problemResponse("outcome-unknown", { requestId: REQUEST_ID as never });
  const admit = ({ exchange }: { exchange: string }): void => void relay.respond(exchange, answer);
  const relay: RelayServer = new RelayServer(send, { tracer, admit, lookUp: vi.fn(), abandon: vi.fn() });
  for (const request of [{ traceparent: TRACEPARENT }, {}])
    relay.take("backup", { kind: "relayRequest", id: "1", action: "admit", request }, true);
  expect([send.mock.calls.length, finished.length]).toEqual([2, 0]);
  vi.runAllTimers();
  expect(readHops).toHaveBeenCalledWith(REQUEST_ID, expect.any(Function));
  expect(finished).toMatchObject([{ name: "relayed request", isError: true }]);
});
