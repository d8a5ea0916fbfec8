import { ok, ZERO_DIGEST } from "@redoubt/shared";
import { expect, it, vi } from "vitest";
import type { ApplicationPort } from "../application-port.ts";
import { MEMBERS, order, toyApplication } from "../testing/toy.test-support.ts";
import { Server } from "./server.test-support.ts";

const DEPTH = 6;

/** Each request walks its own pages, and learns of the next one only from the previous one. */
const indexed: ApplicationPort = {
  ...toyApplication,
  clusterOf: () => 1,
  evaluateAccess: () =>
    ok([
      { object: "account/1", mode: "read" },
      { object: "account/1", mode: "read", prefix: "index" },
    ]),
  data: {
    resolve(_ticket, input, read) {
      const first = JSON.parse(input).amount * DEPTH;
      const path = Array.from({ length: DEPTH }, (_, level) => `page/${first + level}`);
      const missing = path.findIndex((page) => read(page) === undefined);
      const reached = missing < 0 ? path : path.slice(0, missing + 1);
      return { kind: "resolved", access: reached.map((object) => ({ object, mode: "read" })) };
    },
    repair: () => expect.unreachable(),
    deriveIndexWrites: () => ({ kind: "derived", reads: [], writes: [] }),
  },
};

const lookup = (number: number) => order({ to: 1, amount: number }, { operation: "deposit", key: `lookup ${number}` });

it("fills an empty cache from replicas that are slower than the retry interval", () => {
  const server = new Server(indexed);
  for (let number = 0; number < 20; number++) server.dispatch(lookup(number));
  let answered = 0;
  // Each replica answers its queue in order, one fetch every 25 ms.
  for (; server.executions().length + server.failures().length < 20; answered++) {
    server.wait(25);
    for (const member of MEMBERS) {
      const message = server.sent("state-replica", "fetch").filter(({ to }) => to === member)[answered]?.message;
      if (!message) continue;
      const objects = message.objects.map((object) => ({ object, version: null }));
      server.receive(member, { kind: "fetched", fetch: message.fetch, objects, tip: ZERO_DIGEST });
    }
  }
  expect(server.failures()).toEqual([]);
  expect(server.executions().map(({ provided }) => provided.length)).toEqual(Array(20).fill(DEPTH));
  expect(answered).toBeLessThan(2 * 20 * DEPTH);
});

it("repeats an unanswered fetch at growing intervals", () => {
  const server = new Server(indexed);
  server.dispatch(lookup(0));
  const sentAfter = (milliseconds: number) => {
    server.wait(milliseconds);
    return server.sent("state-replica", "fetch").length / MEMBERS.length;
  };
  expect([0, 499, 1, 999, 1, 1_999, 1, 2_000].map(sentAfter)).toEqual([1, 1, 2, 2, 3, 3, 4, 5]);
});

it("repeats a fetch without working out the scope again", () => {
  const resolve = vi.fn(indexed.data?.resolve);
  const server = new Server({ ...indexed, data: { ...indexed.data, resolve } } as ApplicationPort);
  server.dispatch(lookup(0));
  server.wait(4_000);
  expect([server.sent("state-replica", "fetch").length / MEMBERS.length, resolve.mock.calls.length]).toEqual([4, 1]);
});

it("keeps a fetch whose answer was waiting while another request held the CPU", () => {
  const server = new Server(indexed);
  server.dispatch(lookup(0));
  server.now += 20_000;
  server.wait(1);
  for (let level = 0; level < DEPTH; level++) server.answerFetches();
  expect([server.failures(), server.executions().length]).toEqual([[], 1]);
});
