import type { HealthFigureRow } from "@redoubt/database";
import type { RetentionMessage, TaskProgress } from "@redoubt/shared";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { throughSnapshot } from "../../application/state-explorer/horizon.ts";
import { growthOf, readDiskSamples } from "./growth.ts";
import { type HoldOfHistory, HorizonMover } from "./horizon-mover.ts";
import { changedPolicy, policyChangeSchema, RETENTION_OFF } from "./policy.ts";
import type { RetentionPolicy } from "./types.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const WEEK: RetentionPolicy = { ...RETENTION_OFF, maxAgeMs: 7 * DAY_MS };

describe("a change of the policy", () => {
  const archived = { ...WEEK, archiveFolder: "/mnt/archive" };

  test("keeps what it leaves out, also from the console", () => {
    const policy = changedPolicy(archived, { maxAgeMs: null, maxBytes: 2 ** 30 }, { via: "console" }, DAY_MS);
    expect(policy).toEqual({ maxAgeMs: null, maxBytes: 2 ** 30, archiveFolder: "/mnt/archive" });
  });

  test.each(["console", "token"] as const)("cannot choose a folder through a %s", (via) => {
    expect(() => changedPolicy(archived, { archiveFolder: "/etc" }, { via }, DAY_MS)).toThrow("manager's machine");
  });

  test("cannot reach into the idempotency window", () => {
    expect(() => changedPolicy(WEEK, { maxAgeMs: HOUR_MS }, { via: "local" }, DAY_MS)).toThrow("window, which is 1 d");
  });

  test.each([{ maxBytes: 1_000 }, { maxAgeMs: 0 }, { archiveFolder: "archive" }, { maxAge: DAY_MS }])(
    "is refused as %j",
    (change) => expect(policyChangeSchema.safeParse(change).success).toBe(false),
  );
});

