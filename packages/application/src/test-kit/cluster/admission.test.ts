import * as fc from "fast-check";
import { expect, it } from "vitest";
import { z } from "zod";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineAcceptance } from "../../authoring/index.ts";
import { StoredData } from "../../engine/requests/stored-data.ts";
import { attack } from "../attack/attack.ts";
import type { Scenarios } from "../cases/scenarios.ts";
import { inputsOf } from "./requests.ts";
import { TestKit, type TrialRequest } from "./test-kit.ts";

const call = { title: "Call", readOnly: true, input: z.object({}), output: z.null(), access: [] } as const;
const contract = defineContract({
  name: "calls",
  title: "Calls",
  version: 1,
  users: {},
  objects: { note: { key: "{id}", schema: z.string() } },
  operations: {
    clients: call,
    gateway: { ...call, allow: ["gateway"] },
    users: { ...call, allow: ["user"] },
    anybody: { ...call, allow: ["anonymous"] },
    several: {
      ...call,
      input: z.object({ ids: z.array(z.int().min(0)) }),
      access: [{ object: "note/{ids[]}", mode: "read" }],
    },
  },
});
const forAll = (value: unknown) => Object.fromEntries(Object.keys(contract.operations).map((name) => [name, value]));
const files = { contract, execution: forAll(() => null), acceptance: forAll({ accept: () => undefined }) };
const kit = new TestKit(files);

it.each<[string, TrialRequest, number]>([
  ["clients", {}, 200],
  ["clients", { user: "eve" }, 403],
  ["gateway", {}, 200],
  ["gateway", { roles: ["gateway"] }, 200],
  ["gateway", { roles: ["importer"] }, 403],
  ["gateway", { user: "eve", roles: ["gateway"] }, 403],
  ["gateway", { principal: "system:scheduler", roles: [] }, 200],
  ["users", { user: "eve" }, 200],
  ["users", { roles: ["user"] }, 403],
  ["users", { principal: "anonymous:127.0.0.1" }, 401],
  ["anybody", { roles: [] }, 200],
  ["anybody", { user: "eve" }, 200],
])("the operation %s answers %j with %i", async (operation, request, status) => {
  const { reply, outcome } = await kit.run(operation, {}, request);
  expect(reply.status).toBe(status);
  expect(outcome).toMatchObject(status === 200 ? { pass: true } : { pass: false, check: "allow" });
});

const notes = defineContract({
  name: "notes",
  title: "Notes",
  version: 1,
  derived: true,
  users: {},
  objects: { note: { key: "{id}", schema: z.strictObject({ text: z.string() }), linked: true } },
  operations: {
    add: {
      title: "Add",
      allow: ["user"],
      input: z.object({ length: z.int().min(0) }),
      output: z.null(),
      access: [{ object: "note/{$new}", mode: "create" }],
    },
  },
});
const noteKit = (): TestKit =>
  new TestKit({
    contract: notes,
    acceptance: defineAcceptance<typeof notes>({
      $policies: { note: { read: true, create: ({ user }) => user === "ada" } },
      add: { change: ({ input, newId }) => ({ [`note/${newId()}`]: { text: "x".repeat(input.length) } }) },
    }),
  });

it("a result has the ID of what it created", async () => {
  const kit = noteKit();
  const { newId } = await kit.run("add", { length: 1 }, { user: "ada" });
  expect(kit.value(`note/${newId}`)).toEqual({ text: "x" });
});

it.each([
  ["policy", "eve", 1, 403],
  ["oversize", "ada", 300_000, 422],
])("a result that fails the check %s does not get its own reply", async (check, user, length, status) => {
  const { outcome, reply, record } = await noteKit().run("add", { length }, { user });
  expect(outcome).toMatchObject({ pass: false, check });
  expect(reply).toMatchObject({ status, body: { status, detail: expect.stringContaining(check) } });
  expect(record.reply.status).toBe(200);
});

it("a scenario may call only what its caller is allowed to", async () => {
  const scenarios = { pay: (run) => run("gateway", {}, { user: "eve" }) } satisfies Scenarios<typeof contract>;
  await expect(attack(files, { scenarios })).rejects.toThrow("gateway allows gateway, not user:eve");
});

it("an input that is too large or names no object is refused, and not generated", async () => {
  expect((await kit.run("clients", { more: "x".repeat(300_000) })).reply.status).toBe(413);
  expect((await kit.run("several", { ids: [] })).reply.status).toBe(400);
  expect(await fc.sample(inputsOf(kit.contract, "several"), { seed: 1, numRuns: 100 })).not.toContainEqual({ ids: [] });
});

it("an operation without access entries still has an object cluster to be sent to", () => {
  expect(new StoredData(kit.contract).declare("clients", {}, undefined)).toMatchObject({
    ok: true,
    value: [{ object: "$none/" }],
  });
});
