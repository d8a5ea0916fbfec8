import { describe, expect, test } from "vitest";
import { z } from "zod";
import { must } from "../../authoring/combinators.ts";
import type { ContractDefinition, ObjectDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import { indexLayoutOf, planIndexChange, storedTypes } from "../../compiler/versions/index-change.ts";
import type { ContractJson, ObjectContract } from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { BATCH_OBJECT, conflictsName, nextBatch } from "./build-batch.ts";
import { deriveIndexWrites } from "./index-writes.ts";
import { withPredicates } from "./predicates.ts";
import { RangeHistory } from "./range-history.ts";
import { type RangeIndex, rangeIndexesOf } from "./ranges.ts";

const bound = z.int().nullable();
const schema = z.object({
  room: z.string().nullable(),
  start: bound,
  end: bound,
  state: z.enum(["new", "used", "off"]),
});
const slot = (start: unknown, end: unknown, more: object = {}) => ({ room: "a", start, end, state: "new", ...more });
const apart = { by: ["room"], range: ["start", "end"], where: { state: ["new", "used"] } } as const;
const RANGES = { noOverlap: { apart } };
const SHORT: Predicates = { slot: { short: (value) => (value as { end: number }).end < 100 } };

/** The handler of `put` writes without reading. */
function kitOf(
  type: Partial<ObjectDefinition>,
  $invariants: object = {},
  first: object[] = [],
  isAccepted = true,
): TestKit {
  const input = z.object({ id: z.int(), value: z.unknown() });
  const writing = (mode: "write" | "create") => ({
    title: "Write",
    input,
    output: z.null(),
    access: [{ object: "slot/{id}", mode }],
  });
  const put = (transaction: Transaction<ContractDefinition>, { id, value }: z.output<typeof input>): null => {
    transaction.set(`slot/${id}`, value);
    return null;
  };
  const routine = { accept: must("own", () => isAccepted) };
  return new TestKit({
    contract: {
      name: "slots",
      title: "Slots",
      version: 1,
      objects: { slot: { key: "{id}", schema, ...type } },
      operations: { put: writing("write"), add: writing("create") },
      genesis: first.map((value, id) => ({ object: `slot/${id}`, value })),
    },
    execution: { put, add: put },
    acceptance: { $invariants, put: routine, add: routine },
  });
}

/** Applies writes with their index writes, unless they are refused. */
function write(contract: ContractJson, state: Map<string, unknown>, values: Record<string, unknown>) {
  const read = (object: string): unknown => state.get(object) ?? null;
  const changes = Object.entries(values).map(([object, after]) => ({ object, before: read(object), after }));
  const derived = deriveIndexWrites(contract, changes, read);
  if (derived.kind === "failed") return derived;
  for (const { object, after } of changes) state.set(object, after);
  for (const { object, value } of derived.writes) state.set(object, value);
  return derived;
}

describe("invariants of one object", () => {
  const rules = { immutable: ["room"], transitions: { state: { initial: ["new"], next: { new: ["used"] } } } };
  const first = [slot(1, 2), slot(3, 4, { state: "used" })];

  test.each([
    ["put", 0, slot(1, 2, { room: null }), "immutable room"],
    ["put", 0, slot(1, 2, { state: "off" }), "transitions of state"],
    ["put", 1, slot(3, 4), "transitions of state"],
    ["add", 2, slot(5, 6, { state: "used" }), "transitions of state"],
    ["add", 2, slot(5, 100), "short"],
  ])("%s %i %j violates %s, for the server, for a tester and in the past", async (operation, id, value, name) => {
    const kit = kitOf(rules, SHORT, first);
    await expect(kit.run(operation, { id, value })).rejects.toThrow(`invariant "${name}": slot/${id}`);
    const forged = await kitOf({}, {}, first).execute(operation, { id, value });
    for (const record of [forged, { ...forged, operation: "removed", isPast: true }])
      expect(kit.judge(record)).toMatchObject({ check: "invariant", detail: expect.stringContaining(name) });
  });

  test("allow a listed transition, and other changes in a final state", async () => {
    const kit = kitOf(rules, SHORT, first);
    for (const id of [0, 1])
      expect((await kit.run("put", { id, value: slot(7, 8, { state: "used" }) })).outcome).toEqual({ pass: true });
  });

  test("do not make a result blameless that the operation's own test rejects", async () => {
    const { outcome } = await kitOf({}, SHORT, [], false).run("add", { id: 0, value: slot(1, 100) });
    expect(outcome).toMatchObject({ check: "invariant" });
  });

  test("do not fail a past change for a value that was wrong before it", async () => {
    const record = await kitOf({}, {}, [slot(1, 100)]).execute("put", { id: 0, value: slot(2, 100) });
    expect([true, false].map((isPast) => kitOf({}, SHORT).judge({ ...record, isPast }).pass)).toEqual([true, false]);
  });
});

test.each<[object, object, object[], string]>([
  [{ immutable: ["rom"] }, {}, [], 'immutable: there is no field "rom"'],
  [{ transitions: { state: { next: { neu: [] } } } }, {}, [], '"neu" is not a value of "state"'],
  [{ transitions: { room: { next: {} } } }, {}, [], '"room" must be an enum'],
  [{ noOverlap: { apart: { range: ["start", "room"] } } }, {}, [], "must both be numbers"],
  [{ noOverlap: { apart: { ...apart, where: { state: "neu" } } } }, {}, [], '"neu" is not a value'],
  [{}, { slots: {} }, [], "no such object type"],
  [{}, { slot: () => true }, [], "expected named functions"],
  [{}, SHORT, [slot(1, 100)], 'genesis slot/0: violates the invariant "short"'],
  [RANGES, {}, [slot(2, 1)], 'genesis slot/0: violates the invariant "apart"'],
  [RANGES, {}, [slot(1, 3), slot(2, 4)], "slot/1 overlaps slot/0"],
])("%j, %j and %j do not bundle: %s", (type, predicates, first, message) => {
  expect(() => kitOf(type, predicates, first)).toThrow(message);
});

describe("ranges", () => {
  const { contract } = kitOf(RANGES);
  const isAllowed = (within: ContractJson, one: object, other: object): boolean =>
    write(within, new Map(), { "slot/1": one, "slot/2": other }).kind === "derived";

  test.each([
    [slot(1, 3), slot(3, 5), true],
    [slot(1, 3), slot(1, 3), false],
    [slot(1, 3), slot(2, 2), true],
    [slot(1, null), slot(8, 9), false],
    [slot(-9, -8), slot(null, 0), false],
    [slot(1, 3), slot(1, 3, { state: "off" }), true],
    [slot(1, 3, { room: null }), slot(1, 3, { room: null }), true],
  ])("%j and %j in one request: %s", (one, other, expected) => {
    expect(isAllowed(contract, one, other)).toBe(expected);
  });

  test.each([
    [false, "2030-01-01T11:00:00+01:00", true],
    [true, "2030-01-01T11:00:00+01:00", false],
    [false, "2030-01-01T10:59:59.9+01:00", false],
    [true, "2030-01-01T10:00:00.001Z", true],
  ])("compare times by value (inclusive: %s, %s)", (inclusive, start, expected) => {
    const time = z.iso.datetime({ offset: true }).nullable();
    const timed = kitOf({
      schema: schema.extend({ start: time, end: time }),
      noOverlap: { apart: { ...apart, inclusive } },
    });
    expect(isAllowed(timed.contract, slot(null, "2030-01-01T10:00:00Z"), slot(start, null))).toBe(expected);
  });

  test("agree with a comparison of all pairs, live and in the past, and read only a few pages", () => {
    type Model = Map<string, { room: string; start: number; end: number } | null>;
    let seed = 1;
    const below = (limit: number): number => {
      seed = (seed * 48_271) % 2_147_483_647;
      return seed % limit;
    };
    const overlaps = (model: Model, object: string, one: ReturnType<Model["get"]>): boolean =>
      !!one &&
      [...model].some(
        ([name, other]) =>
          other?.room === one.room && name !== object && one.start < other.end && other.start < one.end,
      );
    const [state, live, past]: [Map<string, unknown>, Model, Model] = [new Map(), new Map(), new Map()];
    const history = new RangeHistory(rangeIndexesOf(contract.objects.slot as ObjectContract)[0] as RangeIndex);
    for (let turn = 0; turn < 2_000; turn++) {
      // Long keys make the tree three levels deep.
      const [object, start] = [`slot/${String(below(1_200)).padStart(90, "0")}`, below(8_000)];
      const after = below(8) === 0 ? null : { room: `r${below(3)}`, start, end: start + 1 + below(30), state: "new" };
      const derived = write(contract, state, { [object]: after });
      expect(derived.kind === "failed").toBe(overlaps(live, object, after));
      if (derived.kind === "derived") live.set(object, after);
      if (derived.kind === "derived") expect(derived.reads.length).toBeLessThan(12);
      const report = history.take([{ object, before: past.get(object) ?? null, after }]);
      expect(report !== undefined).toBe(overlaps(past, object, after));
      past.set(object, after);
    }
    expect(state.get("$index/slot.apart/0")).toMatchObject({ height: 2 });
  });
});

describe("a deployment", () => {
  const plain = kitOf({}).contract;
  const plan = (from: ContractJson, to: ContractJson, build = 1) => planIndexChange(storedTypes([from]), to, build);
  const upgraded = (contract: ContractJson): ContractJson => ({
    ...contract,
    objects: { slot: { ...(contract.objects.slot as ObjectContract), version: 2 } },
  });

  test("checks the stored objects only for a new or changed predicate, or after an upgrade", () => {
    const strict = withPredicates(plain, SHORT);
    const { contract: served, checked } = plan(plain, strict);
    const later = [strict, plain, withPredicates(plain, { slot: { short: () => false } }), upgraded(strict)];
    expect([checked, ...later.map((each) => plan(served, each, 2).checked)]).toEqual([
      ["slot"],
      [],
      [],
      ["slot"],
      ["slot"],
    ]);
    expect(indexLayoutOf(served)).not.toEqual(indexLayoutOf(plain));
    expect(indexLayoutOf(served)).toEqual(indexLayoutOf(plan(served, plain, 2).contract));
  });

  test("distinguishes an overlap from a range that has moved meanwhile, and leaves an index of upgraded values", () => {
    const { contract } = plan(plain, upgraded(kitOf(RANGES).contract));
    const builder = { ...contract, indexBuild: 1 };
    const state = new Map<string, unknown>([["slot/1", { stored: "in the old schema" }]]);
    const step = (values: Record<string, unknown>): unknown => {
      const batch = nextBatch(builder, { objects: Object.keys(values) }, (object) => values[object] ?? null, SHORT);
      write(builder, state, { [BATCH_OBJECT]: batch });
      return state.get(conflictsName(1));
    };
    expect(step({ "slot/1": slot(1, 100) })).toMatchObject([{ invariant: "short", isDuplicate: true }]);
    step({ "slot/1": slot(1, 5) });
    expect(step({ "slot/2": slot(2, 3) })).toMatchObject([
      { holder: "slot/1", invariant: "apart", isDuplicate: false },
    ]);
    expect(step({ "slot/2": slot(2, 3), "slot/1": slot(1, 5) })).toMatchObject([{ isDuplicate: true }]);
    expect(step({ "slot/2": slot(2, 3), "slot/1": slot(7, 9) })).toEqual([]);
    for (const taken of [slot(2, 3), slot(8, 9)])
      expect(write(contract, state, { "slot/3": taken }).kind).toBe("failed");
    expect(write(contract, state, { "slot/3": slot(8, 9), "slot/1": null }).kind).toBe("derived");
  });
});
