import type { FeedEvent } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { type Drill, DRILLS } from "../catalogue.ts";
import { FAULTS } from "../faults.ts";
import type { Judgement, SeenRequest } from "../load/lanes.ts";
import { servedFromNow } from "../load/traffic.ts";
import type { Found } from "./evidence.ts";
import { failedFor, reportByzantine, reportCrash, reportFailed, reportFaults } from "./report.ts";

const T = Date.parse("2026-11-02T10:00:00.000Z");
const at = (offset: number): string => new Date(T + offset).toISOString();
const id = (letter: string) => letter.repeat(64);
const drillOf = (name: string): Drill => DRILLS.find((drill) => drill.name === name) as Drill;

const ended = (number: number, offset: number, server: string): FeedEvent => ({
  kind: "server.state",
  number,
  at: at(offset),
  severity: "warning",
  server,
  component: "state-replica",
  node: "node-1",
  from: "up",
  to: "down",
  cause: "signal SIGKILL",
});

const seen = (from: number, to: number, judgement: Judgement = "right", requestId?: string): SeenRequest => ({
  requestId,
  startedAt: T + from,
  answeredAt: T + to,
  judgement,
});

const found = (offset: number, requestId: string | null = null): Found => ({
  at: T + offset,
  by: "an acceptance test failed (reply-matches)",
  evidence: {
    event: 3,
    kind: "server.discarded",
    server: "execution-server-2",
    cause: "…",
    requestId,
    reporters: [],
    changeDigests: [],
  },
});

describe("a compromised server", () => {
  test("is timed from its first act to the event and to the correct reply to the affected request", () => {
    const seenAll = [seen(100, 110), seen(430, 900, "right", id("a")), seen(480, 950)];
    const report = reportByzantine(drillOf("A1"), T + 430, found(470, id("a")), seenAll);
    expect(report).toMatchObject({
      drill: "A1",
      title: "wrong reply, correct state",
      detected: true,
      by: "an acceptance test failed (reply-matches)",
      detectedInMs: 40,
      containedInMs: 470,
      wrongReplyReleased: 0,
      bystandersHarmed: 0,
      requests: 3,
      verdict: "detected",
    });
    expect(report.evidence).toMatchObject({ event: 3, requestId: id("a") });
  });

  test("is contained by any later correct reply if the affected request was not ours, or was answered earlier", () => {
    const report = reportByzantine(drillOf("A1"), T + 400, found(470, id("a")), [
      seen(430, 460, "right", id("a")),
      seen(460, 465),
      seen(480, 700),
      seen(481, 690),
    ]);
    expect(report).toMatchObject({ detectedInMs: 70, containedInMs: 290 });
  });

  test("is not contained while nothing was answered afterwards, and then fails", () => {
    const report = reportByzantine(drillOf("A1"), T, found(470), [seen(100, 110)]);
    expect(report).toMatchObject({ detected: true, containedInMs: null, verdict: "failed" });
  });

  test("that no event names is not detected, and fails", () => {
    const report = reportByzantine(drillOf("A1"), T, undefined, [seen(100, 110)]);
    expect(report).toMatchObject({ detected: false, by: null, detectedInMs: null, verdict: "failed" });
  });

  test("that gets a wrong reply out, or leaves a request unanswered, fails the drill", () => {
    const wrong = reportByzantine(drillOf("A1"), T, found(470), [seen(480, 700), seen(490, 500, "wrong")]);
    expect(wrong).toMatchObject({ wrongReplyReleased: 1, bystandersHarmed: 1, verdict: "failed" });
    const refused = { ...seen(490, 9_000, "harmed"), got: "403 rejected" };
    const harmed = reportByzantine(drillOf("A1"), T, found(470), [seen(480, 700), refused]);
    expect(harmed).toMatchObject({ wrongReplyReleased: 0, bystandersHarmed: 1, verdict: "failed" });
    expect(harmed.reason).toBe("requests got an error or no reply: 1 (the first: 403 rejected)");
  });
});

test("a drill that did not complete fails with a reason", () => {
  expect(reportFailed(drillOf("B8"), "no answer")).toMatchObject({
    detected: false,
    by: "no answer",
    verdict: "failed",
  });
});

