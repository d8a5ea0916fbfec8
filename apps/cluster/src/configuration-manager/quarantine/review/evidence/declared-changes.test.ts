import { compileContract, defineContract } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { UserNames } from "../../../access/end-users/user-names.ts";
import { declaredChanges } from "./declared-changes.ts";

const id = z.string().max(40);
const operation = { title: "Do it", allow: ["user"], input: z.strictObject({ id }), output: z.null() } as const;
const me = { object: "member/{id}/{$user}", mode: "read", as: "me" } as const;
const compiled = compileContract(
  defineContract({
    name: "claims",
    title: "Claims",
    version: 1,
    users: {},
    effects: { payout: { kind: "webhook", payload: z.strictObject({ id }) } },
    objects: {
      user: {
        key: "{id}",
        schema: z.strictObject({ fullName: id, username: id }),
        linked: true,
        sensitive: ["fullName"],
      },
      member: { key: "{org}/{user}", schema: z.strictObject({ nickname: id, boss: id }), linked: true },
      claim: { key: "{id}", schema: z.strictObject({ id }), linked: true },
    },
    operations: {
      profile: { ...operation, access: [{ ...me, mode: "write" }] },
      claim: {
        ...operation,
        access: [me, { object: "claim/{$new}", mode: "create" }],
        effects: { payout: { max: 1 } },
      },
      praise: { ...operation, access: [me, { object: "user/{me.boss}", mode: "write" }] },
      show: { ...operation, readOnly: true, access: [{ object: "user/{$user}", mode: "read" }] },
    },
  }),
);
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const contract = compiled.value;

const changesOf = (name: string, inputText = '{"id":"acme"}') =>
  declaredChanges(contract, { operation: name, principal: "user:7", now: 0, inputText });

test.each([
  ["profile", ["member/acme/7"], []],
  ["claim", [], ["a new claim", "the effect payout"]],
  ["praise", [], ["user objects that stored data selects"]],
  ["show", [], []],
])("the review of %s names all that it may change", (name, written, others) => {
  const changes = changesOf(name);
  expect(changes?.objects.filter(({ mode }) => mode === "written").map(({ object }) => object)).toEqual(written);
  expect(changes?.others).toEqual(others);
});

test("the changes of an erased payload or a removed operation are unknown, not none", () => {
  expect([changesOf("profile", ""), changesOf("removed")]).toEqual([null, null]);
});

function namesOver(stored: Record<string, object>, end = async () => "now"): UserNames {
  const valuesAt = async (objects: readonly string[]) =>
    new Map(objects.map((object) => [object, { number: 1, bytes: JSON.stringify(stored[object] ?? null) }]));
  const history = { end, cursorAt: end, valuesAt };
  return new UserNames({ contract, applications: { contracts: [contract] }, history } as never);
}

test("a user's name comes from their own object or a membership, and never from a masked field", async () => {
  const names = namesOver({
    "user/7": { fullName: "Ada Lovelace", username: "ada" },
    "member/acme/8": { nickname: "Bob" },
    "claim/9": { name: "not a user" },
  });
  const found = await names.of(["user:7", "user:8", "user:9", "shop"], ["member/acme/8", "claim/9"]);
  expect(Object.fromEntries(found)).toEqual({ "user:7": "ada", "user:8": "Bob" });
});

test("a review goes on without names if the replicas fail", async () => {
  expect((await namesOver({}, () => Promise.reject(new Error("no quorum"))).of(["user:7"])).size).toBe(0);
});
