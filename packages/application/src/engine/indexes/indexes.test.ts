import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { escapeKey } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { deriveIndexWrites } from "../constraints/index-writes.ts";
import { resolveScope } from "../scope/scope.ts";

const read = { title: "Read", output: z.null(), readOnly: true };
const contract = mustCompile({
  name: "rows",
  title: "Rows",
  version: 1,
  objects: {
    row: {
      key: "{id}",
      schema: z.object({ owner: z.int(), rank: z.int(), tags: z.array(z.string()) }),
      indexes: {
        all: { order: ["-rank"] },
        byOwner: { by: ["owner"], order: ["-rank"] },
        byTag: { by: ["tags"], order: ["rank"] },
      },
    },
  },
  operations: {
    list: {
      ...read,
      input: z
        .object({
          owners: z.array(z.int()),
          limit: z.int(),
          offset: z.int(),
          after: z.string(),
          min: z.int(),
          max: z.int(),
        })
        .partial(),
      access: [
        {
          query: "row",
          where: { owner: "{owners[]}" },
          limit: "{limit}",
          offset: "{offset}",
          after: "{after}",
          min: "{min}",
          max: "{max}",
          count: true,
          as: "page",
        },
      ],
    },
    tags: { ...read, input: z.object({}), access: [{ distinct: "row", field: "tags", limit: 50, as: "page" }] },
  },
});
const operation = (name: string) => contract.operations[name] as OperationContract;
const facts = factsOfTicket({ principal: "tester", now: 0, seed: "" });

type Answer = {
  objects: string[];
  values: string[];
  count: number;
  next: string | null;
  rounds: number;
  reads: number;
};

class Table {
  objects = new Map();
  rows = new Map();

  write(id: number, row: unknown) {
    const object = `row/${id}`;
    const change = { object, before: this.rows.get(object) ?? null, after: row };
    const derived = deriveIndexWrites(contract, [change], (name) => this.objects.get(name) ?? null);
    if (derived.kind === "failed") throw new Error(derived.detail);
    for (const write of [...derived.writes, { object, value: row }]) {
      if (write.value === null) this.objects.delete(write.object);
      else this.objects.set(write.object, write.value);
    }
    if (row === null) this.rows.delete(object);
    else this.rows.set(object, row);
    return derived.writes;
  }

  /** Starts with nothing loaded, as an execution server with a cold cache does. */
  ask(name: string, input: unknown) {
    const loaded = new Set();
    for (let rounds = 1; ; rounds++) {
      const request = { contract, operation: operation(name), input };
      const scope = resolveScope(request, facts, (object) =>
        loaded.has(object) ? (this.objects.get(object) ?? null) : undefined,
      );
      if (scope.kind === "failed") throw new Error(scope.detail);
      if (scope.missing.length === 0)
        return { ...scope.results.get("page"), rounds, reads: scope.reads.length } as Answer;
      for (const object of scope.missing) loaded.add(object);
    }
  }

  /** What the list must give, by sorting everything. */
  expected({ owners, min = -Infinity, max = Infinity }: { owners?: number[]; min?: number; max?: number }) {
    return [...this.rows]
      .filter(([, { owner, rank }]) => (!owners || owners.includes(owner)) && rank >= min && rank <= max)
      .sort(([leftName, left], [rightName, right]) => right.rank - left.rank || (leftName < rightName ? -1 : 1))
      .map(([name]) => name);
  }
}

const filled = (count: number) => {
  const table = new Table();
  for (let id = 0; id < count; id++)
    table.write(100_000 + id, { owner: id % 7, rank: 100_000 + id, tags: [`t${id % 11}`] });
  return table;
};

