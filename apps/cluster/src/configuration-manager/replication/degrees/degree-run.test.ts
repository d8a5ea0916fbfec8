import { expect, test } from "vitest";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { changeDegree, changeSchema, type DegreeRunParts } from "./degree-run.ts";

test.each([
  [true, "done", undefined],
  [false, "failed", "blocked"],
])("a copy of two hours that advances (%s) ends as %s", async (isAdvancing, state, attention) => {
  let nowMs = 0;
  const jobs = new TestJobs(undefined, { monotonicMs: () => nowMs });
  const waits = ["copying", "copying"];
  const waitsFor = async () => {
    nowMs += 40 * 60_000;
    return waits.pop();
  };
  const parts = {
    jobs,
    database: { persistently: async () => undefined },
    registry: { of: () => [{ progress: { task: "copy", isAdvancing } }], server: () => undefined },
    admission: { waitsFor },
    live: () => 5,
    leaving: [],
    place: async () => undefined,
  } as unknown as DegreeRunParts;
  const data = { changeId: "1", component: "state-replica", previous: 3, wanted: 5, size: 5, live: 3 } as const;
  const job = jobs
    .define("degree-change", { schema: changeSchema, step: (each) => changeDegree(parts, each), cancel: "" })
    .start({ title: "Scaling", startedBy: "ada", data });
  await job.step();
  expect([job.stored.state, job.wait?.state]).toEqual([state, attention]);
});
