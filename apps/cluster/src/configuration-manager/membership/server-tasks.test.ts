import { describeTask } from "@redoubt/shared";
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

describe("a master that fills its database while 1 000 slots are added between its reports", () => {
  function fill(...applied: number[]) {
    const { report } = startMaster();
    return applied.map((appliedSlot, index) => report({ appliedSlot, decidedThrough: 500 + index * 1_000 }));
  }

  test("makes progress through the few large slots of a bulk load, and then while it catches up", () => {
    expect(fill(0, 100, 200, 300, 500, 2_000, 3_500, 5_000)).toEqual([...ADVANCING, ...ADVANCING]);
  });

  test("makes none if it stands still", () => {
    expect(fill(0, 100, 100, 100)).toEqual([true, true, true, false]);
  });

  test("makes none if it copies the added slots more slowly than they arrive", () => {
    expect(fill(0, 500, 1_400, 2_300, 3_200, 4_100, 5_000)).toEqual([true, true, true, ...STUCK]);
  });
});

describe("a replica that joins from a snapshot", () => {
  const viewOf = (counters: object, unready?: string) =>
    ({ server: "state-replica-4", component: "state-replica", state: "up", unready, health: { counters } }) as TaskView;

  test("makes progress for minutes while the members write, and while it fetches and loads", () => {
    let suppliedObjects = 0;
    const tasks = new ServerTasks(() => [
      viewOf({ suppliedObjects, objects: 100, storeBytes: 900, storedBytes: 5_000 }),
    ]);
    const view = viewOf({}, "it is copying");
    let nowMs = 0;
    const report = (supplied: number, counters: object) => {
      suppliedObjects = supplied;
      nowMs += 50_000;
      const { done, total, isAdvancing } =
        tasks.progressOf(Object.assign(view, viewOf(counters, "it is copying")), nowMs) ?? {};
      return [done, total, isAdvancing];
    };
    const loaded = { joinBytes: 800, joinFetchedBytes: 800, joinLoadedBytes: 400 };
    expect([
      report(10, {}),
      report(50, {}),
      report(90, {}),
      report(0, { joinBytes: 800, joinFetchedBytes: 99 }),
      report(0, loaded),
    ]).toEqual([
      [31, 900, true],
      [158, 900, true],
      [284, 900, true],
      [300, 800, true],
      [620, 800, true],
    ]);
    expect([report(0, loaded), report(0, loaded)].at(-1)).toEqual([620, 800, false]);
  });

  test("then builds its indexes, and makes progress as long as it reads objects", () => {
    const joined = viewOf({});
    const tasks = new ServerTasks(() => [joined]);
    const indexed = (indexedObjects: number, nowMs: number) => {
      const counters = { indexesBuilding: 3, indexedObjects, objects: 900, historyFetchedBytes: 0 };
      const progress = tasks.progressOf(Object.assign(joined, viewOf(counters)), nowMs);
      return progress && describeTask(progress);
    };
    indexed(0, 0);
    expect([indexed(300, 70_000), indexed(600, 100_000), indexed(600, 170_000)]).toEqual([
      "state-replica-4 is building its indexes: 300 of at most 900 objects",
      "state-replica-4 is building its indexes: 600 of at most 900 objects, about 30 s left",
      "state-replica-4 is building its indexes: 600 of at most 900 objects, no progress for over a minute",
    ]);
  });

  test("then fetches its history, unless it is temporary", () => {
    const lacking = { lacksHistoryThrough: 70, historyBytes: 5 };
    const tasks = new ServerTasks(() => [viewOf({ historyBytes: 900 }), viewOf(lacking), viewOf(lacking)]);
    expect(tasks.progressOf(viewOf({ ...lacking, historyFetchedBytes: 200 }), 0)).toMatchObject({
      task: "history",
      unit: "bytes",
      done: 200,
      total: 900,
    });
    expect(tasks.progressOf(viewOf(lacking), 0)).toBeUndefined();
  });

  test("makes progress when that fetch starts over, because the horizon has moved", () => {
    const [member, joined] = [viewOf({ historyBytes: 900, horizonSlot: 10 }), viewOf({})];
    const tasks = new ServerTasks(() => [member]);
    const fetched = (historyFetchedBytes: number, nowMs: number) =>
      tasks.progressOf(Object.assign(joined, viewOf({ historyFetchedBytes })), nowMs)?.isAdvancing;
    fetched(500, 0);
    Object.assign(member, viewOf({ historyBytes: 900, horizonSlot: 20 }));
    expect([fetched(100, 70_000), fetched(200, 140_000), fetched(200, 210_000)]).toEqual([true, true, false]);
  });
});
