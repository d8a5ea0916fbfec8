/** The attack on an application with end users, indexes, deletes, effects and derived replies: forgeries must reach its own tests. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import {
  all,
  defineAcceptance,
  defineContract,
  defineExecution,
  emits,
  must,
  resultsIn,
} from "../../authoring/index.ts";
import { attack } from "../attack/attack.ts";
import type { AttackReport } from "../cases/types.ts";
import { requestsOf } from "../cluster/requests.ts";
import { TestKit } from "../cluster/test-kit.ts";

const title = z.string().min(1).max(20);
const note = z.object({ id: z.string(), title, author: z.string(), tags: z.array(title), at: z.int() });
const contract = defineContract({
  name: "notes",
  title: "Notes",
  version: 1,
  derived: true,
  users: {},
  effects: { tagged: { kind: "webhook", payload: z.strictObject({ title }) } },
  objects: {
    note: {
      key: "{id}",
      schema: note,
      unique: [["title"]],
      indexes: { newest: { order: ["-at"] }, byTag: { by: ["tags"], order: ["-at"] } },
    },
  },
  operations: {
    add: {
      title: "Add",
      allow: ["user"],
      input: z.object({ title, tags: z.array(title).max(3) }),
      output: note,
      effects: { tagged: { max: 1 } },
      access: [
        { find: "note", where: { title: "{title}" }, as: "same" },
        { object: "note/{$new}", mode: "create" },
      ],
      refusals: { taken: { status: 409, title: "Taken", detail: "The title is taken." } },
    },
    list: {
      title: "List",
      allow: ["anonymous"],
      readOnly: true,
      derived: false,
      input: z.object({ tag: title.optional(), limit: z.int().min(1).max(5).default(3), after: z.string().optional() }),
      output: z.array(title),
      access: [{ query: "note", where: { tags: "{tag}" }, limit: "{limit}", after: "{after}", as: "page" }],
    },
    remove: {
      title: "Remove it if it is mine",
      allow: ["user"],
      input: z.object({ title }),
      output: z.object({}),
      access: [{ find: "note", where: { title: "{title}" }, mode: "delete", as: "found" }],
    },
  },
});
type Notes = typeof contract;

const execution = defineExecution<Notes>({
  async add(transaction, input, { newId, user, now }) {
    await transaction.create(`note/${newId()}`, { ...input, id: newId(), author: user ?? "", at: now });
    if (input.tags.length > 0) transaction.emit("tagged", { title: input.title });
  },
  list: (_transaction, _input, { data }) => data.page.map((row) => row.title),
  async remove(transaction, _input, { data: { found }, user }) {
    if (found?.author === user) await transaction.delete(`note/${found.id}`);
  },
});

const exact = defineAcceptance<Notes>({
  add: {
    accept: all(
      resultsIn(({ newId, input, user, now }) => ({
        [`note/${newId()}`]: { ...input, id: newId(), author: user, at: now },
      })),
      emits(({ input }) => (input.tags.length > 0 ? [{ name: "tagged", payload: { title: input.title } }] : [])),
    ),
    reply: ({ after, newId }) => after.get(`note/${newId()}`) as z.output<typeof note>,
    refusals: { taken: ({ data }) => data.same !== null },
  },
  list: {
    accept: must(
      "page",
      ({ reply, data }) => JSON.stringify(reply.body) === JSON.stringify(data.page.map((row) => row.title)),
    ),
  },
  remove: {
    accept: resultsIn(({ data: { found }, user }) => (found?.author === user ? { [`note/${found.id}`]: null } : {})),
    reply: () => ({}),
  },
});

const anything = must("anything", ({ effects }: { effects: unknown }) => Array.isArray(effects));
const weak = {
  add: { ...exact.add, accept: anything },
  list: { accept: anything },
  remove: { ...exact.remove, accept: anything },
};

const survived = ({ survivors }: AttackReport): string[] =>
  survivors.map(({ operation, what }) => `${operation}: ${what}`);

describe("tests that accept anything", async () => {
  const report = await attack({ contract, execution, acceptance: weak }, { cases: 12 });

  test.each([
    // These change the indexes and the derived reply as well.
    "add: note.title with more text",
    "add: note.at + 1",
    "add: note.tags with another item",
    "add: work for another user",
    "add: effect tagged left out",
    "add: effect tagged added",
    "add: $effect.payload.title with more text",
    "remove: note deleted unasked",
    "list: reply without a row",
    "list: reply with a row of another request",
    "list: reply in reverse order",
  ])("let this through: %s", (forgery) => {
    expect(survived(report)).toContain(forgery);
  });

  test.each([
    ["add: note.at + 1", ["note.at"], "resultsIn()"],
    ["remove: note deleted unasked", ["note"], "resultsIn()"],
    ["add: effect tagged left out", ["effect tagged"], "emits()"],
    ["add: $effect.payload.title with more text", ["effect tagged.title"], "emits()"],
    ["add: $outbox.due + 1", ["the time of effect tagged"], "emits()"],
    ["list: reply in reverse order", ["reply"], "a derived reply"],
  ])("get the advice that fits: %s", (forgery, fields, remedy) => {
    const survivor = report.survivors[survived(report).indexOf(forgery)];
    expect(survivor).toMatchObject({ fields, advice: [expect.stringContaining(`use ${remedy}`)] });
  });

  test("still cannot be given a wrong index", () => {
    const { state, caughtBy } = report.behaviours.find(({ behaviour }) => behaviour === "wrong-index") ?? {};
    expect(state?.tried).toBeGreaterThan(10);
    expect(caughtBy).toEqual({ index: state?.tried });
  });
});

test("exact tests let nothing through, and no scenario is needed to exercise every operation", async () => {
  const report = await attack({ contract, execution, acceptance: exact }, { cases: 12 });
  expect(report.neverSucceeded).toEqual([]);
  expect(report.operations.filter(({ crashed, rejected }) => crashed + rejected > 0)).toEqual([]);
  expect(survived(report)).toEqual([]);
}, 60_000);

test("generated requests have a user where one is needed, and target the kit's objects", async () => {
  const kit = new TestKit({ contract, execution, acceptance: exact });
  await kit.run("add", { title: "Ünïcode / title", tags: ["rare"] }, { user: "ada" });
  const requests = await fc.sample(requestsOf(kit.contract, { state: kit, users: ["ada"] }), { seed: 1, numRuns: 60 });
  expect(requests).toContainEqual({ operation: "remove", input: { title: "Ünïcode / title" }, user: "ada" });
  expect(requests).toContainEqual({ operation: "list", input: expect.objectContaining({ tag: "rare" }) });
  for (const { operation, input, user } of requests) {
    if (operation !== "list") expect(user).toBe("ada");
    expect((await kit.run(operation, input, { user })).outcome).toEqual({ pass: true });
  }
});
