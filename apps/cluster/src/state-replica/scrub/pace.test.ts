import { ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { sweepRate } from "./pace.ts";

const MEGABYTE = 1024 * 1024;
const WEEK_MS = 7 * 24 * 60 * 60 * 1_000;
const rate = (withinMs: number | undefined, megabytes: number, idle: number): number =>
  sweepRate(
    { ...(withinMs !== undefined && { withinMs }), bytesPerSecondMax: 4 * MEGABYTE },
    megabytes * MEGABYTE,
    idle,
  );

test("a scrub takes half its period on an idle machine and all of it on a busy one, and never exceeds its rate", () => {
  expect(rate(100_000, 100, 1)).toBe(2 * MEGABYTE);
  expect(rate(100_000, 100, 0)).toBe(MEGABYTE);
  expect(rate(100_000, 1_000, 1)).toBe(4 * MEGABYTE);
});

test("a short journal is read slowly but well within its period, and at full rate when urgent", () => {
  expect(rate(WEEK_MS, 50, 1)).toBe(MEGABYTE / 4);
  expect(rate(WEEK_MS, 50, 0)).toBeLessThan(1_000);
  expect(rate(undefined, 50, 0)).toBe(4 * MEGABYTE);
});

test("a large snapshot before a short journal is also read within the period", () => {
  const snapshot = { slot: 1, digest: ZERO_DIGEST, bytes: 99 * MEGABYTE, manifestBytes: 0 };
  expect(sweepRate({ withinMs: 100_000, bytesPerSecondMax: 4 * MEGABYTE, snapshot }, MEGABYTE, 0)).toBe(MEGABYTE);
});
