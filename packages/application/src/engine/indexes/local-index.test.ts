import { canonicalJson, RESULTS_OBJECT } from "@redoubt/shared";
import * as fc from "fast-check";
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

test("an index that is built while rows change gives the results of one that is stored as objects", async () => {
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
  await fc.assert(property, { numRuns: 12 });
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

test("pins do not depend on the pages, and give the results that the pages give", () => {
  const rows = Array.from(
    { length: 150 },
    (_, id) => [id, { title: `${"t".repeat(70)}${id % 40}`, rank: id, tags: [`tag-${id % 3}`] }] as const,
  );
  const input = '{"tag":"tag-1"}';
  const pinned = (order: typeof rows) => {
    const table = new Table();
    for (const [id, row] of order) table.objects.set(`row/${id}`, canonicalJson(row));
    for (const [definition, pages] of table.pages) {
      const store = {
        get: (page: string) => pages.get(page) ?? null,
        set: (page: string, value: unknown) => void pages.set(page, value),
      };
      for (const [id, row] of order)
        table.local.openIndex(definition).update(store, String(id), rowOf(null), rowOf(canonicalJson(row)));
    }
    const readPage = (definition: string, page: string) => table.pages.get(definition)?.get(page) ?? null;
    const own = table.local.resolve(ticket, input, table.read, undefined, readPage);
    return { table, own, pin: table.local.pin(ticket, input, table.read, readPage) ?? expect.unreachable() };
  };
  const [one, other] = [pinned(rows), pinned(rows.toReversed())];
  expect(one.table.pages).not.toEqual(other.table.pages);
  expect(one.pin).toEqual(other.pin);
  const given = new Map(one.pin.objects.map((object) => [object, one.table.read(object)])).set(
    RESULTS_OBJECT,
    one.pin.results,
  );
  const replayed = new StoredData(contract).resolve(ticket, input, (object) => given.get(object));
  if (replayed.kind === "failed" || one.own.kind === "failed") expect.unreachable();
  expect([replayed.scope.missing, replayed.scope.results]).toEqual([[], one.own.scope.results]);
});

test("a pin carries the limit that a query exceeds, and an index that is not ready gives none", () => {
  const input = '{"tag":"a"}';
  const data = new StoredData(contract);
  expect(
    data.pin(
      ticket,
      input,
      () => null,
      () => undefined,
    ),
  ).toBeUndefined();
  const hugeSum = (_definition: string, page: string) => (page.length === 40 ? [1, "9".repeat(20)] : null);
  const { results } = data.pin(ticket, input, () => null, hugeSum) ?? expect.unreachable();
  expect(data.resolve(ticket, input, (object) => (object === RESULTS_OBJECT ? results : null))).toMatchObject({
    failure: { kind: "limit", detail: "the sum of rank is beyond ±2^53" },
  });
});