describe("an index", () => {
  const row = fc.record({
    owner: fc.nat(5),
    rank: fc.nat(200),
    tags: fc.array(
      fc.nat(70).map((tag) => `t${tag}`),
      { maxLength: 3 },
    ),
  });
  const question = fc.record(
    {
      owners: fc.array(fc.nat(6), { maxLength: 4 }),
      limit: fc.nat(60),
      offset: fc.nat(120),
      min: fc.nat(100),
      max: fc.nat(200),
    },
    { requiredKeys: ["limit", "offset"] },
  );

  test("gives the same pages, counts and distinct values as sorting all rows, after any writes and deletes", async () => {
    const writes = fc.array(fc.tuple(fc.nat(400), fc.option(row, { freq: 3 })), { minLength: 300, maxLength: 900 });
    await fc.assert(
      fc.property(writes, fc.array(question, { minLength: 10, maxLength: 10 }), (changes, questions) => {
        const table = new Table();
        for (const [id, value] of changes) table.write(id, value);
        for (const input of questions) {
          const all = table.expected(input);
          const page = table.ask("list", input);
          expect(page.objects).toEqual(all.slice(input.offset, input.offset + input.limit));
          expect(page.count).toBe(all.length);
        }
        const tags = [...new Set([...table.rows.values()].flatMap((each) => each.tags))].sort();
        expect(table.ask("tags", {}).values).toEqual(tags.slice(0, 50));
      }),
      { seed: 28, numRuns: 8 },
    );
  });

  test("is walked completely by cursors, and leaves only its empty roots when every row is deleted", () => {
    const table = filled(2_500);
    for (const owners of [undefined, [1, 4, 5]]) {
      const seen: string[] = [];
      for (let after: string | null | undefined; after !== null;) {
        const page = table.ask("list", JSON.parse(JSON.stringify({ owners, limit: 170, after })));
        seen.push(...page.objects);
        after = page.next;
      }
      expect(seen).toEqual(table.expected({ owners }));
    }
    for (let step = 0; step < 2_500; step++) {
      table.write(100_000 + ((step * 1_103) % 2_500), null);
      if (step % 500 === 0) expect(table.ask("list", { limit: 500 }).objects).toEqual(table.expected({}).slice(0, 500));
    }
    const left = [...table.objects].filter(([name]) => !name.endsWith("/last")).map(([, value]) => value);
    expect(left).toEqual([{ entries: [] }, { entries: [] }, { entries: [] }]);
  });

  test("costs the same bytes per insert at any size, and few round trips for a deep page", () => {
    const bytesAt = (table: Table) => {
      let bytes = 0;
      for (let id = 0; id < 352; id++)
        bytes += JSON.stringify(
          table.write(900_000 + id, { owner: id % 7, rank: 900_000 + id, tags: [`t${id % 11}`] }),
        ).length;
      return bytes;
    };
    const large = filled(12_000);
    expect(bytesAt(large) / bytesAt(filled(1_000))).toBeLessThan(1.1);
    expect(large.ask("list", { limit: 20 }).reads).toBeLessThanOrEqual(26);
    expect(large.ask("tags", {}).rounds).toBeLessThanOrEqual(4);
    for (const owners of [undefined, [0, 1, 2, 3, 4, 5]]) {
      const deep = large.ask("list", JSON.parse(JSON.stringify({ owners, limit: 20, offset: 10_000 })));
      expect(deep.objects).toEqual(large.expected({ owners }).slice(10_000, 10_020));
      expect(deep.rounds).toBeLessThan(48);
    }
  });

  test.each([z.iso.datetime(), z.string()])("reads few pages among thousands of times within seconds (%#)", (at) => {
    const indexes = { newest: { order: ["-at"] }, oldest: { order: ["at"] } };
    const list = (order: string) => ({
      ...read,
      input: z.object({}),
      access: [{ query: "row", order: [order], limit: 20 }],
    });
    const objects = { row: { key: "{id}", schema: z.object({ at }), indexes } };
    const log = compileContract({
      name: "log",
      title: "Log",
      version: 1,
      objects,
      operations: { newest: list("-at"), oldest: list("at") },
    });
    if (!log.ok) throw new Error(JSON.stringify(log.error));
    const changes = Array.from({ length: 4_000 }, (_, id) => ({
      object: `row/${id}`,
      before: null,
      after: { at: new Date(1e12 + Math.max(1_000, id) * 3).toISOString() },
    }));
    const derived = deriveIndexWrites(log.value, changes, () => null);
    if (derived.kind === "failed") throw new Error(derived.detail);
    const pages = new Map(derived.writes.map(({ object, value }) => [object, value]));
    for (const each of Object.values(log.value.operations)) {
      const scope = resolveScope(
        { contract: log.value, operation: each, input: {} },
        facts,
        (name) => pages.get(name) ?? null,
      );
      expect(scope.kind === "scope" && scope.access.size).toBe(20);
      expect(scope.kind === "scope" && scope.reads.length - 20).toBeLessThanOrEqual(16);
    }
  });

  test("with pages that a compromised server wrote fails the request and throws nothing", async () => {
    const request = { contract, operation: operation("list"), input: {} };
    const cycle = { entries: [[1, "a"]], children: [0, 0], height: 3 };
    expect(resolveScope(request, facts, () => cycle)).toMatchObject({ kind: "failed", check: "index" });
    await fc.assert(
      fc.property(fc.jsonValue(), (garbage) => {
        expect(["scope", "failed"]).toContain(resolveScope(request, facts, () => garbage).kind);
        const change = { object: "row/1", before: garbage, after: { owner: 1, rank: 1, tags: [] } };
        expect(["derived", "failed"]).toContain(deriveIndexWrites(contract, [change], () => garbage).kind);
      }),
      { seed: 28, numRuns: 200 },
    );
  });
});

test("different strings give different keys, and every key is short and plain", async () => {
  const text = fc.oneof(
    fc.string({ unit: fc.constantFrom(..."a/%. ü😀\0"), maxLength: 200, size: "max" }),
    fc.string({ maxLength: 4 }),
  );
  await fc.assert(
    fc.property(text, (each) => {
      const key = escapeKey(each);
      expect(key).toMatch(/^[\w%~-][\w%.~-]{0,127}$/);
      if (!key.startsWith("%%")) expect(decodeURIComponent(key)).toBe(each);
    }),
    { seed: 28, numRuns: 300 },
  );
  expect(escapeKey("ada@example.org")).toBe("ada%40example.org");
  expect(new Set(["", "\ud800", "\ud801", "a%40b", "a@b"].map(escapeKey)).size).toBe(5);
});
