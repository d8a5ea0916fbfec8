import { type StoredVersion, ZERO_DIGEST } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { CHAIN, digestOf, genesisOrder, MEMBERS, order } from "../testing/toy.test-support.ts";

import { deposit, serverWith } from "./server.test-support.ts";

describe("an execution", () => {
  it("fetches every declared object from t+1 members, and sends its change to every member", () => {
    const server = serverWith(1, 2);
    server.dispatch(order({ from: 1, to: 2, amount: 5 }));
    server.answerFetches([MEMBERS[0]]);
    expect(server.executions()).toEqual([]);
    server.answerFetches([MEMBERS[1]]);
    expect(server.executions()).toMatchObject([
      {
        operation: "transfer",
        provided: [
          { object: "account/1", bytes: "100" },
          { object: "account/2", bytes: "100" },
        ],
        deadlineMs: 1_000,
      },
    ]);
    server.finish(server.last(), { "account/1": 95, "account/2": 105 });
    expect(server.sent("state-replica", "change").map(({ to }) => to)).toEqual([...MEMBERS]);
    expect(server.changes()).toMatchObject([
      {
        serial: 1,
        reply: '{"body":null,"status":200}',
        links: [{ cluster: CHAIN, predecessorSerial: 0 }],
        writes: [{ number: 2, epoch: 2, parent: { number: 1 }, bytes: "95" }, { bytes: "105" }],
      },
    ]);
  });

  it("uses the cache afterwards, links to the change before and counts serials", () => {
    const server = serverWith(1, 2);
    server.dispatch(order({ from: 1, to: 2, amount: 5 }));
    server.answerFetches();
    server.finish(server.last(), { "account/1": 95, "account/2": 105 });
    server.dispatch(deposit(1, "a"));
    expect(server.sent("state-replica", "fetch")).toEqual([]);
    server.finish(server.last(), { "account/1": 96 });
    const [first, second] = server.changes();
    expect(second).toMatchObject({
      serial: 2,
      links: [{ cluster: CHAIN, predecessorSerial: 1, follows: first && digestOf(first) }],
      reads: [{ number: 2 }],
      writes: [{ number: 3 }],
    });
  });

  it("trusts no single member, and no bytes that do not match their C1", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    const fetch = server.sent("state-replica", "fetch")[0]?.message.fetch ?? "";
    const right = server.objects.get("account/1") as StoredVersion;
    const forged = { ...right, bytes: "1000000" };
    const tip = ZERO_DIGEST;
    for (const member of MEMBERS)
      server.receive(member, { kind: "fetched", fetch, objects: [{ object: "account/1", version: forged }], tip });
    expect(server.executions()).toEqual([]);
    server.receive(MEMBERS[0], { kind: "fetched", fetch, objects: [{ object: "account/1", version: null }], tip });
    server.receive(MEMBERS[1], { kind: "fetched", fetch, objects: [{ object: "account/1", version: right }], tip });
    server.receive("state-replica-9", {
      kind: "fetched",
      fetch,
      objects: [{ object: "account/1", version: right }],
      tip,
    });
    expect(server.executions()).toEqual([]);
    server.receive(MEMBERS[2], { kind: "fetched", fetch, objects: [{ object: "account/1", version: right }], tip });
    expect(server.executions()).toMatchObject([{ provided: [{ bytes: "100" }] }]);
  });

  it("retries a fetch every 100 ms, and gives up after the timeout", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    server.wait(250);
    expect(server.sent("state-replica", "fetch")).toHaveLength(9);
    server.now = 1_000_001;
    server.wait(1);
    expect(server.failures()).toMatchObject([{ reason: "stale" }]);
  });

  it("that lost a conflict is queued and runs again", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    server.answerFetches();
    const first = server.last();
    for (const key of ["b", "c", "d"]) server.dispatch(deposit(1, key));
    const others = server
      .executions()
      .slice(1)
      .map((effect) => effect.execution);
    expect(others).toHaveLength(3);
    server.finish(first, { "account/1": 101 });
    for (const execution of others) server.finish(execution, { "account/1": 101 });
    // They rerun one at a time, each on the previous one's writes.
    expect(server.executions()).toHaveLength(5);
    for (const value of [102, 103, 104]) server.finish(server.last(), { "account/1": value });
    expect(server.executions()).toHaveLength(7);
    expect(server.changes().map((record) => record.writes[0]?.bytes)).toEqual(["101", "102", "103", "104"]);
    expect(server.changes().map((record) => record.serial)).toEqual([1, 1, 1, 1]);
  });

  it("that the application refuses has no writes, but is still journalled", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    server.answerFetches();
    server.finish(server.last(), { "account/1": 0 }, ["account/1"], 422);
    expect(server.changes()).toMatchObject([
      { writes: [], reads: [{ object: "account/1" }], reply: '{"body":null,"status":422}' },
    ]);
  });

  it("of a read-only operation moves serials but not the chain", () => {
    const server = serverWith(1);
    server.dispatch(order({ of: 1 }, { operation: "balance" }));
    server.answerFetches();
    server.finish(server.last(), {}, ["account/1"]);
    server.dispatch(deposit(1, "a"));
    server.finish(server.last(), { "account/1": 101 });
    expect(server.changes()[1]).toMatchObject({ serial: 2, links: [{ predecessorSerial: 1, follows: ZERO_DIGEST }] });
  });

  it("of genesis needs no worker and creates what is absent", () => {
    const server = serverWith(1);
    server.dispatch(genesisOrder(["account/1", "account/7"]));
    server.answerFetches();
    expect(server.executions()).toEqual([]);
    expect(server.changes()).toMatchObject([
      { writes: [{ object: "account/7", number: 1, bytes: "100" }], reads: [{}, { number: 0 }] },
    ]);
  });

  it("that reads or writes what is not declared fails", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    server.answerFetches();
    const effects = server.step({ kind: "read", execution: server.last(), object: "account/2", now: 0, wall: 0 });
    expect(effects[0]).toMatchObject({ kind: "cancel" });
    server.dispatch(deposit(1, "b"));
    server.finish(server.last(), { "account/2": 5 });
    expect(server.failures()).toMatchObject([{ reason: "thrown" }, { reason: "thrown" }]);
    expect(server.changes()).toEqual([]);
  });

  it("that is too large fails as oversize", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    server.answerFetches();
    server.step({
      kind: "finished",
      execution: server.last(),
      reply: { status: 200, body: `"${"x".repeat(300_000)}"` },
      reads: [],
      writes: [],
      now: 0,
      wall: 0,
    });
    expect(server.failures()).toMatchObject([{ reason: "oversize" }]);
  });
});

