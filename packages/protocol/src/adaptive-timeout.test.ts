import { describe, expect, it } from "vitest";
import { AdaptiveTimeout, changeWeight } from "./adaptive-timeout.ts";

describe("Pace", () => {
  const after = (...durations: number[]): number => {
    const adaptiveTimeout = new AdaptiveTimeout(100);
    for (const ms of durations) adaptiveTimeout.took(ms);
    return adaptiveTimeout.stretch(100);
  };
  const always = (ms: number): number[] => Array.from({ length: 100 }, () => ms);

  it("leaves an idle cluster's patience as it is", () => {
    expect(after()).toBe(1);
    expect(after(...always(8))).toBe(1);
  });

  it("waits longer than answers take while they take long, and at most ten times as long", () => {
    expect(after(...always(400))).toBeCloseTo(4, 1);
    expect(after(...always(9_000))).toBe(10);
  });

  it("does not take loss for a queue: with few answers awaited it stays impatient", () => {
    const adaptiveTimeout = new AdaptiveTimeout(100);
    for (const ms of always(800)) adaptiveTimeout.took(ms);
    expect([3, 10, 40].map((underWay) => adaptiveTimeout.stretch(underWay))).toEqual([1, 1, 4]);
  });

  it("is as impatient as before once answers come soon again", () => {
    expect(after(...always(800), ...always(10))).toBe(1);
  });

  it("counts a change with hundreds of objects as many, and none as less than one", () => {
    const changeWith = (count: number) => changeWeight({ reads: Array(count), writes: Array(count) } as never);
    expect([0, 2, 200].map(changeWith)).toEqual([1, 1, 100]);
  });
});
