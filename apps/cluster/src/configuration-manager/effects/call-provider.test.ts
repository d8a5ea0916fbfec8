import { type CallContract, callResult, compileContract, type OutboxEffect } from "@redoubt/application";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type HttpRequest, openHttpReceiver } from "../../adapters/testing/http-receiver.ts";
import { callProvider } from "./call-provider.ts";

const KEY = "sk_live/1234";
const schemas = { payload: z.object({}), response: z.object({ note: z.string() }) };
const compiled = compileContract({
  name: "shop",
  title: "Shop",
  version: 1,
  objects: {},
  effects: { ask: { kind: "call", ...schemas, then: "done", encoding: "form", attempts: 2 } },
  operations: { done: { title: "Done", input: callResult(schemas), output: z.null(), access: [] } },
});
const call = (compiled.ok && compiled.value.effects?.ask?.call) as CallContract;

async function attempt(status: number, body: string, attempts = 0) {
  const requests: HttpRequest[] = [];
  const receiver = await openHttpReceiver((request) => {
    requests.push(request);
    return [status, body];
  });
  onTestFinished(() => receiver.close());
  const credential = { header: "Authorization", value: `Bearer ${KEY}` };
  const effect = { id: "key", attempts, payload: { metadata: { text: "a&b=c" } } } as OutboxEffect;
  const result = await callProvider({ kind: "call", url: receiver.url, credential, timeoutSeconds: 60 }, call, effect);
  return { result, requests };
}

it("sends the credential and the key, and passes on only the schema's fields, without the credential", async () => {
  const { result, requests } = await attempt(200, '{"note":"by sk_live\\/1234","other":1}');
  expect(requests).toMatchObject([
    { headers: { authorization: `Bearer ${KEY}`, "idempotency-key": "key" }, body: "metadata%5Btext%5D=a%26b%3Dc" },
  ]);
  expect(result).toEqual({ kind: "answered", outcome: { response: { note: "by …" }, failure: null } });
});

const failure = (reason: string) => ({ outcome: { response: null, failure: { reason } } });

it.each([
  [200, 0, failure("invalid-response")],
  [402, 0, failure("rejected")],
  [409, 0, { kind: "retry" }],
  [503, 0, { kind: "retry" }],
  [503, 1, failure("unavailable")],
  [401, 0, { kind: "failed" }],
  [302, 0, { kind: "failed" }],
])("classifies status %i after %i attempts", async (status, attempts, expected) => {
  const { result } = await attempt(status, JSON.stringify({ error: KEY }), attempts);
  expect(result).toMatchObject(expected);
  expect(JSON.stringify(result)).not.toContain(KEY);
});
