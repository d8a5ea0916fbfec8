import type { FeedFact } from "@redoubt/shared";
import { expect, test } from "vitest";
import { closed, decide, discard, opened, quarantine, Reported, server } from "./feed.test-support.ts";
import { incidentCount } from "./group.ts";
import { currentHeadline } from "./messages.ts";

const held = (digit: string): FeedFact =>
  ({ ...quarantine(digit), reason: "rule", check: "large", heldUntil: `2026-03-0${digit}T15:52:24.671Z` }) as FeedFact;
const batch = () => new Reported().at(0, held("2")).at(1, held("3")).at(3, held("4")).pass(9);

test("held requests are one message with their count, the first deadline and their list", () => {
  expect(batch().notices).toMatchObject([
    {
      subject: '[warning] 3 requests held for review by the rule "large"',
      text: '3 requests held for review by the rule "large".\nReview the 3 undecided requests. Without a decision, the first is rejected on 2 Mar 2026 at 15:52 UTC.\n',
      path: "/quarantine?check=large",
    },
  ]);
});

test("the title, the count, the deadline and the link follow the decisions", () => {
  const { open } = batch().at(10, decide("released", "2"), decide("released", "3")).grouping;
  expect(open.map(currentHeadline)).toMatchObject([
    { asks: expect.stringContaining("it is rejected on 4 Mar 2026"), path: `/quarantine/${"4".repeat(64)}` },
  ]);
  expect(open.map((group) => [currentHeadline(group).title, incidentCount(group)])).toEqual([
    ['1 request held for review by the rule "large".', 1],
  ]);
});

test("the count is of requests or of recurrences, not of the events around them", () => {
  const crash = [server("e-9", "up", "down"), server("e-9", "starting", "up")];
  const { open } = new Reported().at(0, discard("e-1"), discard("e-2"), quarantine(), ...crash, ...crash).grouping;
  expect(open.map(incidentCount)).toEqual([1, 2]);
});

test.each([
  ["crash-loop", "/servers/a%20b"],
  ["effects-undelivered", "/effects?effect=a%20b"],
  ["near-limit", "/incidents/1"],
])("a message about %s has its title once, readable times, and the page %s", (kind, path) => {
  const fact = { ...opened("7", kind, "warning", "a b"), detail: "since 2026-12-29T15:52:24.671Z" } as FeedFact;
  const { notices } = new Reported().at(0, fact).at(9, closed("7")).pass(99);
  expect(notices).toMatchObject([
    { path, text: expect.stringContaining("7: since 29 Dec 2026 at 15:52 UTC.\n") },
    { path: "/incidents/1" },
  ]);
  for (const { text } of notices) expect(text.split(`${kind} 7`)).toHaveLength(2);
});