describe("the horizon", () => {
  const now = Date.now();
  const marks = [20, 10, 2].map((days, index) => ({
    slot: 100 * (index + 1),
    at: now - days * DAY_MS,
    admittedThrough: now - days * DAY_MS,
  }));
  const incident = (days: number): HoldOfHistory[] => [
    { historyFrom: now - days * DAY_MS, reason: "incident", text: "Attack.", path: "/x" },
  ];

  function moverWith(holds: () => Promise<HoldOfHistory[]>, jobSlots: number[] = [], tasks: TaskProgress[] = []) {
    const sent: RetentionMessage[] = [];
    const mover = new HorizonMover({
      windowMs: DAY_MS,
      sendToMasters: (message) => sent.push(message),
      sizes: () => [],
      tasks: () => tasks,
      holds,
      jobs: () => jobSlots.map((slot) => ({ job: "A history check", slot })),
    });
    mover.take({ horizon: null, marks, newestAdmission: now });
    const step = async (policy = () => WEEK): Promise<RetentionMessage | undefined> => {
      await mover.step(policy);
      return sent.at(-1);
    };
    return { mover, step };
  }

  test("moves to the newest mark that exceeds the limit", async () => {
    const { step } = moverWith(async () => []);
    expect(await step(() => ({ ...WEEK, archiveFolder: "/a" }))).toMatchObject({ horizon: 200, archives: true });
  });

  test("stays before the history that a hold needs", async () => {
    expect((await moverWith(async () => incident(10.5)).step())?.horizon).toBe(100);
    const { mover, step } = moverWith(async () => incident(20.5));
    expect(await step()).not.toHaveProperty("horizon");
    expect(mover.hold).toEqual({ reason: "incident", text: "Attack.", path: "/x" });
  });

  test("stays before the slot from which a job reads", async () => {
    const stepWith = (slot: number) => moverWith(async () => [], [slot]).step();
    expect([await stepWith(100), await stepWith(101), await stepWith(301)].map((sent) => sent?.horizon)).toEqual([
      undefined,
      100,
      200,
    ]);
  });

  const taskOf = (task: TaskProgress["task"], isAdvancing = true): TaskProgress => ({
    server: "state-replica-4",
    task,
    unit: "bytes",
    done: 1,
    total: 9,
    leftMs: null,
    isAdvancing,
  });

  test("stays until a replica has copied and checked the data, which a move would restart", async () => {
    const tasks = [taskOf("copy")];
    const { mover, step } = moverWith(async () => [], [], tasks);
    expect(await step()).not.toHaveProperty("horizon");
    expect(mover.hold?.text).toBe("The state transfer to state-replica-4 is reading it.");
    tasks[0] = taskOf("check");
    expect(await step()).not.toHaveProperty("horizon");
    tasks[0] = taskOf("snapshot");
    expect((await step())?.horizon).toBe(200);
  });

  test.each([
    ["has stalled", false, 15 * MINUTE_MS],
    ["claims progress forever", true, DAY_MS],
  ])("moves past a copy that %s, and then waits for its next attempt", async (_, isAdvancing, limitMs) => {
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { mover, step } = moverWith(async () => [], [], [taskOf("copy", isAdvancing)]);
    await step();
    vi.advanceTimersByTime(limitMs);
    expect(await step()).not.toHaveProperty("horizon");
    vi.advanceTimersByTime(1);
    expect((await step())?.horizon).toBe(200);
    mover.take({ horizon: marks[0] as never, marks: marks.slice(1), newestAdmission: now });
    expect(await step()).not.toHaveProperty("horizon");
  });

  test("stays while the holds cannot be read", async () => {
    const { mover, step } = moverWith(() => Promise.reject(new Error("the database is down")));
    expect(await step()).not.toHaveProperty("horizon");
    expect(mover.problem).toContain("holds cannot be read");
  });

  test("stays if retention is turned off while the holds are read", async () => {
    let policy = WEEK;
    const { step } = moverWith(async () => {
      policy = RETENTION_OFF;
      return [];
    });
    expect(await step(() => policy)).toEqual({ kind: "retention", windowMs: DAY_MS });
  });

  test("is not moved on an old status", async () => {
    const { mover, step } = moverWith(async () => []);
    for (let round = 0; round < 10; round++) await step();
    expect(await step()).not.toHaveProperty("horizon");
    expect(mover.problem).toContain("do not answer");
  });

  test("ends an object's history at the version in the snapshot", () => {
    const versions = [300, 200, 150, 100].map((slot) => ({ slot }));
    const expected = { versions: versions.slice(0, 2), endsAtSnapshot: true };
    expect(throughSnapshot(versions, { slot: 200, at: 0 })).toEqual(expected);
    expect(throughSnapshot(versions, { slot: 99, at: 0 })).toEqual({ versions, endsAtSnapshot: false });
  });
});

describe("the growth of a disk", () => {
  const machine = { nodes: ["node-1", "node-2"], usedBytes: 0, freeBytes: 48_000 };

  /** `bytesAt` gives the use after so many hours. */
  async function growthAfter(ageMs: number, bytesAt: (hours: number) => number) {
    const since = async (from: Date, seconds: number): Promise<HealthFigureRow[]> =>
      Array.from({ length: Math.floor(ageMs / seconds / 1_000) }, (_, step) => step * seconds * 1_000)
        .filter((at) => at >= from.getTime())
        .map((at) => ({ subject: "node-2", at: new Date(at), diskBytes: bytesAt(at / HOUR_MS) }) as HealthFigureRow);
    return growthOf(machine, await readDiskSamples({ since }, ageMs));
  }

  test("is unknown at first, then measured over minutes, and later over a day", async () => {
    const steady = (hours: number): number => 100 * hours;
    expect(await growthAfter(2 * MINUTE_MS, steady)).toMatchObject({ bytesPerDay: null, daysUntilFull: null });
    const expected = { bytesPerDay: 2_400, daysUntilFull: 20 };
    expect(await growthAfter(30 * MINUTE_MS, steady)).toMatchObject({ ...expected, measuredMs: 29 * MINUTE_MS });
    expect(await growthAfter(3 * DAY_MS, steady)).toMatchObject({ ...expected, measuredMs: DAY_MS - 10 * MINUTE_MS });
  });

  test("gives no date for a disk that is emptying", async () => {
    expect(await growthAfter(DAY_MS, (hours) => 9_000 - hours)).toMatchObject({
      bytesPerDay: -24,
      daysUntilFull: null,
    });
  });
});
