import type { FeedFact } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import {
  block,
  closed,
  decide,
  discard,
  MINUTE,
  node,
  opened,
  quarantine,
  START_MS,
  server,
  Reported,
} from "./feed.test-support.ts";
import type { Silence } from "./findings.ts";
import type { IncidentGroup } from "./group.ts";
import { IncidentGrouping } from "./grouping.ts";

describe("an attack", () => {
  const attack = () =>
    new Reported().at(0, discard("e-1")).at(1, discard("e-2")).at(2, discard("e-3")).at(3, quarantine(), block());

  test("is notified once with its discards, quarantine and block, and once more when it is decided", () => {
    const told = attack()
      .at(300, decide("confirmed"))
      .pass(10 * MINUTE);
    expect(told.notices).toMatchObject([
      {
        stage: "opened",
        atSecond: 3.5,
        subject: "[warning] Quarantined: import-statement from mallory",
        text: expect.stringContaining(
          'failed the check "conserves".\ne-1, e-2 and e-3 were replaced. mallory and 198.51.100.7 were blocked. Review the request',
        ),
      },
      {
        stage: "over",
        atSecond: 300,
        text: expect.stringContaining("Resolved after 5 m: rejected and blocked by ada."),
      },
    ]);
  });

  test("with several requests from one client is one incident, resolved when all are decided", () => {
    const told = attack().at(4, discard("e-4", "b")).at(6, quarantine("b")).at(60, decide("confirmed"));
    expect(told.stages).toEqual(["opened"]);
    expect(told.at(70, decide("confirmed", "b")).pass(71).stages).toEqual(["opened", "over"]);
  });

  test("with one payload from four clients is one incident, resolved when all four are decided", () => {
    const digits = ["a", "b", "c", "d"];
    const told = new Reported();
    for (const [index, digit] of digits.entries())
      told.at(index * 20 * MINUTE, { ...quarantine(digit, `client-${digit}`), payloadKey: "f".repeat(64) } as FeedFact);
    expect(told.pass(90 * MINUTE).stages).toEqual(["opened", "worse", "worse", "worse"]);
    told.at(91 * MINUTE, ...digits.map((digit) => decide("confirmed", digit)));
    expect(told.pass(92 * MINUTE).stages.slice(4)).toEqual(["over"]);
  });

  test("by another client, or much later, is a separate incident", () => {
    expect(attack().at(5, quarantine("b", "oscar")).pass(6).stages).toEqual(["opened", "opened"]);
    expect(
      attack()
        .at(11 * MINUTE, quarantine("b"))
        .pass(12 * MINUTE).stages,
    ).toEqual(["opened", "opened"]);
  });

  test("raises no separate alert for the processes it kills, in any order of events", () => {
    const told = new Reported().at(0, server("e-1", "up", "down"), discard("e-1")).at(1, discard("e-2"));
    told
      .at(2, server("e-2", "up", "down"), server("e-2", "down", "up"), server("e-1", "down", "up"))
      .at(3, quarantine());
    expect(told.pass(5 * MINUTE).stages).toEqual(["opened"]);
    // The next process of that name is not part of the attack.
    expect(told.at(6 * MINUTE, server("e-1", "up", "down")).pass(7 * MINUTE).stages).toEqual(["opened", "opened"]);
  });

  test("that turns out to be a server fault is reported as one", () => {
    const convicted: FeedFact = { ...discard("e-1"), verdict: "convicted", severity: "critical" } as FeedFact;
    const told = new Reported()
      .at(0, discard("e-1"))
      .at(2, convicted)
      .pass(5 * MINUTE);
    expect(told.stages).toEqual(["opened", "over"]);
    expect(told.notices[0]?.subject).toBe("[critical] e-1 returned a wrong result");
  });
});

