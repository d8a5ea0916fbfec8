import type { Condition, FieldPath, TextPart } from "@redoubt/shared";
import { expect, test } from "vitest";
import { matchesPattern, SignatureIndex } from "./index.ts";
import { matchesText } from "./text.ts";

let state = 7;
function below(limit: number): number {
  state = (state * 48_271) % 2_147_483_647;
  return state % limit;
}
const pick = <Item>(items: readonly Item[]): Item => items[below(items.length)] as Item;
const some = <Item>(most: number, make: () => Item): Item[] => Array.from({ length: 1 + below(most) }, make);
const text = (most: number): string => some(most, () => pick(["a", "B", "1", ".", "/", "%2e", "\\", "é"])).join("");

function value(depth: number): unknown {
  const kind = below(depth === 0 ? 2 : 4);
  if (kind < 2) return kind === 0 ? below(20) - 10 : text(6);
  return kind === 2
    ? some(2, () => value(depth - 1))
    : Object.fromEntries(some(3, () => [pick(["x", "y"]), value(depth - 1)]));
}

function condition(): Condition {
  const path = some(2, () =>
    pick<FieldPath[number]>(["x", "y", { any: "item" }, { any: "key" }, { any: "objects" }, { any: "depth" }]),
  );
  const parts = some(2, () =>
    pick<TextPart>([{ text: text(2) }, { text: "a", min: 2 }, { oneOf: ["/", "B1"] }, { characters: "word", min: 2 }]),
  );
  return pick<Condition>([
    { kind: pick(["present", "absent"] as const), path },
    { kind: "equals", path, value: below(5) },
    { kind: "range", path, min: below(10) - 10, max: below(10) },
    { kind: pick(["length", "depth"] as const), path, min: 1 + below(3) },
    {
      kind: "text",
      path,
      parts,
      ignoreCase: below(2) === 0,
      decodings: pick([[], ["percent"], ["percent", "backslash"]] as const),
    },
    { kind: "same", path, other: ["y"] },
  ]);
}

test("the index finds exactly the signatures that match one by one, also after removals", () => {
  const index = new SignatureIndex();
  const all = Array.from({ length: 300 }, (_, id) => ({
    id: String(id),
    mode: "enforce" as const,
    pattern: { operation: "put", anyOf: [some(2, condition)] },
  }));
  for (const signature of all) index.add(signature);
  for (let round = 0; round < 300; round++) {
    if (round % 50 === 49) index.remove(all.pop() as (typeof all)[number]);
    const request = { operation: "put", principal: "ann", input: { x: value(2), y: value(2) } };
    const found = index.match({ ...request, inputText: JSON.stringify(request.input) }).map(({ id }) => id);
    expect(found.sort()).toEqual(
      all
        .filter(({ pattern }) => matchesPattern(pattern, request))
        .map(({ id }) => id)
        .sort(),
    );
  }
});

test("of 10 000 signatures, only the candidates are evaluated", () => {
  const index = new SignatureIndex();
  let evaluated = 0;
  for (let id = 0; id < 10_000; id++) {
    const conditions: Condition[] = [
      { kind: "range", path: ["amount"], min: -id - 2, max: -id - 1.5 },
      { kind: "text", path: ["note"], parts: [{ text: `<t${id}>` }] },
      { kind: "present", path: [{ any: "depth" }, `key${id}`] },
    ];
    const clause = conditions.slice(id % 3, 1 + (id % 3));
    const every = clause.every.bind(clause);
    Object.assign(clause, { every: (holds: (each: Condition) => boolean) => ++evaluated > 0 && every(holds) });
    index.add({ id: String(id), mode: "enforce", pattern: { operation: "put", anyOf: [clause] } });
  }
  const match = (input: object) =>
    index.match({ operation: "put", principal: "ann", inputText: JSON.stringify(input) });
  expect(match({ amount: 5, note: "for the rent" })).toEqual([]);
  expect(evaluated).toBe(0);
  expect(
    match({ amount: -5, note: "a <t7000> b", more: { key5: 1 } })
      .map(({ id }) => id)
      .sort(),
  ).toEqual(["3", "5", "7000"]);
  expect(evaluated).toBeLessThan(100);
});

test("matching a text takes linear work, and an input that needs too much is suspected instead of rejected", () => {
  const parts: TextPart[] = [
    { text: "a", min: 2 },
    { characters: "any", min: 0 },
    { text: "a" },
    { characters: "digit", min: 1 },
  ];
  const effort = { spent: 0 };
  expect(matchesText({ parts }, "a".repeat(200_000), effort)).toBe(false);
  expect(effort.spent).toBeLessThan(1_000_000);
  const index = new SignatureIndex();
  for (let id = 0; id < 20; id++)
    index.add({
      id: String(id),
      mode: "enforce",
      pattern: { operation: "put", anyOf: [[{ kind: "text", path: ["x"], parts }]] },
    });
  const found = index.match({
    operation: "put",
    principal: "ann",
    inputText: JSON.stringify({ x: "a".repeat(200_000) }),
  });
  expect(found.map(({ mode }) => mode)).toEqual(["suspect"]);
});

test("a range that is added where earlier numbers matched nothing is found, up to its ends", () => {
  const index = new SignatureIndex();
  const add = (id: string, min: number, max: number) =>
    index.add({
      id,
      mode: "enforce",
      pattern: { operation: "put", anyOf: [[{ kind: "range", path: ["x"], min, max }]] },
    });
  const match = (x: number) =>
    index.match({ operation: "put", principal: "ann", inputText: `{"x":${x}}` }).map(({ id }) => id);
  add("low", 0, 10);
  add("high", 90, 100);
  expect([50, 10, 50, 90, 101, 100, -1, 0].flatMap(match)).toEqual(["low", "high", "high", "low"]);
  expect(match(50)).toEqual([]);
  add("middle", 40, 60);
  expect(match(50)).toEqual(["middle"]);
});
