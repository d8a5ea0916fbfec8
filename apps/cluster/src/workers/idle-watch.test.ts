import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { IdleWatch } from "./idle-watch.ts";

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** A worker that has no running request at any check. */
function isEnded(perSecond: { cpuMs: number; occupiedMs: number }): boolean {
  let cpuMs = 0;
  const member = { worker: { cpuMs: () => cpuMs }, running: new Map(), ready: true, occupiedMs: 0 };
  const onBusy = vi.fn();
  const watch = new IdleWatch(() => [member], onBusy);
  for (let second = 0; second < 10; second++) {
    cpuMs += perSecond.cpuMs;
    member.occupiedMs += perSecond.occupiedMs;
    vi.advanceTimersByTime(1_000);
  }
  watch.close();
  return onBusy.mock.calls.length > 0;
}

test("short requests that start and finish between two checks do not count as idle computation", () => {
  expect(isEnded({ cpuMs: 200, occupiedMs: 200 })).toBe(false);
});

test("a worker that keeps computing is killed, even with occasional requests", () => {
  expect(isEnded({ cpuMs: 200, occupiedMs: 0 })).toBe(true);
  expect(isEnded({ cpuMs: 900, occupiedMs: 1 })).toBe(true);
});
