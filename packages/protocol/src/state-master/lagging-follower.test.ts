import type { StreamMessage } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { MasterContext } from "./context.ts";
import { DecisionStream, Followers } from "./decision-stream.ts";

const replica = { component: "state-replica", server: "state-replica-4" } as const;

/** A master whose memory holds none of its 100 000 slots. */
function longHistory() {
  const sent: StreamMessage[] = [];
  const lookups: number[] = [];
  const state = { clusters: [{ opened: { members: ["state-replica-7"] } }] };
  const context = { now: 0, state, send: (_: string, __: string, message: StreamMessage) => sent.push(message) };
  const stream = new DecisionStream();
  stream.load({ keptAfter: 100_000, through: 100_000, slots: [] });
  const followers = new Followers(context as unknown as MasterContext, stream, (_, after) => lookups.push(after));
  return { context, followers, sent, lookups };
}

test("a replica that has no room for slots causes no lookup until it asks again", () => {
  const { context, followers, sent, lookups } = longHistory();
  for (; context.now < 5_000; context.now += 300) {
    followers.follow(replica, 50, "master", true);
    followers.run("master");
  }
  expect(lookups).toEqual([]);
  expect(sent.at(-1)).toMatchObject({ after: 100_000, slots: [] });
  followers.follow(replica, 50, "master");
  expect(lookups).toEqual([50]);
});

test("a replica that is far behind gets one window of old slots for each request, and the current members", () => {
  const { context, followers, sent, lookups } = longHistory();
  for (const from of [0, 2_048]) {
    context.now += 1_000;
    sent.length = 0;
    followers.follow(replica, from, "master");
    while (lookups.length > 0) {
      const after = lookups.pop() as number;
      const slots = Array.from({ length: 256 }, (_, index) => ({ slot: after + index + 1, at: 0, decisions: [] }));
      followers.found(replica, after, { through: after + 256, slots, prunedThrough: 0 }, "master");
      followers.run("master");
    }
    expect(sent.flatMap(({ slots }) => slots.map(({ slot }) => slot - from - 1))).toEqual([...Array(2_048).keys()]);
    expect(sent[0]?.members).toEqual(["state-replica-7"]);
    expect(sent.at(-1)).toMatchObject({ after: 100_000, slots: [] });
  }
});
