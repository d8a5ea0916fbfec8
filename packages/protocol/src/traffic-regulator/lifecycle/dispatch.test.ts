import { describe, expect, test } from "vitest";
import { type Dispatched, MEMBERS, PACING_MS, PASS, Stage } from "../stage.test-support.ts";

const [ONE, TWO, SILENT] = MEMBERS as [string, string, string];

const dispatchSizes = (stage: Stage): number[] =>
  stage.sent.flatMap(({ message }) => (message.kind === "dispatch" ? [message.orders.length] : []));

describe("requests that arrive while their server is busy", () => {
  function busy(): { stage: Stage; first: Dispatched } {
    const stage = new Stage();
    // The testers' turn ends between the first and the last of those that wait.
    stage.pass(98);
    const first = stage.dispatch("alice", { object: "a" });
    for (const object of ["b", "c", "d"]) {
      stage.pass(1);
      stage.admit("bob", { object });
    }
    expect(dispatchSizes(stage)).toEqual([1]);
    return { stage, first };
  }

  test("leave in one dispatch with equal testers as soon as the caller of the previous one is back", () => {
    const { stage, first } = busy();
    stage.answerAll(first);
    expect(dispatchSizes(stage)).toEqual([1]);
    stage.admit("alice", { object: "a" });
    expect(dispatchSizes(stage)).toEqual([1, 4]);
    expect(new Set(stage.dispatches.slice(1).map(({ ticket }) => ticket.body.testers.join())).size).toBe(1);
  });

  test("wait only briefly for a caller that does not come back", () => {
    const { stage, first } = busy();
    stage.answerAll(first);
    stage.pass(1);
    expect(dispatchSizes(stage)).toEqual([1, 3]);
  });

  test("wait longer behind a server that has been slow, but never more than 200 ms", () => {
    const stage = new Stage();
    for (let round = 0; round < 20; round++) {
      const slow = stage.dispatch("alice", { object: `slow ${round}` });
      stage.pass(200);
      stage.answerAll(slow);
      stage.heartbeat();
    }
    stage.dispatch("alice", { object: "a" });
    stage.sent.length = 0;
    stage.admit("bob", { object: "b" });
    stage.pass(100);
    expect(dispatchSizes(stage)).toEqual([]);
    stage.pass(100);
    expect(stage.dispatches.at(-1)?.ticket.body.principal).toBe("bob");
  });

  test("do not wait long for a slow handler", () => {
    const { stage } = busy();
    stage.pass(PACING_MS - 3);
    expect(dispatchSizes(stage)).toEqual([1, 3]);
  });
});

describe("a read", () => {
  const get = (stage: Stage, object: string) => stage.dispatch("alice", { object }, { operation: "get" });

  test("needs the confirmation of every member, and no decision", () => {
    const stage = new Stage();
    const read = get(stage, "a");
    expect(read.ticket.body.readOnly).toBe(true);
    for (const member of [ONE, TWO]) stage.answer(member, read, { verdict: PASS, durable: false });
    expect(stage.status(read.exchange)).toBeUndefined();
    stage.answer(SILENT, read, { durable: false });
    expect(stage.status(read.exchange)).toBe(200);
  });

  test("goes into a write batch while a member is silent, which is then no tester, and not once it is back", () => {
    const stage = new Stage();
    const read = get(stage, "a");
    for (const member of [ONE, TWO]) stage.answer(member, read, { verdict: PASS, durable: false });
    stage.pass(500);
    const again = stage.dispatches.at(-1) as Dispatched;
    expect(again).toMatchObject({ requestId: read.requestId, attempt: 2, ticket: { body: { readOnly: false } } });
    for (const member of [ONE, TWO]) stage.answer(member, again, { verdict: PASS });
    expect(stage.status(read.exchange)).toBeUndefined();
    stage.decide(stage.verified(again));
    expect(stage.status(read.exchange)).toBe(200);
    for (const object of ["b", "c", "d"]) {
      const { readOnly, testers } = get(stage, object).ticket.body;
      expect([readOnly, testers.toSorted()]).toEqual([false, [ONE, TWO]]);
      stage.pass(100);
    }
    stage.signOfLife(SILENT);
    expect(get(stage, "e").ticket.body.readOnly).toBe(true);
    expect([stage.factsOf("discardServer"), stage.core.isBlocked({ principal: "alice" })]).toEqual([[], false]);
  });
});
