import { describe, expect, test } from "vitest";
import { z } from "zod";
import { planIndexChange, storedTypes } from "../../compiler/versions/index-change.ts";
import {
  type AcceptanceOutcome,
  type AcceptanceRecord,
  type AccessDefinition,
  compareContracts,
  compileContract,
  defineAcceptance,
  defineContract,
  defineExecution,
  hmacSha256,
  md5,
  must,
  type ObjectDefinition,
  objectName,
  onlyChanges,
  resultsIn,
  sha256,
} from "../../internal.ts";
import { mustCompile, problemText } from "../../test-kit/cluster/must-compile.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import type { RecordedWrite } from "../records/record.ts";

const note = z.object({ id: z.string(), title: z.string(), author: z.string(), at: z.int() });
const taken = { status: 409, title: "Taken", detail: "The title is taken." };
const contract = defineContract({
  name: "notes",
  title: "Notes",
  version: 1,
  derived: true,
  objects: {
    person: { key: "{id}", schema: z.object({ name: z.string() }), linked: true },
    note: {
      key: "{id}",
      schema: note,
      unique: [["title"]],
      indexes: { newest: { order: ["-at"] }, byAuthor: { by: ["author"], order: ["-at"] } },
    },
    visits: { key: "{email}", schema: z.int(), anyKey: true },
  },
  operations: {
    add: {
      title: "Add",
      input: z.object({ title: z.string() }),
      output: z.object({ id: z.string() }),
      access: [
        { find: "note", where: { title: "{title}" }, as: "same" },
        { object: "note/{$new}", mode: "create" },
      ],
      refusals: { taken },
    },
    "add-unchecked": {
      title: "Add",
      derived: false,
      input: z.object({ title: z.string() }),
      output: z.string(),
      access: [{ object: "note/{$new}", mode: "create" }],
    },
    list: {
      title: "List",
      readOnly: true,
      input: z.object({ author: z.string().optional(), limit: z.int().default(3), after: z.string().optional() }),
      output: z.object({ rows: z.array(z.string()), count: z.int() }),
      access: [
        { query: "note", where: { author: "{author}" }, limit: "{limit}", after: "{after}", count: true, as: "page" },
        { object: "person/{page[].author}", mode: "read", as: "people" },
      ],
    },
    clear: {
      title: "Delete my notes",
      input: z.object({}),
      output: z.int(),
      access: [{ query: "note", where: { author: "{$user}" }, limit: 2, mode: "delete", complete: true, as: "mine" }],
    },
    visit: {
      title: "Visit",
      derived: false,
      input: z.object({ email: z.string() }),
      output: z.int(),
      access: [
        { object: "visits/{email}", mode: "create", as: "visits" },
        { object: "visits/{email}", mode: "write" },
      ],
    },
  },
  genesis: [
    { object: "person/ada", value: { name: "Ada" } },
    { object: "person/bob", value: { name: "Bob" } },
    { object: "note/first", value: { id: "first", title: "First", author: "ada", at: 0 } },
  ],
});
type Notes = typeof contract;

const execution = defineExecution<Notes>({
  add: (transaction, { title }, { newId, user, now }) =>
    transaction.create(`note/${newId()}`, { id: newId(), title, author: user ?? "", at: now }),
  async "add-unchecked"(transaction, { title }, { newId, id }) {
    await transaction.create(`note/${newId()}`, { id: newId(), title, author: "ada", at: 0 });
    return id("receipt");
  },
  clear: (transaction, _input, { data, nameOf }) =>
    Promise.all(data.mine.map((row) => transaction.delete(nameOf(row)))),
  visit(transaction, { email }, { data }) {
    transaction.set(objectName("visits", email), (data.visits ?? 0) + 1);
    return (data.visits ?? 0) + 1;
  },
});

const acceptance = defineAcceptance<Notes>({
  add: {
    accept: resultsIn(({ newId, input, user, now }) => ({
      [`note/${newId()}`]: { id: newId(), title: input.title, author: user, at: now },
    })),
    reply: ({ newId }) => ({ id: newId() }),
    refusals: { taken: ({ data }) => data.same !== null },
  },
  "add-unchecked": { accept: must("receipt", ({ reply, id }) => reply.body === id("receipt")) },
  list: {
    reply: ({ data, before }) => ({
      rows: data.page.map(({ title, author }) => `${title} by ${before.get(`person/${author}`)?.name}`),
      count: data.page.count,
    }),
  },
  clear: { accept: onlyChanges({ "note/{mine[].id}": "all" }), reply: ({ data }) => data.mine.length },
  visit: { accept: must("counted", ({ reply, data }) => reply.body === (data.visits ?? 0) + 1) },
});

