import { expect, test } from "vitest";
import { ObjectReader } from "./object-reader.ts";
import { QueryCache } from "./query-cache.ts";

/** A query that follows the root page to a leaf. */
function fixture(bytesMax?: number) {
  const pages = new Map<string, unknown>([
    ["root", { leaf: "one" }],
    ["one", ["a"]],
    ["two", ["b"]],
  ]);
  const cache = new QueryCache(bytesMax);
  const ask = (key = "query") => {
    const reader = new ObjectReader((object) => pages.get(object));
    let hasRun = false;
    const result = cache.of(key, reader, () => {
      hasRun = true;
      const objects = reader.get((reader.get("root") as { leaf: string }).leaf) as string[] | undefined;
      return objects && { objects };
    });
    return { objects: result?.objects, reads: [...reader.needed], hasRun };
  };
  return { pages, ask };
}

test("a result is reused, with the same reads, until a page that it read is replaced", () => {
  const { pages, ask } = fixture();
  expect([ask(), ask()]).toEqual([true, false].map((hasRun) => ({ objects: ["a"], reads: ["root", "one"], hasRun })));
  pages.set("one", ["c"]);
  expect(ask().objects).toEqual(["c"]);
  pages.set("root", { leaf: "two" });
  expect(ask()).toEqual({ objects: ["b"], reads: ["root", "two"], hasRun: true });
  pages.delete("two");
  expect(ask().objects).toBeUndefined();
});

test("the least recently used results are evicted at the limit", () => {
  const { ask } = fixture(4_000);
  expect(["a", "b", "a", "c", "a", "b"].map((key) => ask(key).hasRun)).toEqual([true, true, false, true, false, true]);
});