describe("a dispatch", () => {
  it("that is repeated changes nothing: one ticket, one change", () => {
    const server = serverWith(1);
    const request = deposit(1, "a");
    server.dispatch(request);
    server.dispatch(request);
    server.answerFetches();
    server.dispatch(request);
    expect(server.executions()).toHaveLength(1);
    server.finish(server.last(), { "account/1": 101 });
    server.dispatch(request);
    expect(server.changes()).toHaveLength(1);
    // It was just sent to three members, so it is not resent.
    expect(server.sent("state-replica", "change")).toHaveLength(3);
  });

  it("that failed reports the failure again when repeated", () => {
    const server = serverWith(1);
    const request = deposit(1, "a");
    server.dispatch(request);
    server.answerFetches();
    const execution = server.last();
    server.step({ kind: "failed", execution, reason: "crash", detail: "died", alsoInside: [], now: 0, wall: 0 });
    server.dispatch(request);
    expect(server.failures()).toMatchObject([{ reason: "crash" }, { reason: "crash" }]);
  });

  it("is refused for another server, an old epoch, an expired ticket, another input", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a", { epoch: 4 }));
    server.dispatch(deposit(1, "b", { executionServer: "execution-server-2" }));
    server.dispatch(deposit(1, "c"));
    server.dispatch({ ...deposit(1, "d", { epoch: 4 }), input: '{"to":1,"amount":2}' });
    server.now = 20_000_000;
    server.dispatch(deposit(1, "e", { epoch: 4 }));
    expect(server.failures().map((failure) => failure.reason)).toEqual([
      "refused",
      "stale",
      "refused",
      "stale",
      "stale",
    ]);
  });

  it("is accepted although the local clock is an hour ahead of the regulator's", () => {
    const server = serverWith(1);
    server.now = 1_000_000 + 3_600_000;
    server.dispatch(deposit(1, "a"));
    server.answerFetches();
    expect(server.failures()).toEqual([]);
    expect(server.executions()).toHaveLength(1);
  });

  it("of a newer epoch aborts the executions of the older one", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a"));
    server.answerFetches();
    const old = server.last();
    server.dispatch(deposit(1, "b", { epoch: 9 }));
    server.finish(old, { "account/1": 101 });
    expect(server.failures()).toMatchObject([{ reason: "stale" }]);
    server.answerFetches();
    server.finish(server.last(), { "account/1": 101 });
    expect(server.changes()).toMatchObject([{ serial: 1, links: [{ epoch: 9, predecessorSerial: 0 }] }]);
  });
});

describe("a deposed regulator", () => {
  it("has its dispatches refused, and is notified", () => {
    const server = serverWith(1);
    server.dispatch(deposit(1, "a", { regulatorEpoch: 8 }));
    server.effects = [];
    server.dispatch(deposit(1, "b", { regulatorEpoch: 7 }));
    expect(server.sent("state-replica", "fetch")).toEqual([]);
    expect(server.sent("traffic-regulator", "executionFailed")).toMatchObject([{ message: { reason: "stale" } }]);
    server.dispatch(deposit(1, "c", { regulatorEpoch: 9 }));
    expect(server.sent("traffic-regulator", "executionFailed")).toHaveLength(1);
  });
});
