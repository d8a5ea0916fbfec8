import type { FeedEvent } from "@redoubt/shared";
import type { Logger } from "pino";
import { describe, expect, it } from "vitest";
import { Incidents } from "../../incidents/records/incidents.ts";
import type { ServerView } from "../../membership/views.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { ManagerFeed } from "../../storage/feed.ts";
import { reportServerState, reportViolations } from "./health-events.ts";

interface Row {
  readonly id: string;
  readonly key: string;
  readonly kind: string;
  readonly title: string;
  readonly subject: string;
  readonly openedAt: Date;
  closedAt: Date | null;
}

/** Mimics the real table (see manager-store.test.ts): one open incident per key. */
function parts() {
  const rows: Row[] = [];
  const reported: string[] = [];
  const openOf = (key: string) => rows.find((row) => row.key === key && row.closedAt === null);
  const incidents = {
    report: (report: Row & { at: Date }) => {
      const open = openOf(report.key);
      if (open) return Promise.resolve({ incident: open, opened: false });
      rows.push({ ...report, openedAt: report.at, closedAt: null });
      return Promise.resolve({ incident: rows.at(-1), opened: true });
    },
    close: (key: string, _text: string, at: Date) => {
      const open = openOf(key);
      if (open) open.closedAt = at;
      return Promise.resolve(open ?? null);
    },
    list: () => Promise.resolve(rows.filter(({ closedAt }) => closedAt === null)),
  };
  const database = { persistently: (work: (store: unknown) => unknown) => work({ incidents }) };
  const feed = {
    record: (event: FeedEvent) => {
      reported.push(event.kind === "incident.opened" ? `opened: ${event.title}` : event.kind);
      return Promise.resolve();
    },
  } as unknown as ManagerFeed;
  const log = { error: (...words: unknown[]) => reported.push(JSON.stringify(words)) } as unknown as Logger;
  return { feed, reported, incidents: new Incidents(database as unknown as ManagerDatabase, feed, log) };
}

const violation = { at: 1, peer: "execution-server-1", reason: "malformed frame: truncated" };
const OPENED = "opened: execution-server-1 violated the protocol on its link to state-replica-1";

const view = (state: ServerView["state"]): ServerView =>
  ({
    server: "execution-server-1",
    component: "execution-server",
    node: "node-1",
    state,
    cause: "its process ended: signal SIGKILL",
  }) as unknown as ServerView;

describe("a peer that violated the link protocol", () => {
  it("is reported once per process", async () => {
    const { feed, incidents, reported } = parts();
    const opened = () => reported.filter((line) => line === OPENED).length;
    reportViolations(incidents, "state-replica-1", [violation]);
    reportViolations(incidents, "state-replica-1", [violation]);
    await incidents.close("nothing", "waits for what was reported before");
    expect(opened()).toBe(1);
    reportServerState({ feed, incidents }, view("down"), "discarded");
    reportViolations(incidents, "state-replica-1", [violation]);
    await incidents.close("nothing", "waits for what was reported before");
    expect(opened()).toBe(2);
  });

  it("keeps its incident open when another server exits", async () => {
    const { feed, incidents, reported } = parts();
    reportViolations(incidents, "state-replica-1", [violation]);
    reportServerState({ feed, incidents }, { ...view("down"), server: "execution-server-2" }, "discarded");
    await incidents.close("nothing", "waits for what was reported before");
    expect(reported).not.toContain("incident.closed");
  });
});

it.each([
  [false, ["server.state", "opened: execution-server-1 is down"]],
  [true, ["server.state"]],
])("a process that exits (on order: %s) gives %j", async (isOrdered, expected) => {
  const { feed, incidents, reported } = parts();
  const report = { state: "exited", lastExit: { isOrdered } } as ServerView["report"];
  reportServerState({ feed, incidents }, { ...view("down"), report }, "up");
  await incidents.close("nothing", "waits for earlier reports");
  expect(reported).toEqual(expected);
});
