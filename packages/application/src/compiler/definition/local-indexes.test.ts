import { expect, test } from "vitest";
import { z } from "zod";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { migrateContract } from "../migration/migrate-contract.ts";
import { buildScopeOf } from "../versions/builder-contract.ts";
import { hasWork, indexLayoutOf, planIndexChange, storedTypes } from "../versions/index-change.ts";
import { pastNames } from "../versions/past-names.ts";
import { withLocalIndexes, withoutLocalPages } from "./local-indexes.ts";

const ALL = ["all", "newest", "byTopic"];
const BY_TOPIC = { query: "note", where: { topic: "{topic}" }, order: [], limit: 5 };

/** A derived read queries by topic, and so may one more operation. */
function compiled(entry?: object, other: object = {}, version = 1): ContractJson {
  const operation = { title: "Use", input: z.object({ topic: z.string().optional() }), output: z.null() };
  const note = {
    key: "{id}",
    version,
    schema: z.object({ topic: z.string(), at: z.int() }),
    indexes: { all: { by: [] }, newest: { order: ["-at"] }, byTopic: { by: ["topic"] } },
  };
  return mustCompile({
    name: "notes",
    title: "Notes",
    version: 1,
    derived: true,
    objects: { note },
    operations: {
      list: { ...operation, readOnly: true, access: [{ ...BY_TOPIC, as: "page" }] },
      other: {
        ...operation,
        access: [{ object: "note/one", mode: "read" }, ...(entry ? [{ ...entry, as: "found" }] : [])],
        ...other,
      },
    },
    genesis: () => [{ object: "note/one", value: { topic: "t", at: 1 } }],
  } as never);
}

const notes = (...given: Parameters<typeof compiled>): ContractJson => withLocalIndexes(compiled(...given));

const localIn = ({ objects }: ContractJson): string[] =>
  Object.entries(objects.note?.indexes ?? {}).flatMap(([name, { local }]) => (local ? name : []));

test.each([
  ["nothing else", undefined, {}, ALL],
  ["a derived read", BY_TOPIC, { readOnly: true }, ALL],
  ["a write, with or without its optional filter", BY_TOPIC, {}, ["newest"]],
  ["a read with a handler", BY_TOPIC, { readOnly: true, derived: false }, ["newest"]],
  ["a write in one order", { query: "note", order: ["-at"], limit: 5 }, {}, ["all", "byTopic"]],
  ["a write's distinct", { distinct: "note", field: "topic", limit: 5 }, {}, ["all", "newest"]],
])("the local indexes if %s queries them", (_name, entry, other, expected) => {
  expect(localIn(notes(entry, other))).toEqual(expected);
  expect(localIn(migrateContract(compiled(entry, other)))).toEqual(expected);
});

test("the initial state has only the pages that are objects", () => {
  const names = withoutLocalPages(notes(BY_TOPIC)).genesis.map(({ object }) => object);
  expect(names.filter((name) => !name.startsWith("$count/"))).toEqual([
    "note/one",
    "$index/note.all/0",
    "$index/note.byTopic/0",
  ]);
});

function deploy(from: ContractJson, to: ContractJson) {
  const stored = storedTypes([from]);
  const change = planIndexChange(stored, to, 1);
  expect(hasWork(change)).toBe(true);
  expect(indexLayoutOf(change.contract)).not.toEqual(indexLayoutOf(from));
  // A derived bundle of an earlier release is migrated like any other.
  expect(withLocalIndexes(change.contract)).toEqual(change.contract);
  return { ...change, ...buildScopeOf(stored, change, 1) };
}

test("an index that a write begins to query is built as objects, under a name without stale pages", () => {
  const { contract, scanned } = deploy(notes(), notes(BY_TOPIC));
  expect([Object.keys(contract.objects.note?.indexes ?? {}), localIn(contract), scanned]).toEqual([
    ["all~1", "newest", "byTopic~1"],
    ["newest"],
    ["note/"],
  ]);
});

test("an index that no write queries any more loses its pages, and no object is read for it", () => {
  const { contract, scanned, obsolete, abandoned } = deploy(notes(BY_TOPIC), notes());
  expect([localIn(contract), scanned, abandoned]).toEqual([ALL, [], []]);
  expect(obsolete).toEqual(["$index/note.all/", "$count/note.all/", "$index/note.byTopic/", "$count/note.byTopic/"]);
});

test.each([
  [1, []],
  [2, ["note/"]],
])("a new local index of schema version %i needs records of %j", (version, expected) => {
  const next = notes(undefined, {}, version);
  const before = { ...next, objects: { note: { ...next.objects.note, indexes: {} } } } as ContractJson;
  expect(deploy(before, next).scanned).toEqual(expected);
});

test("a history check knows no pages from a time when the index was local", () => {
  const page = "$index/note.byTopic/0";
  expect([notes(BY_TOPIC), notes()].map((past) => pastNames(notes(BY_TOPIC), past)(page))).toEqual([page, undefined]);
});
