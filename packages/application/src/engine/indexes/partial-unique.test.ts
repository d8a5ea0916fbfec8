import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { AccessDefinition, ObjectDefinition } from "../../authoring/define-contract.ts";
import { checkUpgrades } from "../../compiler/versions/check-upgrades.ts";
import { compareContracts } from "../../compiler/versions/compatibility.ts";
import { planIndexChange, storedTypes } from "../../compiler/versions/index-change.ts";
import { pastNames } from "../../compiler/versions/past-names.ts";
import type { ContractJson, ObjectContract } from "../../model/contract/contract-json.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { BATCH_OBJECT, conflictsName, nextBatch } from "../constraints/build-batch.ts";
import { constraintsOf } from "../constraints/constraints.ts";
import { deriveIndexWrites } from "../constraints/index-writes.ts";
import { valueNow } from "../records/upgrades.ts";
import { IndexAudit } from "./index-audit.ts";
import { partsOf } from "./stored-names.ts";

const status = z.enum(["held", "sold", "void"]);
const schema = z.object({ seat: z.int().nullable(), status, at: z.iso.datetime().optional() });
type Ticket = z.output<typeof schema>;
type Unique = NonNullable<ObjectDefinition["unique"]>;

const live = { name: "live-seat", fields: ["seat"], where: { status: ["held", "sold"] } } as const;
const sold = { fields: ["seat"], where: { status: "sold" } } as const;
const ticket = (seat: number, status: Ticket["status"]): Ticket => ({ seat, status });

function kitOf(unique: Unique, entry?: AccessDefinition, first: Ticket[] = []): TestKit {
  const input = z.object({ id: z.int(), value: schema.nullable() });
  const modes = (["upsert", "delete"] as const).map((mode) => ({ object: "ticket/{id}", mode }));
  return new TestKit({
    contract: {
      name: "tickets",
      title: "Tickets",
      version: 1,
      derived: true,
      objects: { ticket: { key: "{id}", schema, unique } },
      operations: {
        put: { title: "Put", input, output: z.null(), access: modes },
        show: {
          title: "Show",
          readOnly: true,
          input: z.object({ seat: z.int(), status: status.optional() }),
          output: schema.nullable(),
          access: [{ ...(entry ?? { object: "ticket/{seat}", mode: "read" }), as: "found" }],
        },
      },
      genesis: first.map((value, id) => ({ object: `ticket/${id}`, value })),
    },
    acceptance: {
      put: { change: (view: { input: z.output<typeof input> }) => ({ [`ticket/${view.input.id}`]: view.input.value }) },
      show: { reply: ({ data }: { data: { found: unknown } }) => data.found },
    },
  });
}

const contractOf = (...unique: Unique): ContractJson => kitOf(unique).contract;
const finding = (where: NonNullable<AccessDefinition["where"]>): AccessDefinition => ({ find: "ticket", where });

/** Applies writes with their index writes. False if they are refused. */
function write(contract: ContractJson, state: Map<string, unknown>, values: Record<string, unknown>): boolean {
  const read = (object: string): unknown => state.get(object) ?? null;
  const changes = Object.entries(values).map(([object, after]) => ({ object, before: read(object), after }));
  const derived = deriveIndexWrites(contract, changes, read);
  if (derived.kind === "failed") return false;
  for (const { object, after } of changes) state.set(object, after);
  for (const { object, value } of derived.writes) state.set(object, value);
  return true;
}

function differencesIn(contract: ContractJson, state: ReadonlyMap<string, unknown>): string[] {
  const type = contract.objects.ticket as ObjectContract;
  return partsOf(type).flatMap((part) => {
    const audit = new IndexAudit(type, part, "salt");
    for (const [object, value] of state)
      if (object.startsWith("ticket/")) audit.takeRow({ object, stored: value, value, record: null });
      else if (object.startsWith(audit.derivedPrefix as string)) audit.takeDerived(object, value);
    return audit.result.differences;
  });
}

