/** Calls over the real outbox operations in a test kit, and a provider on loopback. */
import {
  type CallContract,
  type CallDefinition,
  type ContractDefinition,
  callResult,
  type OutboxEffect,
} from "@redoubt/application/internal";
import { TestKit } from "@redoubt/application/test";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { type HttpRequest, openHttpReceiver } from "../../../../../tooling/test/http-receiver.ts";
import { isOutcomeUnknown } from "./call-state.ts";
import { type Resolution, resolveCall } from "./resolve-call.ts";
import { type CallParts, settleCall } from "./settle-call.ts";

const KEY = "sk_live/1234";
const HOUR_MS = 3_600_000;
const schemas = { payload: z.object({}), response: z.object({ note: z.string(), count: z.number().optional() }) };
const base = { title: "Do", output: z.null(), access: [] };
const route = { method: "POST", path: "/hook", verify: { scheme: "stripe", secret: "hook" } } as const;
const contract: ContractDefinition = {
  name: "shop",
  title: "Shop",
  version: 1,
  objects: {},
  effects: {
    ask: {
      kind: "call",
      ...schemas,
      then: "done",
      encoding: "form",
      attempts: 3,
      idempotencyHeader: "Idempotency-Key",
    },
  },
  operations: { done: { ...base, input: callResult(schemas) }, hook: { ...base, input: z.object({}), route } },
};
const kit = new TestKit({
  contract,
  execution: { done: () => null, hook: () => null },
  acceptance: { done: { accept: () => undefined }, hook: { accept: () => undefined } },
});
const outbox: CallParts["outbox"] = async (operation, input) => {
  const { outcome, reply } = await kit.run(operation, { ...input, nonce: "" }, { now: Date.now() });
  expect(outcome).toEqual({ pass: true });
  return reply.body as never;
};

type Answer = number | readonly [number, string, Record<string, string>?];
type Options = Omit<Partial<CallDefinition>, "response">;
const LOST = 0;
const PAID = [200, '{"note":"paid"}'] as const;
const KEYLESS = { idempotencyHeader: null, attempts: 1 };
const UNSTATED = { idempotencyHeader: undefined };
const later = (hours: number) => vi.setSystemTime(Date.now() + hours * HOUR_MS);
afterEach(() => void vi.useRealTimers());

let calls = 0;
async function open(options: Options = {}, payload: object = { metadata: { text: "a&b=c" } }) {
  const id = `${++calls}`.padEnd(32, "a");
  const call = { ...(kit.contract.effects?.ask?.call as CallContract), ...options };
  const requests: HttpRequest[] = [];
  let next: Answer = LOST;
  const receiver = await openHttpReceiver((request) => {
    requests.push(request);
    return next;
  });
  onTestFinished(() => receiver.close());
  const credential = { header: "Authorization", value: `Bearer ${KEY}` };
  const destination = { kind: "call" as const, url: `${receiver.url}/v1/?mode=test`, credential, timeoutSeconds: 60 };
  const parts = { outbox, destinations: { of: () => destination } };
  await outbox("$outbox-receive", { id, name: "ask", payload, keepMs: 0 });
  const read = async () => (await outbox("$outbox-read", { ids: [id] })).effects[0] as OutboxEffect;
  const record = (error: string, state: "pending" | "failed", attempts: number) =>
    outbox("$outbox-record", { remove: [], update: [{ id, state, due: Date.now(), attempts, error, closedKeys: 0 }] });
  /** One attempt, as a word. After a crash, its result is not recorded. */
  async function attempt(answer: Answer, { crashes, ...more }: Partial<CallParts> & { crashes?: true } = {}) {
    next = answer;
    const effect = await read();
    const result = await settleCall({ ...parts, ...more }, call, effect);
    if (result.kind === "stored") return result.outcome?.failure?.reason ?? "succeeded";
    if (!crashes) await record(result.reply, result.kind === "retry" ? "pending" : "failed", effect.attempts + 1);
    return isOutcomeUnknown(await read()) ? "unknown" : result.kind;
  }
  const resolve = async (resolution: Resolution) => resolveCall(parts, call, await read(), resolution);
  return { id, attempt, requests, read, record, resolve, destination };
}

