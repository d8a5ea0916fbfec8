import { expect, test } from "vitest";
import { z } from "zod";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { sha256 } from "../../model/values/hashes.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { checkScope } from "../acceptance/check-scope.ts";
import { deriveIndexWrites } from "../constraints/index-writes.ts";
import { resolveScope } from "../scope/scope.ts";

const contract = mustCompile({
  name: "rows",
  title: "Rows",
  version: 1,
  objects: { row: { key: "{id}", schema: z.object({ name: z.string() }), indexes: { all: { order: ["name"] } } } },
  operations: {
    put: {
      title: "Put",
      input: z.object({ id: z.int() }),
      output: z.null(),
      access: [{ object: "row/{id}", mode: "upsert" }],
    },
    list: {
      title: "List",
      readOnly: true,
      input: z.object({ offset: z.int() }),
      output: z.null(),
      access: [{ query: "row", limit: 500, offset: "{offset}", as: "page" }],
    },
  },
});
const operation = (name: string) => contract.operations[name] as OperationContract;
const ticket = { principal: "tester", now: 0, seed: "" };

const scattered = (id: number): string => sha256(String(id)) + "x".repeat(60);
const ascending = (id: number): string => String(id).padStart(124, "0");

class Table {
  readonly objects = new Map<string, unknown>();
  readonly read = (object: string): unknown => this.objects.get(object) ?? null;

  /** Returns the record that a tester would get. */
  write(id: number, name: string | null) {
    const own = { object: `row/${id}`, before: this.read(`row/${id}`), after: name === null ? null : { name } };
    const derived = deriveIndexWrites(contract, [own], this.read);
    if (derived.kind === "failed") throw new Error(derived.detail);
    const reads = [own.object, ...derived.reads].map((object) => ({ object, value: this.read(object) }));
    const pages = derived.writes.map(({ object, value }) => ({ object, before: this.read(object), after: value }));
    const writes = [own, ...pages];
    for (const { object, after } of writes) this.objects.set(object, after);
    const reply = { status: 200, body: null };
    return { ...ticket, operation: "put", applicationVersion: "", input: { id }, reads, writes, reply };
  }

  list(offset: number) {
    const request = { contract, operation: operation("list"), input: { offset } };
    const scope = resolveScope(request, factsOfTicket(ticket), this.read);
    if (scope.kind === "failed") throw new Error(scope.detail);
    return { rows: [...scope.access.keys()], pages: scope.reads.length - scope.access.size };
  }
}

test.each([scattered, ascending])(
  "long entries cost few bytes, and the deepest offset stays in reach (%#)",
  (nameOf) => {
    const table = new Table();
    let bytes = 0;
    for (let id = 0; id < 10_500; id++) {
      const { writes } = table.write(id, nameOf(id));
      if (id < 1_000) bytes += JSON.stringify(writes.map(({ after }) => after)).length;
    }
    // Pages that split by their count alone take more than 3 000 bytes for each write.
    expect(bytes / 1_000).toBeLessThan(2_200);
    const { rows, pages } = table.list(10_000);
    expect(rows).toHaveLength(500);
    expect(pages).toBeLessThan(1_250);
  },
);

test("a tree stays in order while its pages split and merge", () => {
  const table = new Table();
  const names = new Map<string, string>();
  for (let step = 0; step < 4_000; step++) {
    const id = (step * 7_919) % 499;
    const name = step % 1_000 < 600 ? scattered(step) : null;
    table.write(id, name);
    if (name === null) names.delete(`row/${id}`);
    else names.set(`row/${id}`, name);
    if (step % 100 > 0) continue;
    const sorted = [...names].sort(([, left], [, right]) => (left < right ? -1 : 1));
    expect(table.list(0).rows).toEqual(sorted.map(([object]) => object));
  }
});

test("a tester accepts only the pages that it derives itself", () => {
  const table = new Table();
  const records = Array.from({ length: 17 }, (_, id) => table.write(id, ascending(id)));
  const check = (record: (typeof records)[number]) =>
    checkScope({ contract, operation: operation("put"), input: record.input }, record);
  expect(records.filter((record) => "check" in check(record))).toEqual([]);
  // The last write splits the root. A server that keeps it in one piece has the same entries.
  const split = records.at(-1) as (typeof records)[number];
  const [own, ...pages] = split.writes;
  const isRoot = ({ before }: (typeof pages)[number]): boolean => before !== null;
  const entries = pages.flatMap((page) =>
    isRoot(page) ? [] : ((page.after as { entries?: unknown[] }).entries ?? []),
  );
  expect(entries).toHaveLength(17);
  const whole = pages.filter(isRoot).map((root) => ({ ...root, after: { entries } }));
  expect(check({ ...split, writes: [own, ...whole] as typeof split.writes })).toMatchObject({ check: "index" });
});
