import { getEventListeners, once } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CallError, type ClientOptions, createClient } from "./index.ts";
import { reply, startTestService } from "./testing.ts";
import { ANSWER_BYTES_MAX } from "./transport.ts";

async function against(respond: Parameters<typeof startTestService>[0], options: Partial<ClientOptions>) {
  const service = await startTestService(respond);
  const client = createClient({ url: `${service.url}/base/`, ...options });
  onTestFinished(() => service.close().then(client.close));
  return { client, calls: service.calls };
}

describe.each([
  ["node:http", {}],
  ["fetch", { fetch }],
])("over %s", (_, transport) => {
  test("calls and lookups go below the base path, and text survives being split", async () => {
    const { client, calls } = await against(({ body }, response) => response.end(body), transport);
    const text = "€".repeat(60_000);
    expect(await client.run("echo", text)).toBe(text);
    await client.lookUp("ab".repeat(32));
    expect(calls).toMatchObject([
      { method: "POST", path: "/base/v1/operations/echo" },
      { method: "GET", path: `/base/v1/requests/${"ab".repeat(32)}` },
    ]);
  });

  test("a lost, cut or oversized reply is requested again with the same key and token", async () => {
    let logins = 0;
    const { client, calls } = await against(
      (_call, response, number) => {
        if (number === 1) response.destroy();
        else if (number === 2) response.write("[", () => response.destroy());
        else response.end(number === 3 ? "1".repeat(ANSWER_BYTES_MAX + 1) : "null");
      },
      { ...transport, key: async () => `token-${++logins}` },
    );
    const { signal } = new AbortController();
    expect(await client.run("pay", {}, { signal })).toBeNull();
    expect(calls).toEqual(Array(4).fill({ ...calls[0], authorization: "Bearer token-1" }));
    expect(getEventListeners(signal, "abort")).toEqual([]);
    await client.run("pay", {});
    expect(calls[4]?.authorization).toBe("Bearer token-2");
  });

  test("an abort closes the connection and returns the key, and nothing is sent after it", async () => {
    const controller = new AbortController();
    const { signal } = controller;
    let closed: unknown;
    const { client, calls } = await against((_call, response) => {
      closed = once(response, "close");
      controller.abort(new Error("left"));
    }, transport);
    const outcome = await client.call("pay", {}, { signal });
    expect(outcome).toMatchObject({ aborted: true, reason: "left", attempts: 1, idempotencyKey: calls[0]?.key });
    await closed;
    expect(await client.call("pay", {}, { signal })).toMatchObject({ aborted: true, attempts: 0 });
    await expect(client.run("pay", {}, { signal })).rejects.toBe(signal.reason);
  });

  test("a redirect is not followed", async () => {
    const { client } = await against((_call, response) => reply(response, 307, {}, { location: "/" }), transport);
    expect(await client.call("pay", {})).toMatchObject({ status: 307 });
  });
});

const answering = (fetch: () => Promise<Response>) => createClient({ url: "https://127.0.0.1", fetch });

test("a 429 is obeyed in full, until the deadline or an abort", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const fetch = vi.fn(async () => new Response(null, { status: 429, headers: { "retry-after": "40" } }));
  const controller = new AbortController();
  const outcome = answering(fetch).call("pay", {}, { deadlineMs: 600_000, signal: controller.signal });
  await vi.advanceTimersByTimeAsync(39_999);
  expect(fetch).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(10_001);
  controller.abort();
  expect(await outcome).toMatchObject({ aborted: true, attempts: 2 });
  expect(await answering(fetch).call("pay", {})).toMatchObject({ status: 429, attempts: 1, retryAfterMs: 40_000 });
  expect(vi.getTimerCount()).toBe(0);
});

test.each([
  [429, '{"type":"urn:redoubt:shop:sold-out","detail":"None left."}', "None left.", false, "sold-out"],
  [400, '{"title":"Bad","errors":[{"field":"n","expected":"1"}]}', "Bad (n: expected 1)", false, undefined],
  [504, '{"title":"Unknown"}', "Unknown", true, undefined],
  [202, "{}", "The request is held for review.", true, undefined],
  [200, "<!doctype html>", "Unexpected response with status 200. Check the client's url.", false, undefined],
])("run throws for %i %s", async (status, body, message, isRetryable, refusal) => {
  const client = answering(async () => new Response(body, { status, headers: { "retry-after": "2" } }));
  const error = await client.run("buy", {}, { deadlineMs: 2_000 }).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(CallError);
  expect(error).toMatchObject({ status, message, isRetryable });
  expect([client.refusalOf("buy", error), client.refusalOf("sell", error)]).toEqual([refusal, undefined]);
});
