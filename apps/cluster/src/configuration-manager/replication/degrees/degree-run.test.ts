import type { DegreePlan } from "@redoubt/database";
import { expect, onTestFinished, test, vi } from "vitest";
import { DegreeRun, type DegreeRunParts } from "./degree-run.ts";

test.each([
  [true, "done"],
  [false, "failed"],
])("a copy of two hours that advances (%s) ends as %s", async (isAdvancing, expected) => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const waits = ["copying", "copying"];
  const waitsFor = async () => {
    vi.advanceTimersByTime(40 * 60_000);
    return waits.pop();
  };
  const row = { component: "state-replica", state: "running", fromCount: 3, toCount: 5, createdAt: new Date() };
  const state = await new Promise((resolve) => {
    const run = new DegreeRun(
      row as DegreePlan,
      {
        database: { persistently: async () => undefined },
        feed: { record: (event: { state: string }) => event.state !== "running" && resolve(event.state) },
        registry: { of: () => [{ progress: { task: "copy", isAdvancing } }], server: () => undefined },
        admission: { waitsFor },
        live: () => 5,
        leaving: () => [],
        place: async () => undefined,
      } as unknown as DegreeRunParts,
    );
    onTestFinished(() => run.close());
    run.start();
  });
  expect(state).toBe(expected);
});
