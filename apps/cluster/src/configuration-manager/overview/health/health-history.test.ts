import type { ManagerStore } from "@redoubt/database";
import type { MinuteOfHealth } from "@redoubt/protocol";
import type { HealthReportMessage } from "@redoubt/shared";
import { expect, test } from "vitest";
import { HealthHistory } from "./health-history.ts";

const MINUTE_MS = 60_000;
const GIB = 2 ** 30;

function recorded(fails = false) {
  const minutes: [at: number, minutes: readonly MinuteOfHealth[]][] = [];
  const condensed: number[] = [];
  const warnings: unknown[] = [];
  const healthFigures = {
    addMinute: async (at: Date, rows: readonly MinuteOfHealth[]) => {
      if (fails) throw new Error("the database is away");
      minutes.push([at.getTime() / MINUTE_MS, rows]);
    },
    condense: async (now: Date) => void condensed.push(now.getTime() / MINUTE_MS),
  };
  const store = { healthFigures } as unknown as ManagerStore;
  const history = new HealthHistory({
    self: "configuration-manager-1",
    database: { store, answering: (work) => work(store) },
    registry: { servers: [{ server: "state-replica-1" }], nodes: [{ name: "node-1" }] } as never,
    log: { warn: (...words: unknown[]) => void warnings.push(words) } as never,
  });
  return { history, minutes, condensed, warnings };
}

const report = (seconds: number): HealthReportMessage => ({
  kind: "healthReport",
  node: "node-1",
  pid: 7,
  startedAt: 0,
  sequence: seconds,
  version: "",
  at: 0,
  membershipVersion: 1,
  servers: [],
  processes: [],
  host: { load: 1, memoryFreeBytes: GIB, memoryTotalBytes: 4 * GIB },
  figures: {
    busyMs: seconds * 500,
    idleMs: seconds * 1_500,
    diskUsedBytes: 9 * GIB,
    diskFreeBytes: GIB,
    lagMs: 2,
    servers: [{ server: "state-replica-1", atMs: seconds * 1_000, usedMs: seconds * 100, memoryBytes: GIB }],
  },
});

test("writes one row per subject and minute from the reports, and coarser rows every ten minutes", async () => {
  const { history, minutes, condensed } = recorded();
  history.beat(9 * MINUTE_MS + 5_000, 0);
  for (const seconds of [0, 20, 40]) history.takeReport("node-1", report(seconds));
  history.takeHealth({ server: "state-replica-1", counters: { lagMs: 12, storedBytes: 5, syncs: 0, syncMs: 0 } });
  history.takeHealth({ server: "state-replica-1", counters: { lagMs: 3, storedBytes: 6, syncs: 10, syncMs: 25 } });
  history.beat(9 * MINUTE_MS + 59_000, 0);
  expect(minutes).toEqual([]);
  history.beat(10 * MINUTE_MS + 100, 0);
  await expect.poll(() => condensed).toEqual([10 + 100 / MINUTE_MS]);
  const calm = { requestMs: null, restarts: 0, renewals: 0 };
  const node = { ...calm, cpu: 0.25, memoryBytes: 3 * GIB, diskBytes: 9 * GIB, writeMs: null, lagMs: 2 };
  const replica = { ...calm, cpu: 0.1, memoryBytes: GIB, diskBytes: 6, writeMs: 2.5, lagMs: 12 };
  expect(minutes).toEqual([
    [
      9,
      [
        { subject: "node-1", component: "node-agent", ...node },
        { subject: "state-replica-1", component: "state-replica", ...replica },
      ],
    ],
  ]);
  history.beat(11 * MINUTE_MS, 0);
  await expect.poll(() => minutes.length).toBe(2);
  expect(condensed).toHaveLength(1);
});

test("only the minute in which the database is down is missing", async () => {
  const { history, warnings } = recorded(true);
  history.beat(0, 0);
  history.beat(MINUTE_MS, 0);
  await expect.poll(() => warnings).toEqual([[{ error: "the database is away" }, expect.any(String)]]);
});
