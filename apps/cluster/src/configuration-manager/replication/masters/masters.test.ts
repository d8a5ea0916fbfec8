import type { ServerName } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { toComparison, toMastersStatus } from "./masters.ts";

describe("master statuses", () => {
  const view = (server: string, state: "up" | "down", role: string, counters: Record<string, number>) => ({
    server: server as ServerName,
    node: "node-1",
    state,
    since: 0,
    health: { role, counters },
  });
  const leader = view("state-master-1", "up", "primary", { decidedThrough: 90, appliedSlot: 90, databaseUp: 1 });
  const behind = view("state-master-2", "up", "backup", { decidedThrough: 88, appliedSlot: 40, databaseUp: 0 });
  const dead = view("state-master-3", "down", "backup", { decidedThrough: 95, appliedSlot: 95, databaseUp: 1 });

  test("show the leader, and how far each database lags behind the decided slot", () => {
    const status = toMastersStatus([leader, behind, dead], []);
    expect(status).toMatchObject({ leader: "state-master-1", quorum: 2, live: 2, faultsToleratedNow: 0 });
    expect(status.decidedThrough).toBe(90);
    expect(status.masters[1]).toMatchObject({ role: "follower", lag: 48, databaseUp: false });
  });

  test("count those that hold all of the history, and a comparison names the others", () => {
    const filling = view("state-master-4", "up", "backup", { databaseUp: 1, rebuilding: 1 });
    expect(toMastersStatus([leader, behind, dead, filling], []).holdingHistory).toBe(1);
    expect(toComparison([], true, [filling.server])).toMatchObject({
      equal: false,
      filling: [filling.server],
      differences: ["state-master-4 is still filling its database, and was not compared"],
    });
  });

  test("omit the stale counters of a master that is not up", () => {
    const [, , gone] = toMastersStatus([leader, behind, dead], []).masters;
    expect(gone).toMatchObject({ state: "down", role: "unknown", appliedSlot: null, lag: null, databaseUp: null });
    expect(toMastersStatus([dead], []).leader).toBeNull();
  });

  test("show the retention window and its start", () => {
    const reducedAt = Date.UTC(2026, 2, 1);
    const reducing = view("state-master-2", "up", "backup", { retentionMs: 9, reducedThrough: 63, reducedAt });
    const [older, whole, tidy] = toMastersStatus(
      [leader, view("state-master-3", "up", "backup", { retentionMs: 9, reducedThrough: 0, reducedAt: 0 }), reducing],
      [],
    ).masters;
    expect(older?.retention).toBeNull();
    expect(whole?.retention).toEqual({ windowMs: 9, reducedThrough: 0, keptFrom: null });
    expect(tidy?.retention).toEqual({ windowMs: 9, reducedThrough: 63, keptFrom: "2026-03-01T00:00:00.000Z" });
  });

  test("are equal only when they compare from the same slot on", () => {
    const answer = (server: string, comparedAfter: number) => ({
      server,
      answer: {
        appliedSlot: 90,
        comparedAfter,
        decidedThrough: 90,
        digest: "d",
        tables: { DecidedSlot: "d" },
        rows: {},
      },
    });
    const equal = toComparison([answer("state-master-1", 63), answer("state-master-2", 63)], true);
    expect(equal).toMatchObject({ equal: true, comparedAfter: 63, differences: [] });
    const apart = toComparison([answer("state-master-1", 63), answer("state-master-2", 127)], false);
    expect(apart).toMatchObject({ equal: false, comparedAfter: 127 });
    expect(apart.differences.join()).toMatch(/after slot 127/);
  });

  test("do not count a learner as a voter, and show its transfer progress", () => {
    const learner = view("state-master-3", "up", "learner", { snapshotDoneBytes: 5, snapshotTotalBytes: 20 });
    const status = toMastersStatus([leader, behind, learner], []);
    expect(status).toMatchObject({ quorum: 2, live: 2, faultsToleratedNow: 0 });
    expect(status.masters[2]).toMatchObject({ role: "learner", snapshot: { doneBytes: 5, totalBytes: 20 } });
  });

  test("include the replicas' scrub status, which is unknown if not reported", () => {
    const silent = view("state-replica-1", "up", "member", {});
    const busy = view("state-replica-2", "up", "member", {
      scrubPasses: 7,
      scrubLastPassMs: 90,
      scrubFound: 2,
      scrubRepaired: 1,
    });
    const { scrub } = toMastersStatus([leader], [silent, busy]);
    expect(scrub).toMatchObject([
      { passes: null, lastPassMs: null, found: null, repaired: null },
      { passes: 7, lastPassMs: 90, found: 2, repaired: 1 },
    ]);
  });
});
