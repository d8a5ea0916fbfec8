import { expect, test } from "vitest";
import { ObjectValues } from "./object-values.ts";

const c1 = "ab".repeat(32);
const account = '{"checking":5,"holder":"Ada"}';

/** One entry per replica that answers: the bytes it returns, if any. */
function show(replies: readonly (string | undefined)[], { object = "account/1", unmask = false } = {}) {
  const answers = replies.map((bytes, index) => ({
    server: `state-replica-${index + 1}`,
    versions: bytes === undefined ? [] : [{ number: 2, c1, bytes }],
  }));
  const versions = [[], ["holder"]].map((confidentialFields) => ({
    objects: [{ type: "account", confidentialFields, sensitiveFields: ["pay"] }],
  }));
  const values = new ObjectValues({
    retention: { horizon: undefined },
    state: { describe: async () => answers as never },
    degrees: { statusOf: () => ({ faultsToleratedByDesign: 1 }) as never },
    applications: { overview: async () => ({ versions }) as never },
  });
  return values.show({ object, number: 2, c1, unmask });
}

test("a lying replica is outvoted, and a value that only one replica returns is not shown", async () => {
  expect(await show(['{"checking":9}', account, account], { unmask: true })).toMatchObject({
    text: account,
    confirmedBy: ["state-replica-2", "state-replica-3"],
  });
  await expect(show(['{"checking":9}', account])).rejects.toMatchObject({ code: "unavailable" });
  await expect(show([])).rejects.toMatchObject({ code: "unavailable" });
  await expect(show([undefined, undefined])).rejects.toMatchObject({ code: "not-found" });
});

test("a field is masked if any application version declares it confidential, and text that is not JSON entirely", async () => {
  expect(await show([`2:${account}`, `2:${account}`])).toMatchObject({
    schemaVersion: 2,
    text: '{"checking":5,"holder":"••••••"}',
    maskedFields: ["holder"],
  });
  expect((await show(["holder=Ada", "holder=Ada"])).text).not.toContain("Ada");
});

test("null is a deleted object", async () => {
  expect(await show(["null", "null"])).toMatchObject({ deleted: true });
  expect(await show(['"null"', '"null"'])).toMatchObject({ deleted: false });
});

test("a credential is refused even when it is asked for unmasked and the replicas would return it", async () => {
  const asked = show([account, account], { object: "$credential/ada", unmask: true });
  await expect(asked).rejects.toMatchObject({ code: "refused" });
});

test("another system object is masked entirely until it is unmasked", async () => {
  expect((await show([account, account], { object: "$effect/1" })).text).not.toContain("Ada");
  expect((await show([account, account], { object: "$effect/1", unmask: true })).text).toBe(account);
});

test("a sensitive field is masked whatever its type", async () => {
  const value = '{"pay":{"cents":4711}}';
  expect(await show([value, value])).toMatchObject({ text: '{"pay":"••••••"}', maskedFields: ["pay"] });
});
