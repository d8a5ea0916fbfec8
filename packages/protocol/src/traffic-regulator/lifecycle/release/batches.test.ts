import type { ChangeName, Digest } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import {
  changeOf,
  type Dispatched,
  fails,
  inOneBatch,
  MEMBERS,
  PACING_MS,
  PASS,
  Stage,
} from "../../stage.test-support.ts";

const [ONE, TWO, THREE] = MEMBERS as [string, string, string];

function withBatch() {
  const stage = new Stage();
  const put = (client: string) => stage.dispatch(client, { object: client }, { key: client });
  const batch = inOneBatch([put("alice"), put("bob"), put("carol")]);
  const statuses = () => batch.map(({ exchange }) => stage.status(exchange));
  return { stage, batch, statuses };
}

/** A member answers for these entries; those at the positions `notPassed` have failed there. */
function answer(
  stage: Stage,
  member: string,
  entries: readonly Dispatched[],
  notPassed?: number[],
  follows: Digest[] = [],
) {
  for (const entry of entries) {
    const index = entry.batch?.findIndex(({ ticket }) => ticket === entry.ticket) ?? 0;
    const tested = notPassed && { notPassed, verdict: notPassed.includes(index) ? fails() : PASS };
    stage.answer(member, entry, { follows, ...tested });
  }
}

const invalidated = (stage: Stage): ChangeName[] =>
  stage.sent.flatMap(({ message }) => (message.kind === "requestEpoch" ? message.invalid : []));
const blamed = (stage: Stage): unknown[] => stage.factsOf("discardServer").map(({ requestId }) => requestId);
const NONE = [undefined, undefined, undefined];

/** The masters grant the restarted regulator its lease, and settle its first epoch with these survivors. */
function restart(stage: Stage, survivors: readonly Dispatched[]): void {
  stage.mastersAnswer = false;
  stage.restart();
  const claim = stage.sentOf("claimPrimary").at(-1)?.message;
  const nonce = claim?.kind === "claimPrimary" ? claim.nonce : "";
  stage.decide({
    kind: "primary",
    component: "traffic-regulator",
    server: "traffic-regulator-1",
    epoch: stage.nextSlot,
    nonce,
  });
  stage.settle("execution-server-2", undefined, [...survivors]);
  stage.sent.length = 0;
}

function wait(stage: Stage, ms: number): void {
  for (let waited = 0; waited < ms; waited += 100) {
    stage.heartbeat();
    stage.pass(100);
  }
}

describe("no reply leaves before its whole batch can", () => {
  test("a passing prefix waits until the last entry has t+1 passes too", () => {
    const { stage, batch, statuses } = withBatch();
    answer(stage, ONE, batch, []);
    answer(stage, TWO, batch, [2]);
    answer(stage, THREE, batch);
    expect(statuses()).toEqual(NONE);
    answer(stage, THREE, batch, [0]);
    expect(statuses()).toEqual([200, 200, 200]);
  });

  test("the masters' decision releases every request that its summary lists", () => {
    const { stage, batch, statuses } = withBatch();
    answer(stage, ONE, batch, []);
    stage.decide(stage.verified(batch[0]));
    expect(statuses()).toEqual([200, 200, 200]);
  });
});

describe("only the chain's earliest failed entry is blamed", () => {
  test("and the others run again in an ordinary batch, whichever answers come first", () => {
    const { stage, batch, statuses } = withBatch();
    answer(stage, THREE, batch);
    for (const member of [ONE, TWO]) answer(stage, member, batch.toReversed(), [1, 2]);
    expect(blamed(stage)).toEqual([batch[1].requestId]);
    expect(invalidated(stage)).toEqual([{ digest: changeOf(batch[1]), requestId: batch[1].requestId, attempt: 1 }]);
    expect(statuses()).toEqual(NONE);
    stage.pass(PACING_MS);
    const again = stage.dispatches.slice(batch.length);
    expect(again).toMatchObject([0, 2].map((index) => ({ requestId: batch[index]?.requestId, disposable: false })));
    expect(stage.shadowRuns.map(({ requestId }) => requestId)).toEqual([batch[1].requestId]);
    for (const each of again) stage.answerAll(each);
    expect(statuses()).toEqual([200, undefined, 200]);
  });

  test("even if a faulty tester passes it, so that a later entry fails first", () => {
    const { stage, batch } = withBatch();
    answer(stage, ONE, batch, [1, 2]);
    answer(stage, TWO, batch, [2]);
    expect(blamed(stage)).toEqual([]);
    answer(stage, THREE, batch, [1, 2]);
    expect(blamed(stage)).toEqual([batch[1].requestId]);
  });

  test("so a failure in a later batch waits for the batch before it", () => {
    const { stage, batch } = withBatch();
    const later = stage.dispatch("dave", { object: "d" });
    for (const member of MEMBERS) answer(stage, member, [later], [0], [changeOf(batch[0])]);
    expect(blamed(stage)).toEqual([]);
    for (const member of MEMBERS) answer(stage, member, batch, []);
    expect(blamed(stage)).toEqual([later.requestId]);
  });
});

