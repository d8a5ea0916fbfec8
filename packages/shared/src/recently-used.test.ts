import { expect, test } from "vitest";
import { RecentlyUsed } from "./recently-used.ts";

test("a full cache keeps its entries through a scan, and admits a key that comes again", () => {
  const cache = new RecentlyUsed<string, number>(100);
  for (let index = 0; index < 10_000; index++) {
    if (cache.admits(`row/${index}`)) cache.set(`row/${index}`, index, 1);
    cache.trim();
  }
  expect([cache.get("row/0"), cache.get("row/9999")]).toEqual([0, undefined]);
  expect(["row/0", "row/9999", "other"].map((key) => cache.admits(key))).toEqual([true, true, false]);
});