test("writes, lookups and the audit agree with a scan of the objects", async () => {
  const value = fc.record({ seat: fc.constantFrom(1, 2, null), status: fc.constantFrom(...status.options) });
  const step = fc.record({ id: fc.nat(3), value: fc.option(value) });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 8, maxLength: 16 }), async (steps) => {
      const kit = kitOf([live, sold], finding({ seat: "{seat}", status: ["sold", "held"] }));
      const model = new Map<number, Ticket | null>();
      const holder = (seat: unknown, except?: number) =>
        [...model].find(([id, each]) => id !== except && each?.seat === seat && each?.status !== "void")?.[1] ?? null;
      for (const { id, value } of steps) {
        const isTaken = value !== null && value.seat !== null && value.status !== "void" && !!holder(value.seat, id);
        const isWritten = await kit.run("put", { id, value }).then(
          ({ outcome }) => outcome.pass,
          () => false,
        );
        expect(isWritten).toBe(!isTaken);
        if (isWritten) model.set(id, value && { ...value });
        for (const seat of [1, 2]) expect((await kit.run("show", { seat })).reply.body).toEqual(holder(seat));
      }
      expect(differencesIn(kit.contract, new Map(kit.objects().map((name) => [name, kit.value(name)])))).toEqual([]);
    }),
    { numRuns: 15 },
  );
});

test("one request can hand a value from one object to another", () => {
  const [contract, state] = [contractOf(live), new Map<string, unknown>()];
  write(contract, state, { "ticket/1": ticket(1, "sold"), "ticket/2": ticket(1, "void") });
  expect(write(contract, state, { "ticket/2": ticket(1, "held") })).toBe(false);
  expect(write(contract, state, { "ticket/2": ticket(1, "held"), "ticket/1": ticket(1, "void") })).toBe(true);
  state.set("ticket/2", ticket(1, "void"));
  expect(differencesIn(contract, state)).toEqual(["values"]);
});

test("genesis objects count only if they meet the condition", () => {
  expect(() => kitOf([live], undefined, [ticket(1, "void"), ticket(1, "void"), ticket(1, "sold")])).not.toThrow();
  expect(() => kitOf([live], undefined, [ticket(1, "held"), ticket(1, "sold")])).toThrow("genesis ticket/1");
});

test("a conflict names its entry, also among several on the same fields", async () => {
  const held = { name: "one-hold", fields: ["seat"], where: { status: "held" } };
  const kit = kitOf([sold, held], undefined, [ticket(1, "sold"), ticket(1, "held")]);
  for (const [status, name] of [
    ["sold", "seat"],
    ["held", "one-hold"],
  ] as const)
    await expect(kit.run("put", { id: 9, value: ticket(1, status) })).rejects.toMatchObject({ conflict: { name } });
});

test("a lookup uses the entry whose condition it repeats", async () => {
  const found = async (where: Parameters<typeof finding>[0]) =>
    (await kitOf([live, sold], finding(where), [ticket(1, "held")]).run("show", { seat: 1 })).reply.body;
  expect(await found({ seat: "{seat}", status: "sold" })).toBeNull();
  expect(await found({ seat: "{seat}", status: ["held", "sold"] })).toEqual(ticket(1, "held"));
});

describe("app check", () => {
  test.each([
    [{ seat: "{seat}" }],
    [{ seat: "{seat}", status: "held" }],
    [{ seat: "{seat}", status: "{status}" }],
    [{ seat: "{seat}", status: ["held", "sold", "void"] }],
    [{ seat: "{seat}", status: ["held", "sold"], at: null }],
  ])("refuses the lookup %j, which could give a wrong answer", (where) => {
    expect(() => kitOf([live], finding(where))).toThrow(
      'find must repeat its condition and have no other filter: { status: ["held","sold"] }',
    );
  });

  test("a field that is both unique and in the condition needs a constant that meets it", () => {
    const unique = [{ ...live, fields: ["seat", "status"] }];
    expect(() => kitOf(unique, finding({ seat: "{seat}", status: "held" }))).not.toThrow();
    for (const status of ["{status}", "void", ["held", "sold"]])
      expect(() => kitOf(unique, finding({ seat: "{seat}", status }))).toThrow("must repeat its condition");
  });

  test.each([finding({ seat: [1, 2] }), { query: "ticket", where: { seat: [1, 2] } }])(
    "refuses the list in %j",
    (entry) => expect(() => kitOf([["seat"]], entry)).toThrow('where: "seat" must be a path in braces or one constant'),
  );

  test.each([
    [[{ ...sold, where: { status: "sould" } }], '"sould" is not a value of "status"'],
    [[{ ...sold, where: { state: "sold" } }], "state"],
    [[{ ...sold, where: { status: [] } }], "needs at least one value"],
    [[{ ...sold, where: { at: "2026-01-01T00:00:00Z" } }], "several spellings"],
    [[{ ...sold, where: { seat: Array.from({ length: 101 }, (_, at) => at) } }], "at most 100 values"],
    [[{ fields: ["seat"], were: {} }], '0: "were" is unknown: did you mean "where"?'],
    [[{ name: "a" }], "0.fields: is missing"],
    [[[7]], "0.0: expected string"],
    [["seat"], "expected a list of fields, or { fields, where, name }"],
    [[{ ...live, name: "a/b" }], "letters, digits and dashes"],
    [[{ ...live, name: "key" }], '"key" also names another constraint'],
    [[sold, ["seat"]], '"seat" also names another constraint'],
    [[live, live], '"live-seat" also names another constraint'],
    [
      [
        { fields: ["seat"], name: "a" },
        { fields: ["seat"], name: "b" },
      ],
      "has the same fields",
    ],
  ])("reports %j", (unique, message) => expect(() => kitOf(unique as Unique)).toThrow(message));
});

