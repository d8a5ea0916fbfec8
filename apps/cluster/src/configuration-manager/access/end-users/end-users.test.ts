import { compileContract, secret, uniqueName } from "@redoubt/application/internal";
import { erasureMarker, ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { z } from "zod";
import { recordingPort } from "../../../../fixtures/recording-port.ts";
import { AdministrationError } from "../../api/actor.ts";
import { router } from "../../api/trpc.ts";
import { StoredHistory } from "../../application/history/stored-history.test-support.ts";
import type { Block } from "../../quarantine/blocks/types.ts";
import { type EndUserParts, EndUsers } from "./end-users.ts";
import { endUserProcedures } from "./procedures.ts";

const REFERENCE = "ab".repeat(32);
const schema = z.strictObject({ email: z.string(), name: z.string(), shop: z.string(), number: z.int() });
const common = { title: "Call", input: z.object({}), output: z.object({}) };
const compiled = compileContract({
  name: "site",
  title: "Site",
  version: 1,
  users: {},
  objects: {
    member: { key: "{id}", schema, unique: [["email"], ["name"], ["shop", "number"]] },
    alias: { key: "{handle}", schema: z.strictObject({ owner: z.string() }) },
    article: { key: "{id}", schema, unique: [["name"]] },
  },
  operations: {
    me: { ...common, allow: ["user"], access: [{ object: "member/{$user}", mode: "read" }] },
    login: {
      ...common,
      allow: ["anonymous"],
      readOnly: true,
      input: z.object({ handle: z.string().max(40), password: secret(z.string()) }),
      access: [{ object: "alias/{handle}", mode: "read", as: "found" }],
      account: { action: "login", user: "{found.owner}", password: "password", token: "token", refusal: "no" },
      refusals: { no: { status: 401, title: "No", detail: "The login failed." } },
    },
  },
});
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const contract = compiled.value;

const STORED: Record<string, unknown> = {
  "$credential/u1": { verifier: "scrypt" },
  "member/u1": {},
  "member/u2": {},
  "article/a1": {},
  "alias/countess": { owner: "u1" },
  [uniqueName("member", "email", ["ada@example.org"])]: "u1",
  [uniqueName("member", "shop+number", ["acme", 7])]: "u1",
  [uniqueName("member", "name", ["u1"])]: "u2",
  [uniqueName("article", "name", ["dragons"])]: "a1",
};

function support(parts: Partial<EndUserParts> = {}) {
  const users = new EndUsers({
    contract: () => contract,
    history: {
      end: async () => "end" as never,
      read: () => expect.fail("nothing was deleted"),
      valuesAt: async (names) =>
        new Map(names.map((name) => [name, { number: 1, bytes: JSON.stringify(STORED[name]) ?? null }])),
    },
    state: { objectVersions: async () => ({ versions: [{ slot: 1, number: 2 }] }) as never },
    blocks: { of: async () => [] },
    requests: {
      show: async (id) =>
        id === REFERENCE ? { client: "user:u1" } : Promise.reject(new AdministrationError("not-found", "")),
    },
    quarantined: async () => [],
    request: async () => undefined,
    ...parts,
  });
  const port = recordingPort();
  const context = { actor: { name: "sam", role: "reviewer", via: "console" }, audit: port.port.audit } as const;
  return { ...port, api: router(endUserProcedures(users)).createCaller(context) };
}

test.each([
  [" Ada@Example.org ", ["user:u1 email"]],
  ["acme, 7", ["user:u1 shop, number"]],
  ["countess", ["user:u1 handle"]],
  ["user:u1", ["user:u1 ID"]],
  ["u1", ["user:u2 name", "user:u1 ID"]],
  [`${REFERENCE}.`, ["user:u1 reference"]],
  ["cd".repeat(32), []],
  ["dragons", []],
  ["user:u3", []],
  ["user:../x", []],
])("%j finds %j", async (key, expected) => {
  const found = await support().api.find({ key });
  expect(found.map(({ principal, foundBy }) => `${principal} ${foundBy}`)).toEqual(expected);
});

test.each([
  ["is deleted", ["member/u1", "$credential/u1"], false, ["user:u1 former email deleted"]],
  ["is erased", ["member/u1", "$credential/u1"], true, []],
  ["has another address", [], false, []],
])("a former address finds an account that %s: %j", async (_, gone, isErased, expected) => {
  const holder = uniqueName("member", "email", ["ada@example.org"]);
  const stored = new StoredHistory();
  const written = { [holder]: "u1", "member/u1": {}, "$credential/u1": { verifier: "scrypt" } };
  stored.add([{ writes: written }, { writes: Object.fromEntries([holder, ...gone].map((name) => [name, null])) }]);
  const { reader } = stored;
  const erased = erasureMarker({ at: 1, digest: ZERO_DIGEST });
  const history: EndUserParts["history"] = {
    end: () => reader.end(),
    valuesAt: (...asked) => reader.valuesAt(...asked),
    async *read(range) {
      for await (const page of reader.read(range)) {
        for (const write of isErased ? page.changes.flatMap(({ writes }) => writes) : [])
          Object.assign(write, { before: erased });
        yield page;
      }
    },
  };
  const found = await support({ history }).api.find({ key: "ada@example.org" });
  expect(found.map(({ principal, foundBy, login }) => `${principal} ${foundBy} ${login}`)).toEqual(expected);
});

test("the audit log names the user who was found, and not the address", async () => {
  const { api, audited, endings } = support();
  expect(await api.find({ key: "ada@example.org" })).toEqual([
    { principal: "user:u1", foundBy: "email", login: "password", objects: ["member/u1"], sanctions: [] },
  ]);
  expect(endings).toEqual([{ outcome: "succeeded", summary: "Look up user:u1 by email" }]);
  expect(JSON.stringify(audited)).not.toContain("ada@");
});

test("sanctions are listed from the most severe, with the name that lifts them", async () => {
  const block = (name: string, requestId: string | null) =>
    ({ name, until: null, causes: [{ requestId, reason: "by sam: spam" }] }) as Block;
  const { api } = support({
    blocks: { of: async () => [block("user:u1@pay", REFERENCE), block("user:u1", null)] },
    quarantined: async () => [{ operation: "pay", requestId: REFERENCE, slowsUntil: 0 }, { operation: "list" }],
  });
  expect((await api.find({ key: "user:u1" }))[0]?.sanctions).toMatchObject([
    { step: "blocked", cause: "Blocked manually (by sam: spam).", block: "user:u1" },
    { step: "paused", effect: "Their calls of “pay” are refused.", block: "user:u1@pay", reference: REFERENCE },
    { step: "slowed", until: "1970-01-01T00:00:00.000Z", block: null },
  ]);
});

test.each([
  ["user:u1", "may still be logged in", "unknown"],
  ["u3", "no account has this ID", "refused"],
  [`oidc~${"x".repeat(32)}`, "identity provider", "refused"],
])("a logout of %s without a regulator fails with: %s", async (user, message, outcome) => {
  const { api, endings } = support();
  await expect(api.logOut({ user, reason: "lost phone" })).rejects.toThrow(message);
  expect(endings).toMatchObject([{ outcome }]);
});
