import { describe, expect, test } from "vitest";
import { z } from "zod";
import { defineAcceptance } from "../../authoring/define-acceptance.ts";
import { type ContractDefinition, defineContract, type OperationDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import { compareContracts } from "../../compiler/versions/compatibility.ts";
import { attack } from "../../test-kit/attack/attack.ts";
import type { Scenarios } from "../../test-kit/cases/scenarios.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const refusal = (status: number) => ({ status, title: "Refused", detail: "It cannot be done." });
const ticket = z.strictObject({ id: z.int(), seat: z.int(), status: z.enum(["sold", "void"]) });
const writing = { title: "Write", input: ticket, output: z.null() };

const contract = defineContract({
  name: "tickets",
  title: "Tickets",
  version: 1,
  derived: true,
  refusals: { taken: refusal(409), unused: refusal(400) },
  objects: {
    ticket: {
      key: "{id}",
      schema: ticket,
      unique: [{ name: "live-seat", fields: ["seat"], where: { status: "sold" } }],
      immutable: ["seat"],
    },
  },
  operations: {
    buy: {
      ...writing,
      access: [{ object: "ticket/{id}", mode: "create" }],
      refusals: { repeated: refusal(422), "no-seat": refusal(404) },
      onConflict: { "ticket.live-seat": "taken", "ticket.key": "repeated", "ticket.in-hall": "no-seat" },
    },
    edit: { ...writing, access: [{ object: "ticket/{id}", mode: "write" }] },
  },
  genesis: [{ object: "ticket/1", value: { id: 1, seat: 1, status: "sold" } }],
});

const acceptance = defineAcceptance<typeof contract>({
  $invariants: { ticket: { "in-hall": ({ seat }) => seat < 100 } },
  buy: { change: ({ input }) => ({ [`ticket/${input.id}`]: input }) },
  edit: { change: ({ input }) => ({ [`ticket/${input.id}`]: input }) },
});

/** With these members added to the operation `edit`. */
const kitOf = (edit: Partial<OperationDefinition> = {}): TestKit =>
  new TestKit({
    contract: { ...contract, operations: { ...contract.operations, edit: { ...contract.operations.edit, ...edit } } },
    acceptance,
  });

test("an operation gets the shared refusals that it maps to, and none needs a predicate", () => {
  const { buy, edit } = kitOf({ onConflict: {} }).contract.operations;
  expect(Object.keys(buy?.refusals ?? {}).sort()).toEqual(["no-seat", "repeated", "taken"]);
  expect(buy?.onConflict).toEqual(contract.operations.buy.onConflict);
  expect(edit).not.toHaveProperty("onConflict");
});

test.each([
  [{ "ticket.live-seats": "taken" }, '"ticket.live-seats" is not a constraint: did you mean "ticket.live-seat"?'],
  [{ "in-hall": "taken" }, 'did you mean "ticket.in-hall"?'],
  [{ "order.number": "taken" }, 'can violate "ticket.live-seat", "ticket.immutable seat", "ticket.in-hall"'],
  [{ "ticket.key": "taken" }, '"ticket.key" cannot occur'],
  [{ "ticket.live-seat": "takn" }, 'onConflict: "takn" is not declared: did you mean "taken"?'],
  [{ "ticket.live-seat": "constructor" }, '"constructor" is not declared'],
  [{ "ticket.live-seat": 409 }, "expected string"],
])("app check reports %j", (onConflict, message) =>
  expect(() => kitOf({ onConflict: onConflict as never })).toThrow(message),
);

const HANDLERS = {
  buy: (transaction: Transaction<ContractDefinition>, input: { id: number }) =>
    transaction.create(`ticket/${input.id}`, input),
};

describe.each([
  ["a change", undefined],
  ["a handler", HANDLERS],
])("with %s", (_, execution) => {
  test.each([
    [{ id: 2, seat: 1 }, 409, "taken"],
    [{ id: 1, seat: 2 }, 422, "repeated"],
    [{ id: 2, seat: 100 }, 404, "no-seat"],
  ])("the test kit answers %j with its refusal", async (input, status, name) => {
    const kit = new TestKit({ contract, acceptance, execution });
    const stored = kit.objects();
    expect(await kit.run("buy", { ...input, status: "sold" })).toMatchObject({
      outcome: { pass: true },
      reply: { status, body: { type: `urn:redoubt:tickets:${name}`, status } },
      record: { writes: [] },
    });
    expect(kit.objects()).toEqual(stored);
  });
});

test("the test kit rejects a conflict that is not mapped", async () => {
  await expect(kitOf().run("edit", { id: 1, seat: 2, status: "sold" })).rejects.toMatchObject({
    conflict: { kind: "immutable", objectType: "ticket", name: "immutable seat" },
  });
});

test("an attack counts mapped conflicts as refusals, and scenarios get them", async () => {
  const scenarios: Scenarios<typeof contract> = {
    async "a seat is sold once"(run) {
      expect(await run("buy", { id: 2, seat: 1, status: "sold" })).toMatchObject({ status: 409 });
      expect(await run("buy", { id: 2, seat: 2, status: "sold" })).toMatchObject({ status: 200 });
    },
  };
  const reportOf = async (given: ContractDefinition, options: object) =>
    (await attack({ contract: given, acceptance }, { cases: 6, ...options })).operations[0];
  const mapped = await reportOf(contract, { scenarios });
  expect([mapped?.crashed, mapped?.conflicts, Object.keys(mapped?.refusals ?? {})]).toEqual([
    0,
    undefined,
    expect.arrayContaining(["taken"]),
  ]);
  const buy = {
    ...contract.operations.buy,
    refusals: { "no-seat": refusal(404) },
    onConflict: { "ticket.in-hall": "no-seat" },
  };
  const plain = await reportOf({ ...contract, operations: { ...contract.operations, buy } }, {});
  expect(plain).toMatchObject({ crashed: 0, conflicts: { "ticket.key": expect.any(Number) } });
});

describe("a new version", () => {
  const notesOn = (before: Partial<OperationDefinition>, after: Partial<OperationDefinition>): string[] => {
    const { notes, problems } = compareContracts(kitOf(before).contract, { ...kitOf(after).contract, version: 2 });
    expect(problems).toEqual([]);
    return notes.map(({ message }) => message);
  };
  const mapped = { onConflict: { "ticket.live-seat": "taken" } };

  test("gets a note if a conflict has another response", () => {
    expect(notesOn(mapped, mapped)).toEqual([]);
    expect(notesOn({}, mapped)).toEqual([
      '"ticket.live-seat" now gets the refusal "taken" instead of the standard 409',
    ]);
    expect(notesOn(mapped, {})).toEqual([
      '"ticket.live-seat" now gets the standard 409 instead of the refusal "taken"',
    ]);
  });

  test("gets none if it maps to a refusal that its clients know", () => {
    const known = { onConflict: { "ticket.immutable seat": "taken" } };
    expect(notesOn(known, { onConflict: { ...known.onConflict, ...mapped.onConflict } })).toEqual([]);
  });
});