describe("a new version", () => {
  const plan = (served: ContractJson, next: ContractJson, build = 1) =>
    planIndexChange(storedTypes([served]), next, build);
  const names = (parts: readonly { stored: string }[]): string[] => parts.map(({ stored }) => stored);

  test("an entry without a condition is stored as it always was, whatever its name", () => {
    const [plain, named] = [contractOf(["seat"]), contractOf({ fields: ["seat"], name: "one-each" })];
    expect(contractOf({ fields: ["seat"], where: {} })).toEqual(plain);
    expect(plan(plain, named)).toMatchObject({ built: [], dropped: [] });
    expect(constraintsOf(named).map(({ name }) => name)).toEqual(["key", "one-each"]);
    expect(compareContracts(plain, { ...named, version: 2 }).notes).toMatchObject([
      { message: 'clients now see the constraint "seat" as "one-each"' },
    ]);
  });

  test.each([
    [["seat"], sold],
    [sold, ["seat"]],
    [sold, { ...sold, where: { status: "held" } }],
  ])("%j is built again as %j, and again for a rollback", (before, after) => {
    const [old, next] = [contractOf(before), contractOf(after)];
    const { built, dropped, contract } = plan(old, next);
    expect([names(built), names(dropped)]).toEqual([["seat~1"], ["seat"]]);
    expect(names(plan(contract, old, 2).built)).toEqual(["seat~2"]);
    expect(pastNames(contract, old)("$unique/ticket.seat~1/a")).toBeUndefined();
  });

  test("another name, or another order of values, keeps what is stored", () => {
    const old = contractOf(live);
    const { built, contract } = plan(old, contractOf({ ...live, name: "taken", where: { status: ["sold", "held"] } }));
    const state = new Map<string, unknown>();
    write(old, state, { "ticket/1": ticket(1, "sold") });
    expect([built, write(contract, state, { "ticket/2": ticket(1, "held") })]).toEqual([[], false]);
    expect(pastNames(contract, old)("$unique/ticket.live-seat/a")).toBe("$unique/ticket.live-seat/a");
  });

  test("a build reports only duplicates that meet the condition, and follows their correction", () => {
    const { contract } = plan(contractOf(), contractOf(live));
    const builder = { ...contract, indexBuild: 1 };
    const values = [ticket(1, "void"), ticket(1, "sold"), ticket(1, "held")];
    const state = new Map<string, unknown>(values.map((value, id) => [`ticket/${id}`, value]));
    const build = (...objects: string[]): unknown => {
      write(builder, state, { [BATCH_OBJECT]: nextBatch(builder, { objects }, (name) => state.get(name) ?? null) });
      return state.get(conflictsName(1));
    };
    expect(build(...state.keys())).toEqual([
      { object: "ticket/2", holder: "ticket/1", fields: ["seat"], isDuplicate: true },
    ]);
    state.set("ticket/1", ticket(1, "void"));
    expect(build("ticket/1", "ticket/2")).toEqual([]);
    expect(differencesIn(contract, state)).toEqual([]);
  });

  test("an upgrade that changes a field of the condition needs a build", () => {
    const old = contractOf(live);
    const next = { ...old, objects: { ticket: { ...(old.objects.ticket as ObjectContract), version: 2 } } };
    const upgrades = { ticket: { 2: (value: Ticket) => ({ ...value, status: "void" }) } };
    expect(() => valueNow(next, upgrades, "ticket/1", { schemaVersion: 1, value: ticket(1, "held") })).toThrow(
      'changes "status"',
    );
    const checked = checkUpgrades(next, upgrades, "");
    expect(checked.ok && names(plan(old, checked.value).built)).toEqual(["live-seat~1"]);
  });
});
