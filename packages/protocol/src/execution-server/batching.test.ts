import { type Batch, LIMITS, ZERO_DIGEST } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { digestOf, MEMBERS, type Order, order, REGULATOR, requestIdOf } from "../testing/toy.test-support.ts";
import { findBatchFlaw } from "../well-formed.ts";
import { deposit, type Server, serverWith } from "./server.test-support.ts";

const balance = (of: number): Order => order({ of }, { operation: "balance" });
const objectOf = ({ input }: Order): string => `account/${JSON.parse(input).to ?? JSON.parse(input).of}`;

/** A server whose handlers are running for all these requests. */
function running(...orders: Order[]): Server {
  const server = serverWith(1, 2, 3, 4);
  server.dispatch(...orders);
  server.answerFetches();
  return server;
}

function finish(server: Server, request: Order, body = "null"): void {
  const { requestId, readOnly } = request.ticket.body;
  const { execution = "" } = server.executions().findLast((each) => each.requestId === requestId) ?? {};
  const object = objectOf(request);
  const writes = readOnly ? [] : [{ object, value: "101" }];
  server.step({
    kind: "finished",
    execution,
    reply: { status: 200, body },
    reads: [object],
    writes,
    now: server.now,
    wall: 0,
  });
}

function batchesOf(orders: readonly Order[], body?: string): Batch[] {
  const server = running(...orders);
  for (const request of orders) finish(server, request, body);
  return server.batches();
}

const sizes = (batches: readonly Batch[]): number[] => batches.map(({ length }) => length);
const [one, two, three] = [deposit(1, "a"), deposit(2, "b"), deposit(3, "c")];

describe("a batch closes", () => {
  it("when the last handler ends, with its entries in commit order", () => {
    const server = running(one, two, three);
    for (const request of [two, three]) finish(server, request);
    expect(server.batches()).toEqual([]);
    finish(server, one);
    expect(server.batches()).toMatchObject([[two, three, one]]);
    expect(server.sent("state-replica", "change").map(({ to }) => to)).toEqual([...MEMBERS]);
  });

  it("when the last handler fails", () => {
    const server = running(one, two);
    finish(server, one);
    server.step({
      kind: "failed",
      execution: server.last(),
      reason: "crash",
      detail: "",
      alsoInside: [],
      now: 0,
      wall: 0,
    });
    expect(server.batches()).toMatchObject([[one]]);
  });

  it("on its own timer while a slow handler runs, whose result follows it in the chain", () => {
    const server = running(one, two);
    finish(server, one);
    const { wakeAt = 0 } = server.core;
    expect(wakeAt).toBeLessThanOrEqual(20);
    server.wait(wakeAt - 1);
    expect(server.batches()).toEqual([]);
    server.wait(1);
    const [first] = server.batches();
    finish(server, two);
    expect(server.batches()).toMatchObject([
      [{ ...one, serial: 1 }],
      [{ ...two, serial: 2, links: [{ predecessorSerial: 1, follows: first && digestOf(first) }] }],
    ]);
  });

  it("at the limits of entries and of bytes, so that members accept its size", () => {
    const many = Array.from({ length: LIMITS.batchEntriesMax + 1 }, (_, index) => deposit(index, "k"));
    const byCount = batchesOf(many);
    const byBytes = batchesOf([one, two, three], `"${"x".repeat(0.4 * LIMITS.batchBytesMax)}"`);
    expect([sizes(byCount), sizes(byBytes)]).toEqual([
      [LIMITS.batchEntriesMax, 1],
      [2, 1],
    ]);
    expect([...byCount, ...byBytes].flatMap((batch) => findBatchFlaw(batch) ?? [])).toEqual([]);
  });

  it("before an entry with other terms, and before another attempt of one of its requests", () => {
    expect(sizes(batchesOf([one, two, deposit(3, "c", { testers: MEMBERS.slice(1) })]))).toEqual([2, 1]);
    const server = running(one, two, deposit(1, "a", { attempt: 2 }));
    for (const { execution } of server.executions()) server.finish(execution, {}, []);
    expect(sizes(server.batches())).toEqual([2, 1]);
  });

  it("after every entry in the basic profile, and around a request of the suspect lane", () => {
    expect(sizes(batchesOf([1, 2].map((to) => deposit(to, "k", { profile: "basic" }))))).toEqual([1, 1]);
    const server = running(one, three);
    server.receive(REGULATOR, { kind: "dispatch", orders: [{ ...two, disposable: true }] });
    server.answerFetches();
    for (const request of [one, two, three]) finish(server, request);
    expect(server.batches()).toMatchObject([[one], [two], [three]]);
  });
});

describe("reads", () => {
  it("leave ahead of the open writes, and do not extend the chain", () => {
    const link = { follows: ZERO_DIGEST };
    expect(batchesOf([balance(1), one, balance(2)])).toMatchObject([
      [{ ...balance(1), serial: 1, links: [link], reads: [{ number: 1 }] }, balance(2)],
      [{ ...one, serial: 2, links: [{ ...link, predecessorSerial: 1 }] }],
    ]);
  });

  it("that saw an open write leave after it, and name it as the tip", () => {
    const server = running(one, two);
    finish(server, one);
    server.dispatch(balance(1));
    for (const request of [balance(1), two]) finish(server, request);
    const [first] = server.batches();
    expect(server.batches()).toMatchObject([
      [one],
      [{ ...balance(1), reads: [{ number: 2 }], links: [{ follows: first && digestOf(first) }] }],
      [two],
    ]);
  });
});

it("a batch that t+1 members refuse for one entry fails all its requests, and none of them runs again", () => {
  const server = running(one, two);
  for (const request of [one, two]) finish(server, request);
  const ids = server.changes().map(requestIdOf);
  const refusal = { kind: "refused", requestId: two.ticket.body.requestId, attempt: 1, reason: "fenced" } as const;
  server.receive(MEMBERS[0], refusal);
  expect(server.failures()).toEqual([]);
  for (const member of MEMBERS.slice(1)) server.receive(member, refusal);
  expect(server.failures()).toMatchObject(ids.map((requestId) => ({ requestId, reason: "refused" })));
  server.dispatch(one, two);
  server.answerFetches();
  expect([server.executions().length, server.failures().length, server.core.outgoingCount]).toEqual([2, 4, 0]);
});

it("an open batch of an ended epoch is never sent", () => {
  const server = running(one, two);
  finish(server, one);
  const next = deposit(3, "c", { epoch: 9 });
  server.dispatch(next);
  server.answerFetches();
  for (const request of [two, next]) finish(server, request);
  expect(server.batches()).toMatchObject([[{ ...next, serial: 1 }]]);
});