describe("a server", () => {
  test("that is killed three times in a minute is notified once, and again when it stays up", () => {
    const told = new Reported();
    for (const second of [0, 20, 40]) {
      told.at(second, server("e-1", "up", "down")).at(second + 1, server("e-1", "down", "starting"));
      told.at(second + 3, server("e-1", "starting", "up"));
    }
    expect(told.pass(5 * MINUTE).notices).toMatchObject([
      { stage: "opened", atSecond: 0.5, text: expect.stringContaining("Its node agent restarts it.") },
      { stage: "over", atSecond: 103, subject: "[resolved] e-1 on node-2 is down (lasted 43 s)" },
    ]);
  });

  test("that fails with its node is part of the node's incident", () => {
    const told = new Reported().at(0, server("e-1", "up", "down"), node("down"), server("e-2", "up", "down"));
    told.at(60, node("up"), server("e-1", "down", "up"), server("e-2", "down", "up"));
    expect(told.pass(5 * MINUTE).notices).toMatchObject([
      { stage: "opened", subject: expect.stringContaining("node-2 is down") },
      { stage: "over" },
    ]);
  });
});

describe("any other incident", () => {
  test("is notified again only when it escalates", () => {
    const finding = (id: string, severity?: "critical") => opened(id, "intrusion-suspected", severity, "node-1");
    const told = new Reported().at(0, finding("r-1")).at(5, finding("r-2"));
    expect(told.stages).toEqual(["opened"]);
    told.at(10, finding("r-3", "critical")).pass(11);
    expect(told.stages).toEqual(["opened", "worse"]);
    told.at(20, closed("r-1"), closed("r-2")).pass(10 * MINUTE);
    expect(told.stages, "one finding is still open").toEqual(["opened", "worse"]);
    expect(told.at(700, closed("r-3")).pass(800).stages).toEqual(["opened", "worse", "over"]);
  });

  test("covers databases that fail together, and is named after the most severe", () => {
    const kind = "database-down";
    const reported = new Reported().at(0, opened("manager", kind, "critical")).at(9, opened("auth", kind));
    reported.at(90, closed("manager", kind)).at(99, closed("auth", kind)).pass(3600);
    expect(reported.notices.map(({ subject }) => subject)).toEqual([
      "[critical] database-down manager",
      expect.stringContaining("[resolved] database-down manager"),
    ]);
  });

  test("is not opened for a server that was stopped on purpose", () => {
    const stopped = { ...server("e-1", "up", "down"), cause: "stopped by ada" } as FeedFact;
    expect(new Reported().at(0, stopped).pass(60).stages).toEqual([]);
  });

  test("is notified when its silence ends, unless it is resolved by then", () => {
    const until = START_MS + 10 * MINUTE * 1000;
    const silence: Silence = ({ subjects }) => (subjects.includes("r-1") ? until : null);
    expect(new Reported(silence).at(0, opened("r-1", "disk-full")).at(60, closed("r-1")).pass(3600).stages).toEqual([]);
    const told = new Reported(silence).at(0, opened("r-1", "disk-full"), opened("r-2", "nodes-needed"));
    expect(told.pass(9 * MINUTE).stages).toEqual(["opened"]);
    expect(told.pass(11 * MINUTE).stages).toEqual(["opened", "opened"]);
  });

  test("is not notified if it was resolved just before its silence ends", () => {
    let until: number | null = START_MS + 3_600_000;
    const told = new Reported(() => until).at(0, server("e-1", "up", "down")).at(5, server("e-1", "down", "up"));
    until = null;
    told.grouping.endSilences(START_MS + 6_000);
    expect(told.pass(7).stages).toEqual([]);
    expect(told.at(8, server("e-1", "up", "down")).pass(9).stages, "it falls again").toEqual(["opened"]);
  });
});

test("a manager restarted from saved state repeats no notification and loses none", () => {
  const whole = new Reported().at(0, discard("e-1")).at(3, quarantine(), block()).at(300, decide("released")).pass(400);
  const first = new Reported().at(0, discard("e-1")).at(3, quarantine(), block());
  for (const saved of first.saved.values()) {
    const group = JSON.parse(saved) as IncidentGroup;
    if (group.closedAtMs === null) first.grouping = new IncidentGrouping([group]);
  }
  expect(first.at(300, decide("released")).pass(400).notices).toEqual(whole.notices);
});

test("a client's text cannot break out of its line", () => {
  const told = new Reported().at(0, quarantine("a", "x\r\nBcc: everybody@example.org\u202e")).pass(1);
  expect(told.notices[0]?.subject).toContain("from x Bcc: everybody@example.org");
});
