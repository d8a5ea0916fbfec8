import type { FeedFact } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import {
  closed,
  decide,
  discard,
  MINUTE,
  opened,
  quarantine,
  START_MS,
  server,
  Reported,
} from "./feed.test-support.ts";
import { judgeServer, SIMULATED_CRASH } from "../../health-monitor/index.ts";
import { resolvedAtOf } from "./group.ts";
import { SERVER_REMOVED } from "./signals.ts";

const HOUR = 60 * MINUTE;
const silencing = (...names: string[]): Reported =>
  new Reported(({ subjects }) => (subjects.some((name) => names.includes(name)) ? START_MS + HOUR * 1000 : null));
const subjectsOf = ({ notices }: Reported): string[] => notices.map(({ subject }) => subject);
const convict = (name: string): FeedFact =>
  ({ ...discard(name), verdict: "convicted", severity: "critical" }) as FeedFact;
/** What the Incidents page shows of the only incident: how long it lasted, or that it is open. */
function shown({ saved }: Reported): number | "open" {
  const group = JSON.parse([...saved.values()][0] ?? "");
  const resolvedAtMs = resolvedAtOf(group);
  return resolvedAtMs === null ? "open" : (resolvedAtMs - group.openedAtMs) / 1000;
}

describe("silences and notifications apply per subject", () => {
  const kinds = ["intrusion-suspected", "disk-full", "alerts-undelivered"];

  test.each(kinds)("a silence for node-4 does not mute %s on node-5", (kind) => {
    const told = silencing("node-4")
      .at(0, opened("node-4", kind))
      .at(5, opened("node-5", kind, "critical"));
    expect(subjectsOf(told.pass(6))).toEqual([`[critical] ${kind} node-5`]);
    expect(subjectsOf(told.pass(HOUR)).slice(1)).toEqual([`[warning] ${kind} node-4`]);
  });

  test.each(kinds)("%s on a second subject is reported and resolved by itself", (kind) => {
    const told = new Reported().at(0, opened("node-4", kind)).at(5, opened("node-5", kind)).at(9, closed("node-5"));
    expect(subjectsOf(told.pass(HOUR))).toEqual([
      `[warning] ${kind} node-4`,
      `[warning] ${kind} node-5`,
      `[resolved] ${kind} node-5 (lasted 4.0 s)`,
    ]);
  });

  test.each(["e-1", "node-1"])("a silence for %s does not mute an attack that hit it", (name) => {
    const told = silencing(name).at(0, discard("e-1")).at(3, quarantine());
    expect(subjectsOf(told.pass(4))).toEqual(["[warning] Quarantined: import-statement from mallory"]);
  });

  test("a silence for the client mutes its attack, with the servers that were replaced for it", () => {
    expect(silencing("mallory").at(0, discard("e-1")).at(3, quarantine()).pass(MINUTE).stages).toEqual([]);
  });

  test("a silence for one faulty server does not mute another that failed on the same request", () => {
    const told = silencing("e-1").at(0, convict("e-1")).at(5, convict("e-2"));
    expect(subjectsOf(told.pass(6))).toEqual(["[critical] e-2 returned a wrong result"]);
  });

  test("a silenced critical finding does not raise the severity of the message about another", () => {
    const told = silencing("e-1").at(0, convict("e-1"), quarantine()).pass(MINUTE);
    expect(subjectsOf(told)).toEqual(["[warning] Quarantined: import-statement from mallory"]);
    expect(subjectsOf(told.pass(HOUR)).slice(1)).toEqual(["[critical] e-1 returned a wrong result"]);
  });
});

describe("attackers with the same input", () => {
  const attack = (client: string, id = client): FeedFact =>
    ({ ...quarantine(id, client), payloadKey: "same" }) as FeedFact;

  test("are one incident, with a message for each of them but not for each request", () => {
    const told = new Reported().at(0, attack("mallory")).at(60, attack("eve")).at(90, attack("eve", "again"));
    expect(told.pass(HOUR).stages).toEqual(["opened", "worse"]);
    expect(subjectsOf(told)[1]).toBe("[warning] Quarantined: import-statement from eve (one of 2 requests)");
    expect(told.notices[1]?.text).toContain("Another sender has joined this incident.");
  });

  test("cause at most 20 messages", () => {
    const told = new Reported();
    for (let number = 0; number < 60; number++) told.at(number * 5, attack(`bot-${number}`));
    expect(told.pass(HOUR).notices).toHaveLength(20);
  });
});

