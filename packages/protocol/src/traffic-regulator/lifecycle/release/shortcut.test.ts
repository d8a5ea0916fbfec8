import { expect, test } from "vitest";
import { changeOf, type Dispatched, fails, PASS, Stage } from "../../stage.test-support.ts";

const claims = (stage: Stage) =>
  stage.sentOf("claimPrimary").flatMap(({ message }) => (message.kind === "claimPrimary" && message.shortcut) || []);

function pass(stage: Stage, ms: number, meanwhile = (): void => undefined): void {
  for (let waited = 0; waited < ms; waited += 100) {
    stage.decide();
    stage.pass(100);
    meanwhile();
  }
}

/** One write is released by all members. The third is silent for the next, which the masters verify. */
function withSilentMember(): { stage: Stage; released: Dispatched } {
  const stage = new Stage();
  const released = stage.dispatch("alice", { object: "a" });
  stage.answerAll(released);
  pass(stage, 300);
  const next = stage.dispatch("alice", { object: "b" });
  for (const member of ["state-replica-1", "state-replica-2"]) stage.answer(member, next, { verdict: PASS });
  stage.decide(stage.verified(next));
  pass(stage, 1_000);
  return { stage, released };
}

test("a silent member suspends the shortcut, and the masters learn what it has released", () => {
  const { stage, released } = withSilentMember();
  expect(claims(stage).at(-1)).toEqual({ number: 1, released: [changeOf(released)] });
});

test("it is used again only when the member is back and the masters have confirmed that", () => {
  const { stage } = withSilentMember();
  const write = (object: string) => {
    const request = stage.dispatch("alice", { object });
    stage.answerAll(request);
    return stage.status(request.exchange);
  };
  stage.mastersAnswer = false;
  expect(write("c")).toBeUndefined();
  pass(stage, 200);
  expect([claims(stage).at(-1), write("d")]).toEqual([{ number: 2 }, undefined]);
  stage.mastersAnswer = true;
  pass(stage, 200);
  expect(write("e")).toBe(200);
});

test("a disputed survivor of an earlier regulator is aborted only if the masters know that it was not released", () => {
  const stage = new Stage();
  const request = stage.dispatch("alice", { object: "a" });
  stage.journal.length = stage.journal.findIndex(({ kind }) => kind === "admitted");
  stage.restart();
  pass(stage, 200);
  stage.settle("execution-server-2", undefined, [request]);
  const object = () => stage.answer("state-replica-2", request, { verdict: fails() });
  stage.answer("state-replica-1", request, { verdict: PASS });
  pass(stage, 6_000, object);
  expect(stage.core.neededReplicas).toEqual(["state-replica-3"]);
  pass(stage, 1_000, object);
  const invalid = stage
    .sentOf("requestEpoch")
    .flatMap(({ message }) => (message.kind === "requestEpoch" ? message.invalid : []));
  expect(invalid[0]).toMatchObject({ digest: changeOf(request), ifUnreleased: true });
});