describe("release and abort of a batch exclude each other, although a faulty member changes its verdict", () => {
  /** The faulty member passes everything in its answer about the first entry, and fails the second in the next. */
  const steps = {
    release(stage: Stage, batch: readonly Dispatched[]) {
      answer(stage, ONE, batch.slice(0, 1), []);
      answer(stage, TWO, batch.slice(0, 1), []);
      answer(stage, THREE, batch.slice(0, 1));
    },
    fail(stage: Stage, batch: readonly Dispatched[]) {
      for (const member of [TWO, THREE]) answer(stage, member, batch.slice(1), [1]);
    },
  };

  test("after a reply, no abort is requested", () => {
    const { stage, batch, statuses } = withBatch();
    steps.release(stage, batch);
    steps.fail(stage, batch);
    expect([statuses(), invalidated(stage), blamed(stage)]).toEqual([[200, undefined, undefined], [], []]);
  });

  test("nor by a restarted regulator, however long the survivor stays undecided", () => {
    const { stage, batch } = withBatch();
    steps.release(stage, batch);
    restart(stage, batch);
    for (let round = 0; round < 2; round++) {
      steps.fail(stage, batch);
      wait(stage, 2_000);
    }
    expect([invalidated(stage), blamed(stage)]).toEqual([[], []]);
  });

  test("whereas without a reply the restarted regulator requests the abort", () => {
    const { stage, batch } = withBatch();
    restart(stage, batch);
    steps.fail(stage, batch);
    expect(invalidated(stage)).toMatchObject([{ requestId: batch[1].requestId }]);
  });

  test("after the request to abort, only the masters release a reply", () => {
    const { stage, batch, statuses } = withBatch();
    stage.mastersAnswer = false;
    steps.fail(stage, batch);
    steps.release(stage, batch);
    expect([statuses(), invalidated(stage).length]).toEqual([NONE, 1]);
    stage.decide(stage.verified(batch[0]));
    expect(statuses()).toEqual([200, 200, 200]);
  });
});

describe("a survivor whose requests the regulator has lost", () => {
  function withLostSurvivor() {
    const { stage, batch } = withBatch();
    stage.journal.splice(stage.journal.findIndex(({ kind }) => kind === "admitted"));
    restart(stage, batch);
    stage.admit("dave", { object: "d" });
    wait(stage, 2_000);
    expect(stage.dispatches).toHaveLength(batch.length);
    return { stage, batch };
  }

  test("holds up dispatches until it is verified, and all members are asked to test it", () => {
    const { stage, batch } = withLostSurvivor();
    const asked = stage.sent.filter(
      ({ message }) => message.kind === "answerAgain" && message.requests.some((each) => each.test),
    );
    expect(new Set(asked.map(({ to }) => to))).toEqual(new Set(MEMBERS));
    stage.decide(stage.verified(batch[0]));
    expect(stage.dispatches).toHaveLength(batch.length + 1);
  });

  test("is aborted when t+1 members fail one and the same entry, and then dispatches resume", () => {
    const { stage, batch } = withLostSurvivor();
    answer(stage, ONE, batch, [1]);
    answer(stage, TWO, batch, [2]);
    answer(stage, "state-replica-9", batch, [2]);
    expect(invalidated(stage)).toEqual([]);
    stage.mastersAnswer = true;
    answer(stage, THREE, batch, [2]);
    expect(invalidated(stage)).toMatchObject([{ digest: changeOf(batch[2]), requestId: batch[2].requestId }]);
    expect([stage.dispatches.length, blamed(stage)]).toEqual([batch.length + 1, []]);
  });
});
