import { expect, test } from "vitest";
import { SlowdownDetector } from "./slowdown-detector.ts";

type Phase = [seconds: number, latencyMs: number, perSecond: number];
const usual: Phase = [60, 8, 5];

test.each<[string, boolean, ...Phase[]]>([
  ["fifty times slower", true, usual, [45, 400, 2]],
  ["fifty times slower for three hours", true, usual, [10_800, 400, 2]],
  ["rarely called and fifty times slower", true, [600, 8, 0.05], [900, 400, 0.05]],
  ["fast again", false, usual, [45, 400, 2], usual],
  ["slow for a moment, twice", false, usual, [15, 400, 5], usual, [15, 400, 5]],
  ["always slow", false, [600, 2_000, 1]],
  ["slower but still fast", false, [60, 1, 5], [60, 50, 5]],
  ["queueing in a surge", false, usual, [60, 400, 200]],
  ["collapsing in a surge", true, usual, [60, 4_000, 200]],
])("an operation that is %s is reported: %s", (_, isSlow, ...phases) => {
  const detector = new SlowdownDetector();
  let now = 0;
  for (const [seconds, latencyMs, perSecond] of phases)
    for (const end = now + seconds * 1_000; now < end; now += 1_000 / perSecond) detector.observe(latencyMs, now);
  expect(detector.slow !== undefined).toBe(isSlow);
});
