import type { RequestEventSeen, RequestTraceSeen } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { SpanTree } from "../../adapters/tracing/index.ts";
import { addHops, isComplete, newSpan } from "./hop-spans.ts";

const SINCE = 1_000;
const PRIVATE = "alice's password";

type Hops = [ms: number, event: RequestEventSeen][];
const traceOf = (hops: Hops): RequestTraceSeen => ({
  since: SINCE,
  host: PRIVATE,
  omitted: 0,
  hops: hops.map(([ms, event]) => ({ ...event, ms })),
});
const entered = (state: string): RequestEventSeen => ({ kind: "entered", state, because: "" });
const dispatched = (attempt: number): RequestEventSeen =>
  ({ kind: "dispatched", attempt, server: "e1", epoch: 1, testers: [], members: [], alone: false }) as const;
const stored = { kind: "acknowledged", attempt: 1, server: "r1", change: PRIVATE, durable: true } as const;
const answered = { kind: "answered", status: 200, exchanges: 1, repeated: 0, because: "all-members" } as const;

function spansOf(hops: Hops, from: number, to: number): SpanTree {
  const server = { ...newSpan("server", SINCE + from), to: SINCE + to };
  addHops(server, traceOf(hops));
  return server;
}
const lines = (span: SpanTree, indent = ""): string[] => [
  `${indent}${span.name} ${span.from - SINCE}-${span.to - SINCE}${span.isError ? " error" : ""}`,
  ...span.children.flatMap((child) => lines(child, `${indent}  `)),
];

const WRITE: Hops = [
  [0, entered("waiting")],
  [10, entered("running")],
  [10, dispatched(1)],
  [30, { kind: "repeated" }],
  [40, { ...stored, verdict: { kind: "pass" } }],
  [50, entered("ended")],
  [50, answered],
  [70, { kind: "decided", decision: "verified", attempt: 1 }],
  [90, { kind: "repeated" }],
  [90, { ...answered, because: "logged" }],
];

test("a write has its wait, its attempt with each replica's report, and the masters' decision", () => {
  const server = spansOf(WRITE, 0, 52);
  expect(lines(server)).toEqual([
    "server 0-52",
    "  wait for dispatch 0-10",
    "  attempt 10-50",
    "    store 10-40",
    "  masters' decision 50-70",
  ]);
  expect(server.attributes).toEqual({ "redoubt.answer.reason": "all-members" });
  expect(server.events.map(({ name }) => name)).toEqual(["retry arrived", "answered"]);
  expect([5, 7, 8].map((count) => isComplete(traceOf(WRITE.slice(0, count))))).toEqual([false, false, true]);
});

test("a retry has only what happened while it waited", () => {
  expect(lines(spansOf(WRITE, 30, 52)).slice(1)).toEqual([
    "  attempt 30-50",
    "    store 30-40",
    "  masters' decision 50-70",
  ]);
  expect(spansOf(WRITE, 90, 91)).toMatchObject({ children: [], attributes: { "redoubt.answer.reason": "logged" } });
  // A reused key is refused without a hop.
  expect(spansOf(WRITE, 200, 201)).toMatchObject({ children: [], attributes: {} });
});

test("a request that outlasts its client's timeout is marked as unfinished", () => {
  const server = spansOf([...WRITE.slice(0, 3), [99, { ...answered, status: 504, because: "patience" }]], 0, 100);
  expect(server.attributes["redoubt.answer.reason"]).toBe("timeout");
  expect(server.children[1]).toMatchObject({ to: SINCE + 100, attributes: { "redoubt.unfinished": true } });
});

test("failures are errors, and no text of a server or a client is copied", () => {
  const verdict = { kind: "fail", check: PRIVATE, detail: PRIVATE } as const;
  const hops: Hops = [
    [0, { kind: "read", epoch: 1, testers: [] }],
    [1, { kind: "readResult", server: "r1", result: "failed", detail: PRIVATE }],
    [2, dispatched(1)],
    [3, { ...stored, verdict }],
    [4, { kind: "failed", attempt: 1, server: "e1", detector: "acceptance-test", check: PRIVATE, detail: PRIVATE }],
    [5, entered("shadowing")],
    [6, { kind: "shadowStarted", attempt: 2, server: "e2", testers: [] }],
    [7, { kind: "shadowTested", attempt: 2, server: "r1", verdict }],
    [8, { kind: "shadowEnded", attempt: 2, server: "e2", judgement: "malformed", detail: PRIVATE }],
    [8, { kind: "convicted", server: "e1", evidence: PRIVATE }],
    [9, entered("ended")],
  ];
  const server = spansOf(hops, 0, 10);
  expect(lines(server).slice(1)).toEqual([
    "  derived read 0-2",
    "    compute 0-1 error",
    "  attempt 2-4 error",
    "    store 2-3 error",
    "  attribute fault 5-9",
    "  shadow run 6-8 error",
    "    test 6-7 error",
  ]);
  expect(JSON.stringify(server)).not.toContain(PRIVATE);
});
