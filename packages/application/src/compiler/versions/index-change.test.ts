import { expect, test } from "vitest";
import { z } from "zod";
import { deriveIndexWrites } from "../../engine/constraints/index-writes.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { planIndexChange, storedTypes } from "./index-change.ts";

function notes(count: boolean): ContractJson {
  const indexes = { all: { by: [] }, byTopic: { by: ["topic"] }, byAuthor: { by: ["author"] } };
  return mustCompile({
    name: "notes",
    title: "Notes",
    version: 1,
    objects: { note: { key: "{id}", schema: z.object({ topic: z.string(), author: z.string() }), indexes } },
    operations: {
      list: {
        title: "List",
        readOnly: true,
        input: z.object({ topic: z.string().optional() }),
        output: z.null(),
        access: [{ query: "note", where: { topic: "{topic}" }, count, as: "page" }],
      },
    },
  });
}

function countsWritten(contract: ContractJson): string[] {
  const change = { object: "note/1", before: null, after: { topic: "t", author: "a" } };
  const derived = deriveIndexWrites(contract, [change], () => null);
  const names = derived.kind === "derived" ? derived.writes.map(({ object }) => object) : [];
  return names.flatMap((name) => /^\$count\/note\.(.+)\//.exec(name)?.[1] ?? []);
}

test("only indexes that a query may count have counts", () => {
  expect([countsWritten(notes(false)), countsWritten(notes(true))]).toEqual([[], ["all", "byTopic"]]);
});

test("a version that begins to count builds those indexes again", () => {
  const { built, contract } = planIndexChange(storedTypes([notes(false)]), notes(true), 1);
  expect(built.map(({ stored }) => stored)).toEqual(["all~1", "byTopic~1"]);
  expect(countsWritten(contract)).toEqual(["all~1", "byTopic~1"]);
});

test("a version that stops counting keeps the counts, so a rollback needs no build", () => {
  const { built, contract } = planIndexChange(storedTypes([notes(true)]), notes(false), 1);
  expect([built, countsWritten(contract)]).toEqual([[], ["all", "byTopic"]]);
  expect(planIndexChange(storedTypes([contract]), notes(true), 2).built).toEqual([]);
});
