import { describe, expect, it } from "vitest";
import { AdaptiveTimeout, changeWeight } from "./adaptive-timeout.ts";

describe("AdaptiveTimeout", () => {
  const after = (...durations: number[]): number => {
    const adaptiveTimeout = new AdaptiveTimeout(100);
    for (const ms of durations) adaptiveTimeout.took(ms);
    return adaptiveTimeout.stretch(100);
  };
  const always = (ms: number): number[] => Array.from({ length: 100 }, () => ms);

  it("leaves an idle cluster's timeout unchanged", () => {
    expect(after()).toBe(1);
    expect(after(...always(8))).toBe(1);
  });

  it("grows with slow responses, up to ten times the idle timeout", () => {
    expect(after(...always(400))).toBeCloseTo(4, 1);
    expect(after(...always(9_000))).toBe(10);
  });

  it("stays short with few requests in flight, where a delay means loss", () => {
    const adaptiveTimeout = new AdaptiveTimeout(100);
    for (const ms of always(800)) adaptiveTimeout.took(ms);
    expect([3, 10, 40].map((underWay) => adaptiveTimeout.stretch(underWay))).toEqual([1, 1, 4]);
  });

  it("shrinks again once responses are fast", () => {
    expect(after(...always(800), ...always(10))).toBe(1);
  });

  it("weights a change by its number of objects, with a minimum of one", () => {
    const changeWith = (count: number) => changeWeight({ reads: Array(count), writes: Array(count) } as never);
    expect([0, 2, 200].map(changeWith)).toEqual([1, 1, 100]);
  });
});
