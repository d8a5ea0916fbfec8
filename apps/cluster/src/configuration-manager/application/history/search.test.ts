import type { ContractJson } from "@redoubt/application/internal";
import type { ChangeDescription, RequestId } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import type { Actor } from "../../api/actor.ts";
import { ChangeFeed } from "./change-feed.ts";
import type { HistoryFilter } from "./filter.ts";
import { HistorySearch, type SearchParts } from "./search.ts";
import { FIRST_AT, StoredHistory } from "./stored-history.test-support.ts";
import { Timeline } from "./timeline.ts";

const contract = {
  objects: {
    user: { type: "user", confidential: [{ field: "phone" }], sensitive: ["fax"] },
    note: { type: "note", confidential: [] },
  },
  operations: { register: { name: "register", access: [], secrets: { fields: ["password"] } } },
} as unknown as ContractJson;
const applications = { contracts: [contract] };
const admin: Actor = { name: "ada", role: "admin", via: "local" };
const at = (seconds: number): string => new Date(FIRST_AT + 1_000 * seconds).toISOString();

const history = new StoredHistory();
history.add([
  {
    operation: "register",
    input: { name: "ann", phone: "555-0100", fax: 5550199, password: "a-verifier" },
    reply: { status: 200, body: { $account: { verifier: "a-verifier" } } },
    writes: {
      "user/ann": { name: "ann", phone: "555-0100", fax: 5550199 },
      "$credential/ann": { verifier: "a-verifier" },
    },
  },
]);
history.add([
  { principal: "user:ann", writes: { "note/1": { text: "one" } } },
  { writes: { "note/10": { text: "ten" } } },
]);
history.add([{ principal: "user:ann", writes: { "note/1": { text: "two" } } }, { reply: { status: 409 } }]);
history.add([{ operation: "$repair", input: { verifier: "a-verifier" }, writes: { "note/1": null } }]);

const parts: SearchParts = {
  history: history.reader,
  applications,
  state: { verifiedChanges: async () => [] },
  values: { masked: async (_object, text) => ({ text, maskedFields: [] }) },
};
const search = new HistorySearch(parts);

describe("a search", () => {
  test.each<[HistoryFilter, string[]]>([
    [{ user: "ann" }, ["2.0", "3.0"]],
    [{ client: "client", operation: "put" }, ["2.1", "3.1"]],
    [{ object: "note/1" }, ["2.0", "3.0", "4.0"]],
    [{ object: "note/", until: at(2) }, ["2.0", "2.1"]],
    [{ since: at(2.6) }, ["4.0"]],
    [{ executionServer: "execution-server-1", epoch: 2 }, []],
    [{ applicationVersion: "aaaaaa", operation: "register" }, ["1.0"]],
  ])("for %j finds %j, page by page", async (filter, positions) => {
    const found: string[] = [];
    for (let after: string | null | undefined; after !== null;) {
      const page = await search.search(filter, after, 1);
      found.push(...page.changes.map(({ position }) => position));
      after = page.next;
    }
    expect(found).toEqual(positions);
  });

  test("shows no values", async () => {
    expect(JSON.stringify(await search.search({}, undefined, 100))).not.toMatch(/555|a-verifier|"two"/);
  });
});

test("a change is shown as a difference, with confidential fields only on request and secrets never", async () => {
  expect((await search.change("3.0", false)).objects).toEqual([
    { object: "note/1", change: "changed", fields: [{ field: "/text", before: '"one"', after: '"two"' }] },
  ]);
  expect(JSON.stringify(await search.change("1.0", false))).not.toMatch(/555|a-verifier/);
  const unmasked = JSON.stringify([await search.change("1.0", true), await search.change("4.0", true)]);
  expect(unmasked).toContain("555-0100");
  expect(unmasked).not.toContain("a-verifier");
  await expect(search.change("2.2", false)).rejects.toThrow("no change at position 2.2");
});

test("an object as of a time includes a request that was admitted before it and verified after it", async () => {
  const texts = [1, 1.6, 2.4, 2.6, 9].map(async (time) => (await search.object("note/1", at(time), false)).text);
  expect(await Promise.all(texts)).toEqual(["null", '{"text":"one"}', '{"text":"one"}', '{"text":"two"}', "null"]);
  await expect(search.object("$credential/ann", at(9), true)).rejects.toThrow("never shown");
});

test("the feed has the application's objects without secrets, for the one who opened it", async () => {
  const feeds = new ChangeFeed({ history: history.reader, timeline: new Timeline(history.reader), applications });
  const { feed, start } = await feeds.open({ types: [], unmask: false }, admin);
  const { changes, isAtEnd } = await feeds.read(feed, start, admin);
  expect(changes.flatMap(({ writes }) => writes.map(({ key, value }) => [key, value]))).toEqual([
    ["ann", { name: "ann" }],
    ["1", { text: "one" }],
    ["10", { text: "ten" }],
    ["1", { text: "two" }],
    ["1", null],
  ]);
  expect(isAtEnd).toBe(true);
  expect((await feeds.read(feed, changes[1]?.cursor ?? "", admin)).changes).toEqual(changes.slice(2));
  await expect(feeds.read(feed, start, { ...admin, name: "bob" })).rejects.toThrow("closed");
  await expect(feeds.open({ types: ["$credential"], unmask: true }, admin)).rejects.toThrow("expected user or note");
});

test("a request's caller is found by its slot, or by a replica's hint once the masters have compacted the slot", async () => {
  const [{ requestId } = { requestId: "" }] = (await search.search({ user: "ann", since: at(2) }, undefined, 1))
    .changes;
  const hinted = new HistorySearch({
    ...parts,
    state: {
      verifiedChanges: async () => [{ admittedAt: Date.parse(at(2.5)), principal: "a lie" } as ChangeDescription],
    },
  });
  for (const slot of [3, undefined])
    expect(await hinted.ofRequest(requestId as RequestId, slot)).toMatchObject({
      principal: "user:ann",
      position: "3.0",
    });
});

test("a restored cluster's feed continues from the cursors of its backup, and refuses those of lost history", async () => {
  const [first, second] = [Date.parse(at(1.5)), Date.parse(at(2.5))];
  const timeline = new Timeline(history.reader, [first, second]);
  const feeds = new ChangeFeed({ history: history.reader, timeline, applications });
  const { feed, start } = await feeds.open({ types: [], unmask: false }, admin);
  const { changes, cursor: end } = await feeds.read(feed, start, admin);
  for (const cursor of ["2.0", `3.0.${first}`, end, ...changes.map((change) => change.cursor)])
    expect((await feeds.read(feed, cursor, admin)).cursor).toBe(end);
  for (const cursor of ["2.1", `3.1.${first}`, `1.0.${first + 1}`])
    await expect(feeds.read(feed, cursor, admin)).rejects.toThrow("lost in a restore");
});
