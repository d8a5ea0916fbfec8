/** What an honest worker reports passes at a tester, and what a liar makes of it does not. */
import { canonicalJson, type Failure, type FailureEntry, failureIn, failureReply } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { must, resultsIn } from "../../authoring/combinators.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { mustPrepare } from "../../test-kit/cluster/must-compile.ts";
import { storedBytes } from "../../test-kit/cluster/stored-state.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { runAtWorker } from "../../test-kit/fixtures/worker.test-support.ts";
import { withPredicates } from "../constraints/predicates.ts";
import { reportedConflict } from "../constraints/reports.ts";
import { parseObject } from "../records/parsed-objects.ts";
import type { StoredRecord } from "../records/stored-record.ts";
import { StoredData } from "../requests/stored-data.ts";
import { judgeStored } from "./judge-stored.ts";

const seat = z.strictObject({
  id: z.string(),
  code: z.string(),
  owner: z.string(),
  status: z.enum(["held", "sold"]),
  start: z.int(),
  end: z.int(),
  cents: z.int(),
});
const writing = (mode: string, more = {}) => ({
  title: "Write",
  derived: true,
  input: seat,
  output: z.null(),
  access: [{ object: "seat/{id}", mode, as: "old" }],
  ...more,
});
const definition = {
  name: "seats",
  title: "Seats",
  version: 1,
  refusals: { closed: { status: 403, title: "Closed", detail: "Closed." } },
  guards: { open: { access: [], refusal: "closed" } },
  objects: {
    seat: {
      key: "{id}",
      schema: seat,
      unique: [["code"]],
      immutable: ["owner"],
      transitions: { status: { next: { held: ["sold"] } } },
      noOverlap: { alone: { by: ["owner"], range: ["start", "end"] } },
    },
    counter: { key: "{id}", schema: z.int() },
  },
  operations: {
    "add-change": writing("create"),
    "add-handler": writing("create", { guard: "open" }),
    "set-change": writing("write"),
    "set-handler": writing("write"),
    "put-handler": writing("upsert"),
    count: {
      title: "Count",
      input: z.object({ id: z.string() }),
      output: z.null(),
      access: [{ object: "counter/{id}", mode: "create" }],
    },
  },
};

type Writing = Transaction<ContractDefinition>;
type Seat = z.infer<typeof seat>;
const stated = ({ input }: { input: Seat }) => ({ [`seat/${input.id}`]: input });
const routines = {
  $guards: { open: ({ input }: { input: Seat }) => (input.code === "guard" ? JSON.parse("{") : input.code !== "shut") },
  $invariants: { seat: { priced: ({ cents }: Seat) => cents >= 0 } },
  "add-change": {
    change: ({ input }: { input: Seat }) => (input.code === "throw" ? JSON.parse("{") : stated({ input })),
    accept: must("cheap", ({ input }: { input: Seat }) => input.cents < 1_000),
  },
  "add-handler": { accept: resultsIn(stated as never) },
  "set-change": { change: stated },
  "set-handler": { accept: resultsIn(stated as never) },
  "put-handler": { accept: resultsIn(stated as never) },
  count: {
    accept: must("fresh", ({ before, input }: AcceptanceView) => before.get(`counter/${(input as Seat).id}`) === null),
  },
};
const create = (transaction: Writing, input: Seat) => transaction.create(`seat/${input.id}`, input);
const handlers = {
  "add-handler": create,
  "put-handler": create,
  "set-handler": (transaction: Writing, input: Seat) => transaction.set(`seat/${input.id}`, input),
  count: async (transaction: Writing, { id }: Seat) => (await transaction.create(`counter/${id}`, 0)) ?? null,
};

const kit = new TestKit({ contract: definition as never, execution: handlers, acceptance: routines });
const A: Seat = { id: "a", code: "A", owner: "ada", status: "sold", start: 10, end: 20, cents: 5 };
const B: Seat = { ...A, id: "b", code: "B", start: 30, end: 40 };
const NEW: Seat = { ...A, id: "c", code: "C", start: 50, end: 60 };
for (const each of [A, B]) kit.put(`seat/${each.id}`, each);
kit.put("counter/a", 7);
const { contract } = kit;
const application = mustPrepare(contract, routines);
const bytesOf = (object: string) => storedBytes(contract, object, kit.value(object));

/** The entry of an honest execution server. A request that succeeds gives the evidence with which a liar could claim otherwise. */
async function run(operation: string, input: object) {
  const decided = await runAtWorker(kit, { handlers, routines }, { principal: "backend", operation, input });
  const { wanted, writes, record } = decided;
  const read = (object: string) => {
    if (!record.reads.some((each) => each.object === object)) record.reads.push({ object, bytes: bytesOf(object) });
    return bytesOf(object);
  };
  const derived = decided.failure ? undefined : new StoredData(contract).deriveIndexWrites(writes, read);
  return { failure: decided.failure ?? (derived?.kind === "failed" ? derived.failure : undefined), wanted, record };
}

const judge = (record: Omit<StoredRecord, "reply">, entry: FailureEntry) =>
  judgeStored(application, { ...record, reply: failureReply(entry) }, parseObject);
const conflict = (kind: string, name: string, objectType = "seat") =>
  ({ kind: "conflict", conflict: { kind, objectType, name }, detail: "" }) as Failure;

