import type { ServerReport } from "@redoubt/shared";
import { beforeEach, expect, test } from "vitest";
import type { ManagerDatabase } from "../storage/database.ts";
import { Failures } from "./failures.ts";
import type { ServerView } from "./registry.ts";

let counted: string[];
let isExpected: boolean;
let failures: Failures;

beforeEach(() => {
  counted = [];
  isExpected = false;
  const count = async ({ subject, cause }: { subject: string; cause: string }) => counted.push(`${subject} ${cause}`);
  const database = { persistently: (work: (store: unknown) => unknown) => work({ failures: { count } }) };
  failures = new Failures({
    database: database as unknown as ManagerDatabase,
    isExpected: () => isExpected,
    onCounted: () => undefined,
  });
});

const view = (incarnation: string, report: Partial<ServerReport> = {}, change: Partial<ServerView> = {}): ServerView =>
  ({
    server: "state-replica-1",
    component: "state-replica",
    node: "node-1",
    state: "up",
    report: { incarnation, state: "running", ...report },
    ...change,
  }) as ServerView;
const end = (incarnation: string, cause: string, exit: Partial<NonNullable<ServerReport["lastExit"]>> = {}) =>
  failures.ended(view("next", { lastExit: { incarnation, at: Date.now(), cause, ...exit } }), {
    incarnation,
    cause,
    serial: "",
  });

test("a process that ends without an order is a failure; one that was ordered or asked to is none", () => {
  end("a", "signal SIGKILL");
  end("b", "signal SIGKILL", { isOrdered: true });
  end("c", "exit code 0");
  end("d", "signal SIGTERM");
  end("e", "exit code 70");
  expect(counted).toEqual(["state-replica-1 signal SIGKILL", "state-replica-1 exit code 70"]);
});

test("one that hangs and is ended for it has failed once", () => {
  failures.judged(view("a", {}, { state: "down" }));
  end("a", "signal SIGKILL");
  expect(counted).toEqual(["state-replica-1 silent"]);
});

test("who was discarded is counted as that, and only the process that was meant", () => {
  failures.discarded(view("a"), "a");
  failures.discarded(view("b"), "a");
  expect(counted).toEqual(["state-replica-1 discarded"]);
});

test("a new manager does not count what the one before it has counted", () => {
  end("a", "signal SIGKILL", { at: Date.now() - 10 * 60_000 });
  expect(counted).toEqual([]);
});

test("nothing counts during a drill, or while the cluster is being ended", () => {
  isExpected = true;
  end("a", "signal SIGKILL");
  failures.nodeJudged({ name: "node-1", state: "down" });
  isExpected = false;
  failures.nodeJudged({ name: "node-1", state: "down" });
  expect(counted).toEqual(["node-1 silent"]);
});
