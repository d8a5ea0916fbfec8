import { expect, test } from "vitest";
import { processMarks } from "./health-marks.ts";

test("replacements in the same step share one mark, and restarts another", () => {
  const at = new Date("2026-01-02T03:00:00.000Z");
  const row = (subject: string, restarts: number, renewals: number) => ({ at, subject, restarts, renewals });
  const marks = processMarks([
    row("state-replica-1", 0, 1),
    row("state-replica-2", 3, 1),
    row("state-replica-3", 0, 0),
    { ...row("state-replica-3", 1, 0), at: new Date("2026-01-02T04:00:00.000Z") },
  ]);
  expect(marks.map(({ kind, at: time, text }) => [kind, time.slice(11, 16), text])).toEqual([
    ["renewal", "03:00", "state-replica-1, state-replica-2"],
    ["restart", "03:00", "state-replica-2 (3 times)"],
    ["restart", "04:00", "state-replica-3"],
  ]);
});
