import type { ServerReport } from "@redoubt/shared";
import { beforeEach, expect, test } from "vitest";
import type { ServerView } from "../../membership/views.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { Failures } from "./failures.ts";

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

test("an unplanned exit is a failure, and a commanded or requested one is not", () => {
  end("a", "signal SIGKILL");
  end("b", "signal SIGKILL", { isOrdered: true });
  end("c", "exit code 0");
  end("d", "signal SIGTERM");
  end("e", "exit code 70");
  expect(counted).toEqual(["state-replica-1 signal SIGKILL", "state-replica-1 exit code 70"]);
});

test("a process that hangs and is then killed counts once", () => {
  failures.judged(view("a", {}, { state: "down" }));
  end("a", "signal SIGKILL");
  expect(counted).toEqual(["state-replica-1 silent"]);
});

test("a discard is counted as such, and only for the named process", () => {
  failures.discarded(view("a"), "a");
  failures.discarded(view("b"), "a");
  expect(counted).toEqual(["state-replica-1 discarded"]);
});

test("a new manager does not recount its predecessor's failures", () => {
  end("a", "signal SIGKILL", { at: Date.now() - 10 * 60_000 });
  expect(counted).toEqual([]);
});

test("nothing counts during a drill or a cluster shutdown", () => {
  isExpected = true;
  end("a", "signal SIGKILL");
  failures.nodeJudged({ name: "node-1", state: "down" });
  isExpected = false;
  failures.nodeJudged({ name: "node-1", state: "down" });
  expect(counted).toEqual(["node-1 silent"]);
});