describe("one state, one duration", () => {
  test("a crash is resolved when the server is up, and page and message give the same duration", () => {
    const told = new Reported().at(0, server("e-1", "up", "down"));
    expect(shown(told)).toBe("open");
    expect(shown(told.at(4, server("e-1", "starting", "up")))).toBe(4);
    expect(shown(told.pass(HOUR))).toBe(4);
    expect(subjectsOf(told)[1]).toBe("[resolved] e-1 on node-2 is down (lasted 4.0 s)");
  });

  test("a second crash before the last message reopens the incident", () => {
    const told = new Reported().at(0, server("e-1", "up", "down")).at(4, server("e-1", "starting", "up"));
    expect(shown(told.at(30, server("e-1", "up", "down")))).toBe("open");
    expect(shown(told.at(33, server("e-1", "starting", "up")))).toBe(33);
  });

  test.each(["convicted", "exonerated"])("a suspicion is resolved by the verdict %s, as in the feed", (verdict) => {
    const told = new Reported().at(0, discard("e-1")).at(2, { ...discard("e-1"), verdict } as FeedFact);
    expect(shown(told)).toBe(2);
  });

  test("a server that is removed while it is down is resolved", () => {
    const removal = { ...closed("7", "server-down"), subject: "e-1", resolution: SERVER_REMOVED } as FeedFact;
    expect(shown(new Reported().at(0, server("e-1", "up", "down")).at(9, removal))).toBe(9);
  });

  test("an incident that expires is not called resolved", () => {
    const told = new Reported().at(0, opened("r-1", "disk-full")).pass(8 * 24 * HOUR);
    expect(subjectsOf(told)).toEqual(["[warning] disk-full r-1", "[expired] disk-full r-1"]);
  });
});

test("a process that is replaced on purpose opens no incident", () => {
  const replaced = { ...server("e-1", "up", "down"), severity: "info" } as FeedFact;
  expect(new Reported().at(0, replaced).pass(HOUR).saved.size).toBe(0);
});

test.each([
  ["ada", []],
  [SIMULATED_CRASH, ["opened"]],
])("a server that %s stops causes the messages %j", (stoppedBy, stages) => {
  const report = { state: "stopped" } as const;
  const { cause } = judgeServer({ report, stoppedBy, discarded: false, health: undefined, runningMs: 0 });
  expect(new Reported().at(0, { ...server("r-1", "up", "down"), cause } as FeedFact).pass(20).stages).toEqual(stages);
});

describe("critical incidents", () => {
  test("an outage is reported and resolved without further delay", () => {
    const told = new Reported().at(0, opened("1", "outage", "critical")).at(20, closed("1", "outage"));
    expect(told.pass(HOUR).notices.map(({ atSecond }) => atSecond)).toEqual([0, 20]);
  });

  test("a crash loop escalates the incident of its server", () => {
    const told = new Reported().at(0, server("e-1", "up", "down")).at(30, opened("7", "crash-loop", "critical", "e-1"));
    told
      .at(40, server("e-1", "starting", "up"))
      .at(100, closed("7", "crash-loop"))
      .pass(HOUR);
    expect(told.stages).toEqual(["opened", "worse", "over"]);
    expect(subjectsOf(told)[1]).toBe("[critical] crash-loop 7");
  });
});

test("a subject is under 80 characters, and no message quotes a check as if it held", () => {
  const long = "🙂".repeat(90);
  const told = new Reported().at(
    0,
    quarantine("a", long),
    opened(long, "other", "critical"),
    server(long, "up", "down"),
  );
  told.at(3 * HOUR + 70, decide("confirmed"), closed(long), server(long, "starting", "up")).pass(4 * HOUR);
  expect(told.notices).toHaveLength(6);
  for (const { subject, text } of told.notices) {
    expect(subject.length, subject).toBeLessThan(80);
    expect(subject).not.toMatch(/\p{Cs}/u);
    expect(text).not.toContain("the total stays the same");
  }
});
