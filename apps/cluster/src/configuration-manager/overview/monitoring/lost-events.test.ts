import { IncidentGrouping } from "@redoubt/protocol";
import type { FeedEvent } from "@redoubt/shared";
import { expect, test } from "vitest";
import { type LostEventParts, repeatLostEvents } from "./lost-events.ts";

/** A feed whose events go straight to the grouping. */
function successor() {
  const grouping = new IncidentGrouping();
  const node = { name: "rack-2", state: "down" };
  const server = {
    server: "state-master-2",
    component: "state-master",
    node: node.name,
    state: "down",
    cause: "silent",
  };
  let number = 0;
  const record = (event: object) => grouping.take({ ...event, number: ++number, at: "" } as FeedEvent, 0);
  const incidents = { report: () => undefined, close: () => undefined };
  const parts = { registry: { nodes: [node], servers: [server] }, feed: { record }, incidents };
  const awaited = () => grouping.open.flatMap(({ holds }) => holds);
  const repeat = () => repeatLostEvents(parts as unknown as LostEventParts, awaited());
  return { node, server, record, awaited, repeat, events: () => number };
}

test("a node that is down without an incident gets one, once", () => {
  const { awaited, repeat, events } = successor();
  repeat();
  repeat();
  expect([awaited(), events()]).toEqual([["node:rack-2"], 1]);
});

test("an incident ends if its node and server came back without an event", () => {
  const { node, server, record, awaited, repeat } = successor();
  repeat();
  record({ ...server, kind: "server.state", severity: "warning", from: "up", to: "down" });
  expect(awaited()).toEqual(["node:rack-2", "server:state-master-2"]);
  node.state = "up";
  server.state = "up";
  repeat();
  expect(awaited()).toEqual([]);
});
