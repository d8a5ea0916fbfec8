import { expect, test } from "vitest";
import { Heartbeats } from "./heartbeats.ts";

test.each([
  ["at rest, some a moment early", [9_999, 12_001, 13_999, 16_000, 18_000], 1],
  ["many at once make up for no silence", [10_000, 10_100, 10_200, 11_000, 12_000], 0.4],
])("beats: %s", (_, times, fraction) => {
  const beats = new Heartbeats(2_000, 0);
  for (const at of times) beats.beat(at);
  expect(beats.history(20_500).at(-1)?.fraction).toBe(fraction);
});
