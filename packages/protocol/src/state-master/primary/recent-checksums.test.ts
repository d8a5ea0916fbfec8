import type { Digest } from "@redoubt/shared";
import { expect, test } from "vitest";
import { RecentChecksums } from "./recent-checksums.ts";

const c2Of = (number: number) => number.toString(16).padStart(64, "0") as Digest;

test("exactly the newest entries are kept, both while growing and after wrapping around", () => {
  const recent = new RecentChecksums(300);
  const placeOf = (number: number) => [number % 7, Math.floor(number / 7)] as const;
  for (let count = 1; count <= 1_500; count++) {
    recent.add(...placeOf(count), c2Of(count));
    if (count % 100 !== 0) continue;
    const numbers = Array.from({ length: count + 5 }, (_, index) => index + 1);
    expect(numbers.map((number) => recent.get(...placeOf(number)))).toEqual(
      numbers.map((number) => (number > count - 300 && number <= count ? c2Of(number) : undefined)),
    );
  }
});

test("versions of two objects that collide in the index are distinguished", () => {
  const recent = new RecentChecksums(10);
  recent.add(0, 40_504, c2Of(1));
  expect(recent.get(1, 1)).toBeUndefined();
  recent.add(1, 1, c2Of(2));
  expect([recent.get(0, 40_504), recent.get(1, 1)]).toEqual([c2Of(1), c2Of(2)]);
});