describe("killed processes", () => {
  const servers = ["state-replica-1", "state-replica-2"];
  const end = { at: T + 1_000, servers, liveAgainAt: T + 3_000 };
  const events = [ended(1, 1_100, "state-replica-1"), ended(2, 1_250, "state-replica-2")];

  test("are detected with the last of them, and contained when all run again and requests are answered", () => {
    const report = reportCrash(drillOf("F2"), end, events, [seen(900, 990), seen(1_010, 2_000)]);
    expect(report).toMatchObject({ detected: true, by: "signal SIGKILL", detectedInMs: 250, containedInMs: 2_000 });
  });

  test("of which one goes unnoticed are not detected", () => {
    expect(reportCrash(drillOf("F2"), end, events.slice(1), [seen(1_010, 2_000)])).toMatchObject({ detected: false });
  });

  test("that are not replaced are not contained", () => {
    const report = reportCrash(drillOf("F2"), { ...end, liveAgainAt: undefined }, events, [seen(1_010, 2_000)]);
    expect(report.containedInMs).toBeNull();
  });

  test("are not contained by answers to requests from before", () => {
    expect(reportCrash(drillOf("F2"), end, events, [seen(900, 5_000)]).containedInMs).toBeNull();
  });
});

describe("faults", () => {
  const faults = [
    { at: T + 1_000, servers: ["state-replica-1"] },
    { at: T + 9_000, servers: ["state-master-2"] },
  ];

  test("are survived if replies stay correct and resume after the last fault, detected or not", () => {
    const served = [seen(2_000, 2_010), seen(20_100, 20_130)];
    const report = reportFaults(drillOf("F9"), { faults, endedAt: T + 20_000 }, [], served);
    expect(report).toMatchObject({ detected: false, detectedInMs: null, containedInMs: 19_130, verdict: "survived" });
    const events = [
      ended(3, 500, "state-replica-1"),
      ended(4, 3_000, "state-replica-9"),
      ended(5, 9_200, "state-master-2"),
    ];
    const noticed = reportFaults(drillOf("F9"), { faults, endedAt: T + 20_000 }, events, served);
    expect(noticed).toMatchObject({ detected: true, detectedInMs: 200, evidence: { event: 5 }, verdict: "survived" });
  });

  test("are not survived when an answer is wrong, missing, or none comes afterwards", () => {
    const end = { faults, endedAt: T + 20_000 };
    for (const judgement of ["wrong", "harmed"] as const) {
      const bad = [seen(2_000, 2_010, judgement), seen(20_100, 20_130)];
      expect(reportFaults(drillOf("F9"), end, [], bad).verdict).toBe("failed");
    }
    expect(reportFaults(drillOf("F9"), end, [], [seen(2_000, 2_010)]).verdict).toBe("failed");
  });
});

test("every fault drill has a fault defined", () => {
  const named = DRILLS.filter(({ kind }) => kind === "fault").map(({ name }) => name);
  expect(named).toEqual(Object.keys(FAULTS));
  for (const name of named) expect(FAULTS[name]?.length).toBeGreaterThan(0);
});

test("a process replaced between two faults counts as a detection of neither", () => {
  const servers = ["state-replica-1"];
  const faults = [
    { at: T, endedAt: T + 100, servers },
    { at: T + 500, endedAt: T + 600, servers },
  ];
  const noticed = (offset: number) =>
    reportFaults(drillOf("F11"), { faults, endedAt: T + 600 }, [ended(1, offset, "state-replica-1")], [seen(700, 710)])
      .detectedInMs;
  expect([50, 300, 570].map(noticed)).toEqual([50, null, 70]);
});

test("no drill ends with a fault that is to overlap the next", () => {
  expect(Object.keys(FAULTS).filter((name) => FAULTS[name]?.at(-1)?.overlaps)).toEqual([]);
});

describe("a failed drill states its reason", () => {
  const reasonOf = (detected: Found | undefined, requests: SeenRequest[]) =>
    reportByzantine(drillOf("B4"), T, detected, requests).reason;

  test("for every way to fail, and a passed drill has none", () => {
    expect(reasonOf(found(100), [seen(110, 120)])).toBeUndefined();
    expect(reasonOf(undefined, [seen(110, 120)])).toBe("it was not detected in time");
    expect(reasonOf(found(100), [seen(90, 120)])).toBe(
      "it was not seen contained: no later request got a correct reply",
    );
    expect(reasonOf(found(100), [seen(110, 120), seen(0, 9, "wrong")])).toBe("wrong replies were released: 1");
    expect(failedFor(reportFailed(drillOf("B4"), "one"), "two")).toMatchObject({
      verdict: "failed",
      reason: "one; two",
    });
  });

  test("and replies to requests that were already in flight do not end the wait for containment", async () => {
    const before = { ...seen(0, 0), startedAt: Date.now() - 1, answeredAt: Date.now() + 1 };
    const requests = Array.from({ length: 12 }, () => before);
    expect(await servedFromNow(requests, 0)).toBe(false);
    expect(await servedFromNow([...requests, { ...before, startedAt: Date.now() + 60_000 }], 0)).toBe(true);
  });
});
