import type { FeedEvent } from "@redoubt/shared";
import { expect, test } from "vitest";
import { foldRepeats } from "../../text/repeats.ts";
import { repeatKeyOf, sentenceOf } from "./event-text.ts";

const envelope = { number: 1, at: "2026-01-01T00:00:00.000Z", severity: "warning" } as const;
const state = (server: string, to: "up" | "down", cause: string): FeedEvent => ({
  ...envelope,
  kind: "server.state",
  component: "state-replica",
  node: "node-1",
  from: "unknown",
  server,
  to,
  cause,
});
const rejected = (host: string): FeedEvent => ({
  ...envelope,
  kind: "request.rejected",
  requestId: null,
  client: null,
  host,
  status: 403,
  cause: "blocked",
});

test("a crash loop and a flood are one line for each state and sender, with the newest text", () => {
  const events = [
    state("a", "up", "it reports"),
    rejected("10.0.0.1"),
    state("a", "down", "silent for 9 s"),
    state("b", "down", "killed"),
    rejected("10.0.0.2"),
    state("a", "up", "it reports"),
    rejected("10.0.0.1"),
    state("a", "down", "silent for 12 s"),
  ];
  expect(foldRepeats(events, repeatKeyOf).map(({ first, count }) => `${count} ${sentenceOf(first)}`)).toEqual([
    "2 a is up: it reports",
    "2 Rejected a request from 10.0.0.1 with 403: blocked",
    "2 a is down: silent for 9 s",
    "1 b is down: killed",
    "1 Rejected a request from 10.0.0.2 with 403: blocked",
  ]);
});
