import { describe, expect, it } from "vitest";
import { Pace } from "./pace.ts";

const AT_ONCE = Number.NEGATIVE_INFINITY;

/** A group of this size left at 1 000, after many that took 20 ms. */
function paceWith(requests: number): Pace {
  const pace = new Pace();
  for (let count = 0; count < 200; count++) pace.took(20);
  pace.sent(requests, 1_000);
  return pace;
}

describe("the next group", () => {
  it("leaves at once if there has been none, and never while it is empty", () => {
    expect([new Pace().dueAt(1), new Pace().dueAt(0)]).toEqual([AT_ONCE, Number.POSITIVE_INFINITY]);
  });

  it("waits for an unanswered group for one and a half response times", () => {
    expect(paceWith(1).dueAt(100)).toBeCloseTo(1_030);
  });

  it("waits for at most 200 ms, however slow the responses were", () => {
    const pace = new Pace();
    for (let count = 0; count < 200; count++) pace.took(60_000);
    pace.sent(1, 0);
    expect(pace.dueAt(1)).toBeCloseTo(200);
  });

  it("does not pause among three callers", () => {
    const pace = paceWith(2);
    pace.answered(1, 1_010);
    expect(pace.dueAt(1)).toBe(AT_ONCE);
  });

  it("pauses until the answered callers are back, for at most half a response time", () => {
    const pace = paceWith(5);
    pace.answered(5, 1_010);
    expect(pace.dueAt(9)).toBeCloseTo(1_020);
    expect(pace.dueAt(10)).toBe(AT_ONCE);
  });

  it("does not pause beyond the time for which it would have waited anyway", () => {
    const pace = paceWith(5);
    pace.answered(5, 1_028);
    expect(pace.dueAt(5)).toBeCloseTo(1_030);
  });

  it("does not pause once it has 32 requests", () => {
    const pace = paceWith(50);
    pace.answered(31, 1_010);
    expect(pace.dueAt(31)).toBeCloseTo(1_020);
    expect(pace.dueAt(32)).toBe(AT_ONCE);
  });
});
