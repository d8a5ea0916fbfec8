import type { ContractJson } from "@redoubt/application/internal";
import { type DryRunResult, erasureMarker, ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { MASK } from "./quarantine-payload.ts";
import { describeChanges, type ReplayView } from "./replay-changes.ts";

const contractWith = (confidential: string[]) =>
  ({
    objects: { account: { type: "account", confidential: confidential.map((field) => ({ field })) } },
    operations: { rename: { access: [{ object: "account/{id}" }] }, browse: { access: [{ object: "item/*" }] } },
  }) as unknown as ContractJson;

/** Only the second version declares the holder confidential. */
const contracts = [contractWith([]), contractWith(["holder"])];
const HIDDEN = JSON.stringify(MASK);

const describe = (result: Partial<DryRunResult>, view: Partial<ReplayView> = {}) =>
  describeChanges(
    { reply: '{"body":null,"status":200}', writes: [], omittedWrites: 0, ...result },
    { contracts, operation: "rename", hasPassed: true, unmask: false, ...view },
  );

test("lists the changed fields of changed, created and deleted objects", () => {
  const writes = [
    { object: "item/1", before: '{"a/b":1,"same":2,"tags":["x"]}', after: '2:{"a/b":5,"same":2,"tags":["x","y"]}' },
    { object: "item/2", before: null, after: '{"__proto__":{"admin":true}}' },
    { object: "item/3", before: '{"n":null}', after: "null" },
  ];
  expect(describe({ writes })).toMatchObject({
    masked: false,
    truncated: false,
    objects: [
      {
        change: "changed",
        fields: [
          { field: "/a~1b", before: "1", after: "5" },
          { field: "/tags/1", before: null, after: '"y"' },
        ],
      },
      { change: "created", fields: [{ field: "/__proto__", before: null, after: '{"admin":true}' }] },
      { change: "deleted", fields: [{ field: "/n", before: "null", after: null }] },
    ],
  });
});

test("shows that a confidential field changed, and its values only when unmasked", () => {
  const writes = [
    { object: "account/1", before: '{"holder":"Ada"}', after: '{"holder":"Eve","old":{"holder":"Ada"}}' },
  ];
  const masked = describe({ writes });
  expect(JSON.stringify(masked)).not.toMatch(/Ada|Eve/);
  expect(masked.masked).toBe(true);
  expect(masked.objects[0]?.fields[0]).toEqual({ field: "/holder", before: HIDDEN, after: HIDDEN });
  expect(describe({ writes }, { unmask: true }).objects[0]?.fields[0]?.after).toBe('"Eve"');
});

test.each<[string, Partial<ReplayView>, number, boolean]>([
  ["names an object with confidential fields", {}, 200, true],
  ["failed, and may leak anything", { operation: "browse", hasPassed: false }, 200, true],
  ["passed without naming such an object", { operation: "browse" }, 200, false],
  ["was refused", {}, 409, false],
  ["is unmasked", { unmask: true }, 200, false],
])("strings in the reply of a request that %s", (_case, view, status, isHidden) => {
  const reply = JSON.stringify({ body: { sum: 7, text: "for Ada" }, status });
  expect(describe({ reply }, view).reply).toEqual({
    status,
    body: JSON.stringify({ sum: 7, text: isHidden ? MASK : "for Ada" }),
  });
});

test("never shows a credential", () => {
  const reply = '{"body":{"$account":{"user":"7","verifier":"scrypt-old"},"id":7},"status":200}';
  const writes = [{ object: "$credential/7", before: '{"verifier":"scrypt-old"}', after: '{"verifier":"scrypt-new"}' }];
  const shown = describe({ reply, writes }, { unmask: true });
  expect(JSON.stringify(shown)).not.toContain("scrypt");
  expect(shown.objects).toMatchObject([{ object: "$credential/7", change: "changed" }]);
});

test("names effects, hides their payloads and text that is not JSON, and counts index writes", () => {
  const writes = [
    { object: "$outbox/1", before: null, after: '{"name":"receipt"}' },
    { object: "$effect/1", before: null, after: '{"payload":{"to":"Ada"}}' },
    { object: "$unique/Ada", before: null, after: "1" },
    { object: "account/1", before: null, after: "holder=Ada" },
  ];
  const shown = describe({ writes, reply: "Ada" });
  expect(shown).toMatchObject({ effects: ["receipt"], internalWrites: 1, masked: true, reply: { status: null } });
  expect(JSON.stringify(shown)).not.toContain("Ada");
});

test("says when it leaves something out", () => {
  const after = JSON.stringify(Object.fromEntries(Array.from({ length: 600 }, (_, index) => [`f${index}`, index])));
  const shown = describe({ writes: [{ object: "item/1", before: null, after }] });
  expect([shown.objects[0]?.fields.length, shown.truncated]).toEqual([500, true]);
  expect(describe({ omittedWrites: 1 }).truncated).toBe(true);
});

test("masks a sensitive number in an object, and under any name in the reply", () => {
  const account = { type: "account", confidential: [], sensitive: ["pay"] };
  const view = { contracts: [{ ...contractWith([]), objects: { account } } as unknown as ContractJson] };
  const writes = [{ object: "account/1", before: null, after: '{"city":"Bonn","pay":4711}' }];
  const result = { writes, reply: '{"body":{"total":4711},"status":200}' };
  const found = (unmask: boolean) => JSON.stringify(describe(result, { ...view, unmask })).match(/4711|Bonn/g);
  expect([found(false), found(true)]).toEqual([["Bonn"], ["4711", "Bonn", "4711"]]);
});

test.each([
  ["text", { to: { properties: { phone: {} } } }, HIDDEN],
  ["$outbox-resolve", { outcome: {} }, HIDDEN],
  ["count", { kind: {} }, '"+99955"'],
])("the reply of %s is masked if it may repeat a sensitive part of the input", (operation, properties, body) => {
  const objects = { user: { type: "user", confidential: [], sensitive: ["phone"] } };
  const contract = { objects, operations: { [operation]: { access: [], input: { properties } } } };
  const view = { contracts: [contract as unknown as ContractJson], operation };
  expect(describe({ reply: '{"body":"+99955","status":200}' }, view).reply.body).toBe(body);
});

test("an erased value or reply is shown as erased, and what is left is still masked", () => {
  const erased = erasureMarker({ at: 0, digest: ZERO_DIGEST });
  const shown = '"(erased at 1970-01-01T00:00:00.000Z)"';
  const writes = [
    { object: "account/1", before: erased, after: '{"holder":"nobody"}' },
    { object: "account/2", before: erased, after: "null" },
    { object: "account/3", before: null, after: erased },
  ];
  const { reply, objects } = describe({ reply: erased, writes });
  expect(reply).toEqual({ status: null, body: shown });
  const wasErased = { field: "", before: shown, after: null };
  expect(objects).toEqual([
    { object: "account/1", change: "changed", fields: [wasErased, { field: "/holder", before: null, after: HIDDEN }] },
    { object: "account/2", change: "deleted", fields: [wasErased] },
    { object: "account/3", change: "created", fields: [{ field: "", before: null, after: shown }] },
  ]);
});