it("sends the credential and the key, and passes on only the schema's fields, without the credential", async () => {
  const { id, attempt, requests, read } = await open();
  await attempt([200, `{"note":"by sk_live\\/1234","id":7312450098765432101,"log":"${"x".repeat(2e6)}"}`]);
  expect(requests).toMatchObject([
    { headers: { authorization: `Bearer ${KEY}`, "idempotency-key": id }, body: "metadata%5Btext%5D=a%26b%3Dc" },
  ]);
  expect((await read()).outcome).toEqual({ response: { note: "by …" }, failure: null });
});

it("names a kept field whose number does not fit", async () => {
  const { attempt, read } = await open();
  expect(await attempt([200, '{"note":"","count":7312450098765432101}'])).toBe("invalid-response");
  expect((await read()).outcome?.failure?.detail).toMatch(/in \/count .* an integer between/);
});

const withHeader = (status: number, name: string, value: boolean): Answer => [status, "", { [name]: String(value) }];

it.each<[Answer[], string, Options?]>([
  [[200], "invalid-response"],
  [[402], "rejected"],
  [[302], "failed"],
  [[503, 503, 503], "retry retry unavailable"],
  [[LOST, PAID], "retry succeeded"],
  [[LOST, 422], "retry unknown"],
  [[409, 422], "retry unknown"],
  [[504, 429, 400], "retry retry unknown"],
  [[LOST, 401, 402], "retry failed unknown"],
  [[429, 401, 402], "retry failed rejected"],
  [[LOST, withHeader(402, "idempotent-replayed", true)], "retry rejected"],
  [[withHeader(400, "stripe-should-retry", true)], "retry"],
  [[withHeader(422, "transient-error", true)], "retry"],
  [[withHeader(402, "stripe-should-retry", false)], "rejected"],
  [[withHeader(500, "stripe-should-retry", false), PAID], "unknown unknown"],
  [[LOST], "unknown", KEYLESS],
  [[500], "unknown", KEYLESS],
  [[303], "unknown", KEYLESS],
  [[429, 402], "failed rejected", KEYLESS],
  [[502, PAID], "unknown unknown", UNSTATED],
  [[LOST], "unknown", UNSTATED],
  [[withHeader(400, "stripe-should-retry", true)], "unknown", UNSTATED],
  [[429, PAID], "retry succeeded", UNSTATED],
  [[429, 429, 429], "retry retry failed", UNSTATED],
  [[502, PAID], "retry succeeded", { ...UNSTATED, keyLifetimeSeconds: 3_600 }],
])("the answers %j lead to: %s", async (answers, expected, options) => {
  const { attempt, read } = await open(options);
  const seen: string[] = [];
  const body = '{"error":"sk_live\\/1234","id":7312450098765432101}';
  for (const answer of answers) seen.push(await attempt(typeof answer === "number" ? [answer, body] : answer));
  expect(seen.join(" ")).toBe(expected);
  expect(JSON.stringify(await read())).not.toContain("sk_live");
});

it("repeats a call only to the endpoint that may have carried it out", async () => {
  const { attempt, destination, requests } = await open({ attempts: 5 });
  const at = (path: string) => ({
    destinations: { of: () => ({ ...destination, url: new URL(path, destination.url).href }) },
  });
  await attempt(LOST);
  expect(await attempt(LOST, at("?token=rotated"))).toBe("retry");
  expect([await attempt(PAID, at("/v2/")), requests.length]).toEqual(["unknown", 2]);
});

