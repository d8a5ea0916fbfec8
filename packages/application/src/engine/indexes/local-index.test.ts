import { canonicalJson } from "@redoubt/shared";
import fc from "fast-check";
import { expect, test } from "vitest";
import { z } from "zod";
import { withLocalIndexes } from "../../compiler/definition/local-indexes.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { StoredData } from "../requests/stored-data.ts";

const read = { title: "Read", output: z.null(), readOnly: true, input: z.object({ tag: z.string() }) };
const asObjects = mustCompile({
  name: "rows",
  title: "Rows",
  version: 1,
  derived: true,
  objects: {
    row: {
      key: "{id}",
      schema: z.object({ title: z.string(), rank: z.int(), tags: z.array(z.string()) }),
      indexes: { titled: { order: ["title"] }, tagged: { by: ["tags"], order: ["-rank"], sum: ["rank"] } },
    },
  },
  operations: {
    list: {
      ...read,
      access: [
        { query: "row", order: ["title"], limit: 30, offset: 7, count: true, as: "titled" },
        { query: "row", where: { tags: "{tag}" }, limit: 40, count: true, sum: ["rank"], as: "tagged" },
        { distinct: "row", field: "tags", limit: 9, as: "tags" },
      ],
    },
  },
});
const contract = withLocalIndexes(asObjects);
const ticket = { operation: "list", principal: "tester", now: 0, seed: "" };
const rowOf = (object: string | null) => ({ object, record: null });

/** The same rows under both kinds of index. */
class Table {
  readonly objects = new Map<string, string>();
  readonly local = new StoredData(contract);
  readonly shared = new StoredData(asObjects);
  readonly pages = new Map(this.local.localIndexes.map((definition) => [definition, new Map<string, unknown>()]));
  readonly read = (object: string): string | null => this.objects.get(object) ?? null;
  /** False until its build begins. */
  isKept = true;

  write(id: number | string, row: unknown): void {
    const own = { object: `row/${id}`, value: canonicalJson(row) };
    const derived = this.shared.deriveIndexWrites([own], this.read);
    if (derived.kind === "failed") throw new Error(derived.detail);
    if (this.isKept) this.index(String(id), this.read(own.object), own.value);
    for (const { object, value } of [own, ...derived.writes]) this.objects.set(object, value);
  }

  index(key: string, before: string | null, after: string | null): void {
    for (const [definition, pages] of this.pages) {
      const store = { get: (page: string) => pages.get(page) ?? null, set: pages.set.bind(pages) };
      this.local.openIndex(definition).update(store, key, rowOf(before), rowOf(after));
    }
  }

  ask(kind: "local" | "shared", tag = "a") {
    const pages = (definition: string, page: string) => this.pages.get(definition)?.get(page) ?? null;
    const resolved = this[kind].resolve(ticket, JSON.stringify({ tag }), this.read, undefined, pages);
    if (resolved.kind === "failed") throw new Error(resolved.detail);
    return resolved.scope;
  }
}

const rows = fc.record({
  title: fc.tuple(fc.constantFrom("", "x".repeat(130)), fc.string({ maxLength: 2 })).map((parts) => parts.join("")),
  rank: fc.integer({ min: -9, max: 9 }),
  tags: fc.array(fc.constantFrom("a", "b", "c"), { maxLength: 3 }),
});
const writes = fc.array(fc.tuple(fc.nat(199), fc.option(rows, { freq: 4 })), { maxLength: 300, size: "max" });

test("an index that is built while rows change gives the results of one that is stored as objects", () => {
  const property = fc.property(writes, writes, (earlier, during) => {
    const table = new Table();
    table.isKept = false;
    for (const [id, row] of earlier) table.write(id, row);
    table.isKept = true;
    for (let at = 0; at < 300; at++) {
      table.index(String(at), null, table.read(`row/${at}`));
      const write = during[at];
      if (write) table.write(...write);
    }
    for (const tag of ["a", "b"]) expect(table.ask("local", tag).results).toEqual(table.ask("shared", tag).results);
  });
  fc.assert(property, { numRuns: 12 });
});

test("no page of either kind keeps a value of a deleted or changed row", () => {
  const table = new Table();
  const ids = Array.from({ length: 2_500 }, (_, id) => id);
  const titleOf = (id: number, word: string): string => `${String(id).padStart(4, "0")} ${word}`;
  for (const id of ids) table.write(id, { title: titleOf(id, id % 7 === 0 ? "kept" : "secret"), rank: 1, tags: [] });
  for (const id of ids.map((each) => (each * 7_919) % ids.length).filter((each) => each % 7 !== 0))
    table.write(id, id % 2 === 0 ? null : { title: titleOf(id, "new"), rank: 1, tags: [] });
  const stored = JSON.stringify([[...table.objects], [...table.pages.values()].map((pages) => [...pages])]);
  expect(["kept", "secret"].map((word) => stored.includes(word))).toEqual([true, false]);
});

test("pages are neither written with a change nor among the reads of a query", () => {
  const table = new Table();
  const row = { title: "t", rank: 1, tags: ["a"] };
  table.write(1, row);
  expect(table.ask("local").reads).toEqual(["row/1"]);
  const derived = table.local.deriveIndexWrites([{ object: "row/2", value: canonicalJson(row) }], table.read);
  expect(derived).toEqual({ kind: "derived", reads: [], writes: [] });
});

test("a server without the pages gets no result from those that are stored as objects", () => {
  const table = new Table();
  table.write(1, { title: "t", rank: 1, tags: ["a"] });
  expect(table.local.resolve(ticket, '{"tag":"a"}', table.read)).toMatchObject({ kind: "failed" });
});

test("one request changes a limited number of array items", () => {
  const value = canonicalJson({ title: "", rank: 0, tags: Array.from({ length: 20_000 }, (_, at) => String(at)) });
  const derive = (count: number) =>
    new StoredData(contract).deriveIndexWrites(
      Array.from({ length: count }, (_, id) => ({ object: `row/${id}`, value })),
      () => null,
    );
  expect([derive(3), derive(4)]).toMatchObject([{ kind: "derived" }, { failure: { kind: "limit" } }]);
});
