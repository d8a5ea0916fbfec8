/** Queries work on values, not on the keys that an index stores for them. */
import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { AccessDefinition, ContractDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { StoredData } from "../requests/stored-data.ts";
import { resolveScope } from "./scope.ts";

const schema = z.object({
  id: z.string(),
  title: z.string().nullish(),
  due: z.int().nullish(),
  tags: z.array(z.string()).nullish(),
});
const indexes = {
  due: { order: ["due"] },
  title: { order: ["title"] },
  reversed: { order: ["-title"] },
  sameDue: { by: ["due"] },
  tags: { by: ["tags"] },
};
type Row = z.infer<typeof schema>;
type Found = (Row | string)[] & { next?: string | null };

/** The last entry's result is the reply. */
function kitWith(rows: readonly Row[], ...access: AccessDefinition[]): TestKit {
  const input = z.object({ cursor: z.string().optional(), to: z.int().nullish() });
  const output = z.object({ found: z.array(z.string()), next: z.string().nullable() });
  const entries = access.map((entry) => ({ as: "found", ...entry }));
  const contract: ContractDefinition = {
    name: "rows",
    title: "Rows",
    version: 1,
    derived: true,
    objects: { row: { key: "{id}", schema, indexes } },
    operations: { ask: { title: "Ask", readOnly: true, input, output, access: entries } },
  };
  const reply = ({ data: { found } }: { data: { found: Found } }) => ({
    found: found.map((each) => (typeof each === "string" ? each : each.id)),
    next: found.next ?? null,
  });
  const kit = new TestKit({ contract, execution: {}, acceptance: { ask: { reply } } });
  for (const row of rows) kit.put(`row/${row.id}`, row);
  return kit;
}

async function ask(kit: TestKit, input: object = {}): Promise<{ found: string[]; next: string | null }> {
  const { outcome, reply } = await kit.run("ask", input, { now: 5 });
  expect(outcome).toEqual({ pass: true });
  return reply.body as never;
}

const party = "🎉".repeat(65);

test("distinct returns long values whole, and may fetch the rows that hold them", async () => {
  const rows = [{ id: "a", tags: [`${party}b`, "gardens"] }, { id: "b", tags: [party, `${party}a`] }, { id: "c" }];
  const kit = kitWith(rows, { distinct: "row", field: "tags" });
  expect((await ask(kit)).found).toEqual(["gardens", party, `${party}a`, `${party}b`]);
  expect(new StoredData(kit.contract).declare("ask", {}, undefined)).toMatchObject({
    value: expect.arrayContaining([{ object: "row/", mode: "read", prefix: "query" }]),
  });
});

describe("an answer is whole or an error", () => {
  const numbered = (count: number): Row[] =>
    Array.from({ length: count }, (_, at) => ({ id: `r${at}`, due: at, tags: [`t${at}`] }));

  test.each<AccessDefinition>([
    { query: "row", order: ["due"] },
    { distinct: "row", field: "tags" },
  ])("%j, which has no limit", async (entry) => {
    const kit = kitWith(numbered(500), entry);
    expect((await ask(kit)).found).toHaveLength(500);
    kit.put("row/more", { id: "more", tags: ["more"] });
    await expect(ask(kit)).rejects.toThrow("more than 500");
  });

  test("a count within bounds", () => {
    const { contract } = kitWith([], { query: "row", order: ["due"], min: "{to}", limit: 0, count: true });
    // The pages are laid out here, since writing 10 001 rows would take seconds.
    const pages: object[] = [{}];
    const pageOf = (first: number, end: number, height: number): object => {
      const starts: number[] = [];
      for (let at = first; at < Math.min(end, 10_001); at += 32 ** height) starts.push(at);
      const entries = starts.map((at) => [at, `r${at}`]);
      if (height === 0) return { entries };
      const children = starts.map((at) => pages.push(pageOf(at, at + 32 ** height, height - 1)) - 1);
      return { entries: entries.slice(1), children, height };
    };
    pages[0] = pageOf(0, 10_001, 2);
    const read = (name: string) => pages[Number(name.split("/").at(-1))];
    const from = (to: number) => {
      const request = { contract, operation: contract.operations.ask as OperationContract, input: { to } };
      const scope = resolveScope(request, factsOfTicket({ principal: "", now: 0, seed: "" }), read);
      return scope.kind === "scope" ? scope.results.get("found") : scope;
    };
    expect(from(1)).toMatchObject({ count: 10_000 });
    expect(from(0)).toMatchObject({ check: "limit", detail: expect.stringContaining("more than 10000 row") });
  });
});

test.each([1, 7, 40])("distinct has pages of %i values that follow each other", async (limit) => {
  const long = (end: string | number): string => `${"m".repeat(128)}${end}`;
  const tags = [
    "",
    "é",
    "\uffff",
    party,
    `${party}a`,
    long(""),
    ...Array.from({ length: 60 }, (_, at) => [`t${at}`, `a${at}`]).flat(),
    ...[1, 2, 3, 4, 5].map(long),
  ];
  const rows = [...tags, ...Array(70).fill(long(3)), ...Array(70).fill("t3")].map((tag, at) => ({
    id: `r${at}`,
    tags: [tag],
  }));
  const kit = kitWith(rows, { distinct: "row", field: "tags", limit, after: "{cursor}" });
  const seen: string[] = [];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const { found, next } = await ask(kit, { cursor });
    seen.push(...found);
    cursor = next;
  }
  expect(seen).toEqual(tags.sort((one, other) => Buffer.compare(Buffer.from(one), Buffer.from(other))));
});

