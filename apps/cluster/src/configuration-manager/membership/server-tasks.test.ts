import { describe, expect, test } from "vitest";
import { ServerTasks, type TaskView } from "./server-tasks.ts";

function startMaster() {
  const tasks = new ServerTasks(() => []);
  const view = { server: "state-master-4", component: "state-master", state: "up" };
  let nowMs = 0;
  const report = (counters: object, changes: object = {}, incarnation = "first") => {
    const health = { incarnation, role: "learner", counters };
    Object.assign(view, { report: { incarnation }, health, unready: "it is copying", ...changes });
    nowMs += 40_000;
    return tasks.progressOf(view as TaskView, nowMs)?.isAdvancing;
  };
  const copy = (through = 900, incarnation = "first") =>
    [100, 200, 300, through].map((done) =>
      report({ snapshotDoneBytes: done, snapshotTotalBytes: 1_000 }, {}, incarnation),
    );
  return { report, copy };
}

const [ADVANCING, STUCK] = [Array(4).fill(true), Array(4).fill(false)];

describe("a master that copies the state", () => {
  test("makes progress again at once when it has to start over", () => {
    const { copy } = startMaster();
    expect([copy(), copy(400)]).toEqual([ADVANCING, ADVANCING]);
  });

  test("makes none from its fourth copy on, whatever it does in between", () => {
    const { report, copy } = startMaster();
    const fill = () => report({ appliedSlot: 1, decidedThrough: 9 });
    expect([copy(), report({}), copy(), fill(), copy()]).toEqual([ADVANCING, undefined, ADVANCING, true, ADVANCING]);
    expect([copy(), fill()]).toEqual([STUCK, false]);
  });

  test("is counted anew once it has been ready, or has been restarted", () => {
    const { report, copy } = startMaster();
    for (let time = 0; time < 4; time++) copy();
    report({}, { unready: undefined });
    expect([copy(), copy(), copy(), copy(), copy(900, "second")]).toEqual([
      ...Array(3).fill(ADVANCING),
      STUCK,
      ADVANCING,
    ]);
  });
});