async function withNotes() {
  const kit = new TestKit({ contract, execution, acceptance });
  for (const [at, title] of ["A", "B", "C"].entries())
    expect((await kit.run("add", { title }, { user: "ada", now: at + 1 })).outcome).toEqual({ pass: true });
  return kit;
}

type Forgery = [name: string, check: string, forge: (record: AcceptanceRecord) => AcceptanceRecord];

const checkOf = (outcome: AcceptanceOutcome) => (outcome.pass ? "pass" : outcome.check);

describe("queries, references and deletes", () => {
  test("a page is in index order, with its count and the objects it refers to", async () => {
    const kit = await withNotes();
    const { reply, outcome } = await kit.run("list", {});
    expect(outcome).toEqual({ pass: true });
    expect(reply.body).toEqual({ rows: ["C by Ada", "B by Ada", "A by Ada"], count: 4 });
    expect((await kit.run("list", { author: "bob" })).reply.body).toEqual({ rows: [], count: 0 });
  });

  test("a range delete is bounded, frees unique values, and matches nothing for a caller who is no user", async () => {
    const kit = await withNotes();
    expect((await kit.run("add", { title: "C" }, { user: "bob" })).reply.status).toBe(409);
    expect((await kit.run("clear", {})).reply.body).toBe(0);
    expect(await kit.run("clear", {}, { user: "ada" })).toMatchObject({ outcome: { pass: true }, reply: { body: 2 } });
    expect((await kit.run("add", { title: "C" }, { user: "bob", now: 9 })).reply.status).toBe(200);
    expect((await kit.run("list", {})).reply.body).toEqual({
      rows: ["C by Bob", "A by Ada", "First by Ada"],
      count: 3,
    });
  });

  test("create and write of one template is an upsert, and its key may hold any text", async () => {
    const kit = await withNotes();
    for (const expected of [1, 2])
      expect(await kit.run("visit", { email: "grüße/../@example.org" })).toMatchObject({
        outcome: { pass: true },
        reply: { body: expected },
      });
  });

  test("a handler that writes a duplicate unique value fails the request and names the field", async () => {
    const kit = await withNotes();
    expect((await kit.run("add-unchecked", { title: "New" })).outcome).toEqual({ pass: true });
    await expect(kit.run("add-unchecked", { title: "A" })).rejects.toThrow("has the same title as another note");
  });

  test.each([
    [{ limit: 501 }, "/limit: integer from 0 to 500 expected"],
    [{ limit: -1 }, "/limit: integer from 0 to 500 expected"],
    [{ after: "zz" }, "/after: the cursor of an earlier page expected"],
  ])("the input %j is refused before anything runs", async (input, detail) => {
    const { outcome } = await (await withNotes()).run("list", input);
    expect(outcome).toMatchObject({ check: "input", detail: expect.stringContaining(detail) });
  });
});

