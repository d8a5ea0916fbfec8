import { expect, it } from "vitest";
import { z } from "zod";
import { callResult } from "../../authoring/calls.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { callRequest } from "./call-request.ts";

const call = { payload: z.object({ n: z.int() }), response: z.object({ ok: z.boolean() }) };
const route = { method: "POST", path: "/hook", verify: { scheme: "stripe", secret: "events" } };
const base = { title: "Do", output: z.null(), access: [] };
const contractWith = ({ effects = {}, done = {}, hook = {} }) =>
  ({
    name: "shop",
    title: "Shop",
    version: 1,
    objects: {},
    effects: { ask: { kind: "call", ...call, then: "done" }, ...effects },
    operations: {
      done: { ...base, input: callResult(call), ...done },
      hook: { ...base, input: z.object({ n: z.int() }), route, ...hook },
    },
  }) as ContractDefinition;

const asking = (options: object) => ({ effects: { ask: { kind: "call", ...call, then: "done", ...options } } });

it.each([
  [asking({ path: "/a/../{n}" }), "without a query or dot segments"],
  [asking({ path: "/a/{m}" }), "{m} must be a required string or integer"],
  [asking({ body: { a: ["{m}"] } }), "{m} is not a top-level field"],
  [asking({ headers: { Host: "example.org" } }), "Host is set by Redoubt"],
  [asking({ headers: { "Idempotency-Key": "fixed" } }), "already a header"],
  [asking({ headers: { A: "b\r\nc: d" } }), "must be one line"],
  [asking({ idempotencyHeader: null, attempts: 2 }), "a repeat could act twice"],
  [{ hook: { route: { ...route, verify: { ...route.verify, identifyBy: "body" } } } }, "signs the event's ID"],
  [{ done: { allow: ["admin"] } }, "no client or user can call the follow-up"],
  [{ done: { route: { method: "POST", path: "/done" } } }, "cannot have a route"],
  [{ done: { input: z.object({ request: call.payload, response: call.response }) } }, "use callResult("],
  [{ effects: { later: { kind: "operation", operation: "done" } } }, "runs only for a provider's"],
  [{ effects: { later: { kind: "operation", operation: "hook" } } }, "runs only for a provider's"],
  [{ effects: { ask: { kind: "call", ...call, then: "done", attempts: 12 } } }, "must be 1 to 11"],
  [{ effects: { events: { kind: "mail" } } }, "already the name of an effect"],
  [{ hook: { allow: ["anonymous"] } }, "no client or user can call the operation of a verified route"],
  [{ hook: { route: { ...route, path: "/hook/{n}" } } }, "the signature covers only the body"],
  [{ hook: { route: { ...route, verify: { scheme: "stripe", secret: "whsec_A" } } } }, "not the secret itself"],
])("refuses a contract that would open a way around the provider (%#)", (change, expected) => {
  const compiled = compileContract(contractWith(change));
  expect(compiled.ok ? "" : compiled.error.map(({ message }) => message).join()).toContain(expected);
});

it("fills a call's path and body from the payload and the key", () => {
  const compiled = compileContract(
    contractWith(asking({ path: "/a/{n}.json", body: { b: ["{n}", 1], key: "{$key}" } })),
  );
  const ask = compiled.ok ? compiled.value.effects?.ask?.call : undefined;
  expect(ask && callRequest(ask, "k", { n: 7 })).toMatchObject({
    value: { path: "/a/7.json", body: { b: [7, 1], key: "k" } },
  });
});

const ID = "a".repeat(32);
const openKit = () =>
  new TestKit({
    contract: contractWith({}),
    execution: { done: () => null, hook: () => null },
    acceptance: { done: { accept: () => undefined }, hook: { accept: () => undefined } },
  });
const receipt = { id: ID, name: "events", payload: { n: 1 }, keepMs: 1_000, nonce: "" };
const resolution = (ok: boolean) => ({ id: ID, outcome: { response: { ok }, failure: null }, nonce: "" });

it("keeps the first outcome of a call until the call is removed", async () => {
  const kit = openKit();
  await kit.run("$outbox-receive", receipt);
  for (const ok of [true, false])
    expect((await kit.run("$outbox-resolve", resolution(ok))).reply.body).toEqual({
      outcome: resolution(true).outcome,
    });
  await kit.run("$outbox-record", { remove: [ID], update: [], nonce: "" });
  expect((await kit.run("$outbox-resolve", resolution(true))).reply.body).toEqual({ outcome: null });
  expect(kit.value(`$result/${ID}`)).toBeNull();
});

it("accepts no other response or event than the one that was sent", async () => {
  const kit = openKit();
  for (const [operation, input, object, after] of [
    ["$outbox-receive", receipt, `$effect/${ID}`, { payload: { n: 2 } }],
    ["$outbox-resolve", resolution(false), `$result/${ID}`, { id: ID, outcome: resolution(true).outcome }],
  ] as const) {
    const record = await kit.execute(operation, input);
    const writes = record.writes.map((write) => (write.object === object ? { ...write, after } : write));
    expect(kit.judge({ ...record, writes })).toMatchObject({ check: "outbox" });
    expect((await kit.run(operation, input)).outcome).toEqual({ pass: true });
  }
});

it("remembers an event for 30 days, and then deletes its receipt", async () => {
  const kit = openKit();
  const receive = (id: string, days: number) => kit.receiveWebhook("hook", { n: days }, { id, now: days * 86_400_000 });
  const receipts = () => kit.objects().filter((object) => object.startsWith("$received/"));
  expect((await receive("one", 0))?.outcome).toEqual({ pass: true });
  await receive("two", 29);
  expect(await receive("one", 29)).toBeNull();
  await receive("three", 31);
  expect(receipts()).toHaveLength(2);
});