const CONFLICTS = [
  ["key", "key", "add", { ...NEW, id: "a" }],
  ["unique", "code", "add", { ...NEW, code: "A" }],
  ["unique", "code", "set", { ...B, code: "A" }],
  ["overlap", "alone", "add", { ...NEW, start: 15 }],
  ["overlap", "alone", "add", { ...NEW, end: 45 }],
  ["transition", "transitions of status", "set", { ...A, status: "held" }],
  ["immutable", "immutable owner", "set", { ...A, owner: "bob" }],
  ["predicate", "priced", "add", { ...NEW, cents: -1 }],
] as const;

describe.each(["change", "handler"])("with a %s", (form) => {
  test.each(CONFLICTS)("the %s conflict %s of %s is verified, and no other is", async (kind, name, verb, input) => {
    const { failure, wanted, record } = await run(`${verb}-${form}`, input);
    if (failure?.kind !== "conflict") throw new Error("a conflict expected");
    expect(failure.conflict).toEqual({ kind, name, objectType: "seat" });
    expect(judge(record, { ...failure, wanted })).toEqual({ pass: true });
    expect(reportedConflict(withPredicates(contract, routines.$invariants as never), failure.detail)).toEqual(
      failure.conflict,
    );
    for (const other of [conflict(kind, "other"), { kind: "limit", detail: "" } as const])
      expect(judge(record, { ...other, wanted })).toMatchObject({ pass: false, check: "failure-unproved" });
    // Each version that it rests on must be named.
    const fewer = { ...record, reads: record.reads.slice(0, -1) };
    expect(judge(fewer, { ...failure, wanted }).pass).toBe(false);
  });

  test.each(CONFLICTS)("an invented %s conflict %s of %s fails", async (kind, name, verb) => {
    const { failure, wanted, record } = await run(`${verb}-${form}`, verb === "add" ? NEW : { ...A, cents: 6 });
    expect(failure).toBeUndefined();
    expect(judge(record, { ...conflict(kind, name), wanted })).toMatchObject({ check: "failure-unproved" });
  });
});

describe("a handler's wanted writes", () => {
  test("must pass the test, although they do conflict", async () => {
    const { wanted, record, failure } = await run("add-handler", { ...NEW, code: "A" });
    const asked = { ...record, input: canonicalJson(NEW) };
    expect(judge(asked, { ...(failure as Failure), wanted })).toMatchObject({ pass: false, check: "results-in" });
    expect(judge(record, failure as Failure)).toMatchObject({ pass: false, check: "failure-unproved" });
  });

  test("do not count where a refusal is due", async () => {
    const { wanted, record, failure } = await run("add-handler", { ...NEW, id: "a" });
    const refused = { ...record, input: record.input.replace('"C"', '"shut"') };
    expect(judge(refused, { ...(failure as Failure), wanted })).toMatchObject({ check: "refusal-missed" });
  });

  test("are tested as if the taken key were free", async () => {
    const { wanted, record, failure } = await run("count", { id: "a" });
    expect(failure).toMatchObject({ conflict: { kind: "key", objectType: "counter" } });
    expect(judge(record, { ...(failure as Failure), wanted })).toEqual({ pass: true });
  });

  test("are no conflict where the object may be replaced", async () => {
    await expect(run("put-handler", A)).rejects.toThrow("seat/a already exists");
    const { wanted, record } = await run("set-handler", A);
    const upsert = { ...record, operation: "put-handler" };
    expect(judge(upsert, { ...conflict("key", "key"), wanted })).toMatchObject({ check: "failure-unproved" });
  });

  test.each([
    ["not JSON", "{"],
    ["nested deeply", "[".repeat(50_000) + "]".repeat(50_000)],
  ])("fail if they are %s", async (_what, value) => {
    const { wanted, record, failure } = await run("add-handler", { ...NEW, code: "A" });
    const forged = { reply: wanted?.reply ?? "", writes: [{ object: "seat/c", value }] };
    expect(judge(record, { ...(failure as Failure), wanted: forged }).pass).toBe(false);
  });
});

describe("a bug of trusted code", () => {
  test.each([
    ["thrown", "add-change", { ...NEW, code: "throw" }],
    ["thrown", "add-handler", { ...NEW, code: "guard" }],
    ["cheap", "add-change", { ...NEW, cents: 5_000 }],
  ])("%s in %s is verified, and fails by its name if it is open", async (check, operation, input) => {
    const { failure, record } = await run(operation, input);
    if (failure?.kind !== "bug") throw new Error("a bug expected");
    expect(failure.check).toBe(check);
    expect(judge(record, failure)).toEqual({ pass: true });
    expect(judge(record, { ...failure, isOpen: true })).toMatchObject({ pass: false, check: `$bug:${check}` });
    expect(judge(record, { ...failure, check: "other" })).toMatchObject({ check: "failure-unproved" });
  });

  test.each(["add-change", "add-handler", "count"])("cannot be invented for %s, open or not", async (operation) => {
    const { record } = await run(operation, NEW);
    for (const isOpen of [undefined, true] as const)
      expect(judge(record, { kind: "bug", check: "thrown", detail: "", isOpen })).toMatchObject({
        check: "failure-unproved",
      });
  });
});

test("an entry that reports a failure writes nothing and has no other text", async () => {
  const { failure, record } = await run("add-change", { ...NEW, code: "A" });
  const writes = [{ object: "seat/c", before: null, after: canonicalJson(NEW) }];
  expect(judge({ ...record, writes }, failure as Failure)).toMatchObject({ check: "refusal-with-writes" });
  const reply = failureReply(failure as Failure).replace('"title":"', '"title":"leak');
  expect(failureIn(reply)).toBeUndefined();
  expect(judgeStored(application, { ...record, reply }, parseObject).pass).toBe(false);
});