it("does not doubt an attempt that made no connection", async () => {
  const { attempt, destination } = await open();
  const closed = await openHttpReceiver(() => 200);
  await closed.close();
  expect(await attempt(LOST, { destinations: { of: () => ({ ...destination, url: closed.url }) } })).toBe("retry");
  later(72);
  expect(await attempt(402)).toBe("rejected");
});

it.each([
  [{}, 24],
  [{ keyLifetimeSeconds: 6 * 3_600 }, 6],
])("counts a key's lifetime from the first attempt (%j)", async (options, hours) => {
  const { attempt, requests } = await open(options);
  later(100);
  await attempt(LOST);
  later(hours - 1);
  expect(await attempt(LOST)).toBe("retry");
  later(1);
  expect([await attempt(PAID), requests.length]).toEqual(["unknown", 2]);
});

it.each([
  [{}, 2],
  [KEYLESS, 1],
])("remembers an attempt during which the manager crashed (%j)", async (options, sent) => {
  const { attempt, requests } = await open(options);
  await attempt(LOST, { crashes: true });
  expect([await attempt(422), requests.length]).toEqual(["unknown", sent]);
});

it("sends nothing that it cannot record, and does not repeat for an answer that it could not store", async () => {
  const { attempt, requests } = await open(KEYLESS);
  const failing = (name: string): Pick<CallParts, "outbox"> => ({
    outbox: (operation, input) => (operation === name ? Promise.reject(new Error("full")) : outbox(operation, input)),
  });
  expect([await attempt(PAID, failing("$outbox-record")), requests.length]).toEqual(["retry", 0]);
  await attempt(PAID, failing("$outbox-resolve"));
  expect([await attempt(PAID), requests.length]).toEqual(["unknown", 1]);
});

it("doubts calls that were due before a restore, and the attempts of an earlier release", async () => {
  const [untouched, throttled, earlier] = [await open(), await open(), await open()];
  await throttled.attempt(429);
  await earlier.record("other side closed", "pending", 1);
  later(72);
  const restored = { restoredAt: Date.now() };
  expect(await earlier.attempt(PAID)).toBe("unknown");
  for (const each of [untouched, throttled]) expect(await each.attempt(PAID, restored)).toBe("unknown");
  expect(await (await open()).attempt(402, restored)).toBe("rejected");
  await untouched.resolve({ as: "resend" });
  expect(await untouched.attempt(PAID, restored)).toBe("succeeded");
});

it("lets an operator resend an unknown call once, or record its outcome", async () => {
  const { attempt, resolve, read, requests } = await open(KEYLESS);
  await expect(resolve({ as: "rejected" })).rejects.toThrow("not a call whose outcome is unknown");
  await attempt(LOST);
  await resolve({ as: "resend" });
  expect([await attempt(422), requests.length]).toEqual(["unknown", 2]);
  expect(requests[0]?.headers).not.toHaveProperty("idempotency-key");
  await expect(resolve({ as: "succeeded", content: '{"note":1}' })).rejects.toThrow("note");
  await resolve({ as: "succeeded", content: PAID[1] });
  expect(await read()).toMatchObject({ state: "pending", outcome: { response: { note: "paid" } } });
});

it("puts path parameters below the operator's URL, and sends the contract's headers", async () => {
  const options = {
    path: "/orders/{order}/capture",
    headers: { Accept: "text/json" },
    idempotencyHeader: "Request-Id",
  };
  const { id, attempt, requests } = await open(options, { order: "a/b?c#%2e", amount: 5 });
  await attempt(PAID);
  const path = "/v1/orders/a%2Fb%3Fc%23%252e/capture?mode=test";
  expect(requests).toMatchObject([{ path, body: "amount=5", headers: { accept: "text/json", "request-id": id } }]);
  for (const order of ["", "..", "a/../b"]) {
    const other = await open(options, { order });
    expect([await other.attempt(PAID), other.requests]).toEqual(["rejected", []]);
  }
});
