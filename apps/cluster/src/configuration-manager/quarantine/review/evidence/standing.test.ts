import { type Dispatched, fails, PASS } from "@redoubt/protocol/stage";
import type { RequestId } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import { person, ReviewDesk } from "../../../../../fixtures/review-desk.test-support.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../../testing/manager-database.ts";
import { Approvals } from "../../approvals/approvals.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

const [ADA, BOB] = [person("ada", "admin"), person("bob", "approver")];

async function reviewOf(scene: (desk: ReviewDesk) => string) {
  const desk = new ReviewDesk(manager);
  const requestId = desk.idOf(scene(desk));
  await desk.record();
  const decision = (kind: "release" | "reject" | "reopen", rerun = true) => ({ kind, requestIds: [requestId], rerun });
  const decide = (kind: "release" | "reject" | "reopen", rerun?: boolean) =>
    desk.quarantine.decide(decision(kind, rerun), { reason: `why ${kind}` }, ADA);
  /** The review, the list and the trace agree. */
  const title = async (): Promise<string> => {
    const { stateTitle } = await desk.quarantine.item(requestId);
    const { groups } = await desk.quarantine.queue({ idPrefix: requestId, limit: 1 }, 0);
    expect(groups[0]?.standings.map(({ title }) => title)).toEqual(stateTitle === "New" ? [] : [stateTitle]);
    expect((await desk.requests.show(requestId)).quarantine?.stateTitle).toBe(stateTitle);
    return stateTitle;
  };
  const preview = async () => (await desk.quarantine.preview(decision("release"), ADA)).sentences.join(" ");
  return { desk, requestId, decide, title, preview };
}

test("a rejected request that is reopened and run is linked to its run in both traces, with who ran it", async () => {
  const { desk, requestId, decide, title, preview } = await reviewOf((each) => each.hold());
  await decide("reject");
  desk.close();
  await decide("reopen");
  expect(await title()).toBe("Reopened");
  expect(await preview()).toMatch(/was told that 1 request had been rejected.*not known to have sent the same again/);
  const runsAs = (await decide("release")).runs[0]?.runsAs as RequestId;
  desk.stage.pass(50);
  desk.stage.answerAll(desk.stage.dispatches.at(-1) as Dispatched);
  const run = { requestId, runsAs, by: "ada", outcome: "replied", replyStatus: 200 };
  for (const traced of [requestId, runsAs])
    await expect.poll(async () => (await desk.requests.show(traced)).runs).toMatchObject([run]);
  expect(await title()).toBe("Released to run");
  await decide("reopen");
  expect(await title()).toBe("Reopened after a run");
  await decide("reject");
  expect(await title()).toBe("Rejected after a run");
});

test("a release without a run says so, and the preview of a later run names the request that repeated it", async () => {
  const { desk, decide, title, preview } = await reviewOf((each) => each.fail());
  await decide("release", false);
  expect(await title()).toBe("Unblocked without a run");
  expect(desk.events.at(-1)).toMatchObject({ kind: "quarantine.changed", to: "released", runs: false });
  const again = desk.admit();
  for (const run of desk.stage.shadowRuns.splice(0)) desk.stage.shadowVerdicts(run, PASS);
  desk.stage.pass(50);
  desk.stage.answerAll(desk.stage.dispatches.at(-1) as Dispatched);
  await decide("reopen");
  expect(await preview()).toContain(`as ${desk.idOf(again).slice(0, 12)}), and that has succeeded`);
});

test("a held request whose run has failed is not shown as new", async () => {
  const { desk, requestId, decide, title } = await reviewOf((each) => each.hold());
  await decide("release");
  const { stage } = desk;
  stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId, outcome: { kind: "unknown" } }] });
  stage.pass(50);
  stage.answerAll(stage.dispatches.at(-1) as Dispatched, { verdict: fails() });
  for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift()) stage.shadowVerdicts(run, fails());
  desk.close();
  await desk.record();
  expect(await title()).toBe("Run did not succeed");
});

test("a claim that has expired is gone", async () => {
  const { desk, requestId, title } = await reviewOf((each) => each.hold());
  await desk.quarantine.claim(requestId, ADA);
  expect(await title()).toBe("Claimed");
  const expired = { to: "claimed", claimedUntil: new Date(0) } as const;
  await manager.database.answering((store) => store.quarantine.transition(requestId, ["claimed"], expired));
  expect(await title()).toBe("New");
  const totalIn = async (state: "new" | "claimed") =>
    (await desk.quarantine.list({ idPrefix: requestId, states: [state], limit: 1 })).total;
  expect([await totalIn("new"), await totalIn("claimed")]).toEqual([1, 0]);
});

test.each([
  ["declined", BOB],
  ["withdrawn", ADA],
] as const)("a release that was %s says so, with who did it and why", async (how, actor) => {
  const { desk, requestId, decide, title } = await reviewOf((each) => each.hold());
  await desk.quarantine.twoPersonRule.set(["rule"], "ada");
  await decide("release");
  const approvals = new Approvals({
    quarantine: desk.quarantine,
    repairs: { awaitingApproval: [] } as never,
    erasures: { awaitingApproval: [] } as never,
  });
  const [{ id: approvalId = "" } = {}] = await desk.quarantine.asks.list([requestId]);
  await approvals.answer(how, { approvalId, reason: "wrong account" }, actor);
  expect(await title()).toBe(`Release ${how}`);
  const { who, summary } = await desk.quarantine.item(requestId);
  expect(who.returned).toMatchObject({ how, by: actor.name, reason: "wrong account" });
  expect(summary).toBe(`Release ${how}: it matched the rule "large"`);
});