describe("null", () => {
  const rows = [{ id: "expired", due: 1 }, { id: "later", due: 9 }, { id: "never", due: null }, { id: "unset" }];

  test("is not below a maximum", async () => {
    expect((await ask(kitWith(rows, { query: "row", order: ["due"], max: "{$now}" }))).found).toEqual(["expired"]);
  });

  test("as a bound matches nothing, while an absent input drops the bound", async () => {
    const kit = kitWith(rows, { query: "row", order: ["due"], max: "{to}" });
    expect((await ask(kit, { to: null })).found).toEqual([]);
    expect((await ask(kit)).found).toEqual(["never", "unset", "expired", "later"]);
  });

  test.each(["never", "unset", "nobody"])("in a reference to %s matches nothing", async (id) => {
    const other = { object: `row/${id}`, mode: "read", as: "other" } as const;
    expect((await ask(kitWith(rows, other, { query: "row", order: ["due"], max: "{other.due}" }))).found).toEqual([]);
    expect((await ask(kitWith(rows, other, { query: "row", where: { due: "{other.due}" } }))).found).toEqual([]);
  });
});

describe("long titles", () => {
  const rowsOf = (length: number): Row[] =>
    ["c", "a", "d", "b"].map((id, at) => ({ id, title: "x".repeat(length) + at }));

  test.each([
    [200, "title", ["d", "b"]],
    [200, "-title", ["a", "c"]],
    [5_000, "title", ["d", "b"]],
    [5_000, "-title", ["a", "c"]],
  ])("of %i characters by %s: no row is skipped after the cursor's row was deleted", async (length, order, rest) => {
    const kit = kitWith(rowsOf(length), { query: "row", order: [order], limit: 2, after: "{cursor}" });
    const { found, next } = await ask(kit);
    expect(next?.length).toBeLessThan(2_000);
    expect((await ask(kit, { cursor: next })).found).toEqual(rest);
    for (const id of found) kit.put(`row/${id}`, null);
    expect((await ask(kit, { cursor: next })).found).toEqual(rest);
  });

  test("that differ early are skipped without reading their rows", async () => {
    const rows = Array.from({ length: 60 }, (_, at) => ({ id: `r${at}`, title: `${100 + at}${"x".repeat(200)}` }));
    const { record } = await kitWith(rows, { query: "row", order: ["title"], offset: 50, limit: 1 }).run("ask", {});
    expect(record.reads.map(({ object }) => object).filter((name) => name.startsWith("row/"))).toEqual(["row/r50"]);
  });
});

test.each([
  [z.iso.datetime(), { unique: [["field"]] }, "several spellings"],
  [z.iso.datetime({ offset: true, precision: 0 }), { indexes: { i: { by: ["field"] } } }, "several spellings"],
  [z.array(z.iso.time()), { indexes: { i: { by: ["field"] } } }, "several spellings"],
  [z.iso.duration(), { indexes: { i: { order: ["field"] } } }, "cannot be sorted"],
  [z.ipv4().nullable(), { indexes: { i: { order: ["-field"] } } }, "cannot be sorted"],
  [z.union([z.int(), z.string()]), { indexes: { i: { order: ["field"] } } }, "several types"],
  [z.iso.datetime({ precision: 3 }).nullable(), { unique: [["field"]] }, undefined],
  [z.iso.time({ precision: 0 }), { unique: [["field"]] }, undefined],
])("an index that would compare wrongly is refused (%#)", (field, declared, message) => {
  const objects = { row: { key: "{id}", schema: z.object({ field }), ...declared } };
  const operations = {
    ask: { title: "Ask", input: z.object({}), output: z.null(), access: [{ object: "row/a", mode: "read" } as const] },
  };
  const compiled = compileContract({ name: "rows", title: "Rows", version: 1, objects, operations });
  expect(compiled.ok ? [] : compiled.error.map((each) => each.message)).toEqual(
    message ? [expect.stringContaining(message)] : [],
  );
});