describe("a tester rejects", () => {
  const rowsOf = (record: AcceptanceRecord, change: (rows: string[]) => string[]) => ({
    ...record,
    reply: { status: 200, body: { count: 4, rows: change((record.reply.body as { rows: string[] }).rows) } },
  });
  const isPage = ({ object }: { object: string }) => object === "$index/note.newest/0";

  test.each<Forgery>([
    ["a row omitted", "reply-derived", (record) => rowsOf(record, (rows) => rows.slice(1))],
    ["a row added", "reply-derived", (record) => rowsOf(record, (rows) => [...rows, "First by Ada"])],
    ["rows reordered", "reply-derived", (record) => rowsOf(record, (rows) => rows.toReversed())],
    [
      "an index page left unread",
      "completeness",
      (record) => ({ ...record, reads: record.reads.filter((each) => !isPage(each)) }),
    ],
    [
      "a reference outside the scope",
      "access-template",
      (record) => ({ ...record, reads: [...record.reads, { object: "person/bob", value: { name: "Bob" } }] }),
    ],
  ])("a query with %s", async (_name, check, forge) => {
    const kit = await withNotes();
    expect(checkOf(kit.judge(forge(await kit.execute("list", {}))))).toBe(check);
  });

  test.each<Forgery>([
    [
      "that is left out of an index",
      "index",
      (record) => ({ ...record, writes: record.writes.filter((each) => !isPage(each)) }),
    ],
    [
      "that empties an index page",
      "index",
      (record) => ({
        ...record,
        writes: record.writes.map((each) => (isPage(each) ? { ...each, after: { entries: [] } } : each)),
      }),
    ],
    [
      "with a further index write",
      "index",
      (record) => ({
        ...record,
        writes: [...record.writes, { object: "$index/note.newest/7", before: null, after: { entries: [] } }],
      }),
    ],
    ["made under another user's identity", "results-in", (record) => ({ ...record, principal: "user:bob" })],
    ["under an id that the server chose itself", "completeness", (record) => ({ ...record, seed: "other" })],
  ])("a new object %s", async (_name, check, forge) => {
    const kit = await withNotes();
    expect(checkOf(kit.judge(forge(await kit.execute("add", { title: "D" }, { user: "ada" }))))).toBe(check);
  });

  test("a duplicate unique value", async () => {
    const kit = await withNotes();
    const record = await kit.execute("add-unchecked", { title: "D" });
    const held = (each: RecordedWrite) => (each.object.startsWith("$unique/") ? { ...each, before: "first" } : each);
    expect(checkOf(kit.judge({ ...record, writes: record.writes.map(held) }))).toBe("unique");
  });

  test("a success where a refusal is due, and a refusal that is not", async () => {
    const kit = await withNotes();
    const refused = await kit.execute("add", { title: "A" }, { user: "ada" });
    const made = await kit.execute("add", { title: "D" }, { user: "ada" });
    expect(checkOf(kit.judge({ ...refused, reply: made.reply }))).toBe("refusal-missed");
    const reads = made.reads.filter(({ object }) => !/^\$(index|count)/.test(object));
    expect(checkOf(kit.judge({ ...made, reads, writes: [], reply: refused.reply }))).toBe("refusal-unproved");
  });
});

describe("a contract is refused", () => {
  const problemsOf = (access: AccessDefinition[]) => {
    const operations = { list: { ...contract.operations.list, access } };
    const compiled = compileContract({ ...contract, operations });
    return compiled.ok ? "" : problemText(compiled.error);
  };

  test.each<[AccessDefinition[], string]>([
    [[{ query: "note", where: { title: "{author}" } }], 'the query needs an index {"by":["title"]}'],
    [[{ query: "note", where: { author: "{limit}" } }], 'is a number and can never equal "author"'],
    [[{ find: "note", where: { author: "{author}" } }], 'find needs unique: [["author"]]'],
    [
      [
        { query: "note", as: "page" },
        { object: "visits/{page[].author}", mode: "read" },
      ],
      "is a reference and needs linked: true",
    ],
    [[{ object: "person/{page[].author}", mode: "read" }], 'there is no field "page"'],
    [[{ query: "note", as: "limit" }], "is already the name of an input field"],
    [[{ query: "note", limit: 501 }], "limit must be 0 to 500"],
    [[{ query: "note", mode: "delete" }], "but the operation is read-only"],
    [[{ object: "$index/{author}", mode: "read" }], "names that begin with $ are reserved"],
  ])("for the access list %j", (access, message) => {
    expect(problemsOf(access)).toContain(message);
  });
});

test("a later version keeps the stored indexes that are still right, and builds the others under new names", () => {
  const compile = (indexes: ObjectDefinition["indexes"], version: number) => {
    const objects = { ...contract.objects, note: { ...contract.objects.note, indexes } };
    return mustCompile({ ...contract, version, objects });
  };
  const { indexes } = contract.objects.note;
  const [first, second] = [compile(indexes, 1), compile({ ...indexes, byTitle: { by: ["title"] } }, 2)];
  expect(compareContracts(first, second).problems).toEqual([]);
  const added = planIndexChange(storedTypes([first]), second, 1);
  expect(added).toMatchObject({ built: [{ type: "note", stored: "byTitle~1" }], dropped: [], moved: [] });
  const stored = storedTypes([first, added.contract]);
  expect(planIndexChange(stored, second, 2)).toEqual({
    contract: added.contract,
    converted: [],
    madeLocal: [],
    checked: [],
    built: [],
    dropped: [],
    moved: [],
  });
  const back = planIndexChange(stored, first, 2);
  expect(back).toMatchObject({ built: [], dropped: [{ stored: "byTitle~1" }] });
  expect(back.contract).toBe(first);
});

test("the hash functions give the published test vectors", () => {
  expect(sha256("abc")).toBe("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  expect(md5("abc")).toBe("900150983cd24fb0d6963f7d28e17f72");
  expect(hmacSha256("Jefe", "what do ya want for nothing?")).toBe(
    "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843",
  );
});
