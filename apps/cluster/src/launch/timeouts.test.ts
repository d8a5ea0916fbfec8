import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { deferred } from "../adapters/testing/wait.ts";
import { timeoutUsed, stillAt, whileReporting } from "./timeouts.ts";

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test("time in which the machine was overloaded counts for a tenth", () => {
  expect(timeoutUsed(1_000, 0)).toBe(1_000);
  expect(timeoutUsed(1_000, 75)).toBe(250);
  expect(timeoutUsed(1_000, 100)).toBe(100);
});

test("a slow start reports its progress every 30 seconds, and the cause on a busy machine", async () => {
  const said: string[] = [];
  const [prepared, prepare] = deferred<string>();
  const work = whileReporting(
    "preparing the cluster",
    (line) => said.push(line),
    () => prepared,
  );
  await vi.advanceTimersByTimeAsync(70_000);
  prepare("done");
  expect(await work).toBe("done");
  await vi.advanceTimersByTimeAsync(100_000);
  expect(said.map((line) => line.replace(/;.*/, ""))).toEqual([
    "still preparing the cluster (30 s)",
    "still preparing the cluster (60 s)",
  ]);
  expect(stillAt("waiting", performance.now(), 90)).toMatch(
    /^still waiting \(0 s\); this machine is busy with other work/,
  );
  expect(stillAt("waiting", performance.now(), 10)).toBe("still waiting (0 s)");
});
