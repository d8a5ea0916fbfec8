import type { TaskProgress } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { blockedBy, type GroupWaitParts, groupWait, queued, type Wait, working } from "../../membership/waits.ts";
import { FindingIncidents } from "../../overview/resources/finding-incidents.ts";
import { LongActions } from "./long-actions.ts";

const BLOCKED: Wait = { state: "blocked", detail: "waiting for state-replica-4", subject: "state-replica-4" };
const COPYING = working("state-replica-4 is copying");

/** The incidents of an action that is watched for half an hour. */
function incidentsOf(waitAt: (second: number) => Wait | undefined, bytesAt = (_second: number) => 0): string[] {
  const log: string[] = [];
  let second = 0;
  const incidents = new FindingIncidents({
    report: async ({ title, node }) => void log.push(`${second} ${title} (${node})`),
    close: async () => void log.push(`${second} closed`),
    openOfKind: async () => [],
  });
  const actions = new LongActions({
    running: () =>
      [waitAt(second) ?? []].flat().map((wait) => ({
        kind: "degree-change",
        title: "Scaling",
        wait,
        progress: [{ isAdvancing: bytesAt(second) > bytesAt(second - 1) } as TaskProgress],
      })),
    nodeOf: () => "node-4",
  });
  for (; second < 1_800; second++) {
    actions.poll(second * 1_000);
    incidents.update(actions.findings, second * 1_000);
  }
  return log;
}

describe("a long action", () => {
  const stuck = "30 Scaling is stuck on state-replica-4 (node-4)";

  test("that stays blocked opens one incident, which closes when it continues or ends", () => {
    expect(incidentsOf((second) => (second < 100 ? BLOCKED : COPYING), Number)).toEqual([stuck, "123 closed"]);
    expect(incidentsOf((second) => (second < 100 ? BLOCKED : undefined))).toEqual([stuck, "109 closed"]);
  });

  test("that waits for a server in a crash loop opens one incident", () => {
    expect(incidentsOf((second) => (second % 15 < 2 ? BLOCKED : working("starting")))).toEqual([stuck]);
  });

  test("that makes no progress opens an incident", () => {
    expect(incidentsOf(() => COPYING)).toEqual(["600 Scaling has made no progress for 10 minutes (undefined)"]);
  });

  test("that is blocked briefly, copies data or waits its turn opens none", () => {
    expect(incidentsOf((second) => (second % 100 < 20 ? BLOCKED : COPYING), Number)).toEqual([]);
    expect(incidentsOf(() => queued("a backup is running"))).toEqual([]);
  });
});

describe("a wait", () => {
  function clusterWith(views: Record<string, object>, placed: object = {}): GroupWaitParts {
    const all = Object.entries(views).map(([server, view]) => ({ server, node: "node-1", state: "down", ...view }));
    return {
      registry: {
        server: (name: string) => all.find(({ server }) => server === name),
        of: (component: string) => all.filter(({ server }) => server.startsWith(component)),
        node: (name: string) => ({ state: name === "lost" ? "down" : "up" }),
      },
      membership: { find: () => placed },
    } as unknown as GroupWaitParts;
  }

  test.each([
    [{}, { ended: "stopped", endedBy: "ada" }, "was stopped by ada (run redoubt server start a)"],
    [{ state: "unknown", node: "lost" }, {}, "is on the unreachable node lost"],
    [{ report: { state: "exited", lastExit: { cause: "exit code 1" } } }, {}, "has crashed (exit code 1; see its log)"],
    [{ report: { state: "running" } }, {}, "does not respond"],
    [{ state: "up", diskFault: "its disk is full" }, {}, "cannot write (its disk is full)"],
    [{ report: { state: "exited", lastExit: { isOrdered: true } } }, {}, undefined],
    [{ state: "starting" }, {}, undefined],
  ])("for %j %j: %s", (view, placed, fault) => {
    expect(blockedBy(clusterWith({ a: view }, placed), ["a"])?.detail).toBe(fault && `waiting for a, which ${fault}`);
  });

  test("of replicas is blocked by masters only without their quorum, and not by a server that leaves", () => {
    const up = { state: "up" };
    const servers = { "state-replica-5": {}, "state-master-1": {}, "state-master-2": up, "state-master-3": up };
    const waitOf = (views: Record<string, object>, leaving: string[]) =>
      groupWait(clusterWith(views), "state-replica", "copying", leaving);
    expect(waitOf(servers, ["state-replica-5"])).toEqual(working("copying"));
    expect(waitOf(servers, []).subject).toBe("state-replica-5");
    expect(waitOf({ ...servers, "state-master-2": {} }, ["state-replica-5"]).subject).toBe("state-master-1");
  });
});
