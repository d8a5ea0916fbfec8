import { afterAll, beforeAll, expect, test } from "vitest";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { Approvals } from "./approvals.ts";
import { ApprovalNotices } from "./notices.ts";
import { person, ReviewDesk } from "../../../../fixtures/review-desk.test-support.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

const [ada, ben, cem] = [person("ada", "approver"), person("ben", "approver"), person("cem", "reviewer")];

/** Ada has asked for the release of a request. */
async function asked(rerun: boolean, isHeld = false) {
  const desk = new ReviewDesk(manager);
  const { quarantine } = desk;
  await quarantine.twoPersonRule.set(["acceptance-test", "rule"], "ada");
  const requestId = desk.idOf(isHeld ? desk.hold() : desk.fail());
  await desk.record();
  const release = (by = ada, again = rerun) => quarantine.release({ requestId, reason: "needed", rerun: again }, by);
  await release();
  const approvals = new Approvals({
    quarantine,
    repairs: { awaitingApproval: [] } as never,
    erasures: { awaitingApproval: [] } as never,
  });
  const [{ approvalId = "", title = "" } = {}] = await approvals.all();
  const answer = (outcome: Parameters<Approvals["answer"]>[0], by = ben) =>
    approvals.answer(outcome, { approvalId, reason: "seen" }, by);
  return { desk, approvals, approvalId, title, release, answer, item: () => quarantine.item(requestId) };
}

test.each([
  [true, "Run 1 request"],
  [false, "Unblock the sender of 1 request"],
])("an approval does what was asked, once (run: %s)", async (rerun, words) => {
  const { desk, title, answer, item } = await asked(rerun);
  expect(title).toBe(words);
  await expect(answer("approved", ada)).rejects.toThrow("yourself");
  expect(desk.stage.core.isBlocked({ principal: "alice" })).toBe(true);
  await answer("approved");
  expect((await item()).run !== null).toBe(rerun);
  expect(desk.stage.core.isBlocked({ principal: "alice" })).toBe(false);
  await expect(answer("approved")).rejects.toThrow("nothing with this ID");
});

test("a release by the approver keeps the run that was asked for, and cannot add one", async () => {
  expect((await (await asked(true)).release(ben, false)).runs).toHaveLength(1);
  const { release } = await asked(false);
  await expect(release(ben, true)).rejects.toThrow("only unblocking was asked");
  expect((await release(ben, false)).runs).toEqual([]);
});

test("after a withdrawal, the old ID cannot approve what is asked next", async () => {
  const { answer, release, item } = await asked(false);
  await expect(answer("withdrawn", cem)).rejects.toThrow("Only ada");
  await answer("withdrawn", ada);
  expect(await item()).toMatchObject({ state: "new", who: { releaseRequestedBy: null } });
  await release(ada, true);
  await expect(answer("approved")).rejects.toThrow("nothing with this ID");
  await release(ben);
});

test("an approval ends when its hold expires", async () => {
  const { desk, approvals, title } = await asked(false, true);
  expect(title).toBe("Run 1 request");
  desk.stage.pass(61_000);
  await desk.record();
  expect(await approvals.all()).toEqual([]);
});

test("approvers get one mail despite a mail outage and a restart, and the asker gets the answer", async () => {
  const { desk, approvals, approvalId, answer } = await asked(true);
  const mails: string[] = [];
  let isDown = true;
  const send = async ({ to, text }: { to: string; text: string }) => {
    if (!isDown) mails.push(`${to}: ${text}`);
    return { kind: isDown ? "retry" : "sent" };
  };
  const list = async () => [ada, ben, cem].map(({ name, role }) => ({ email: name, role, state: "active" }));
  const parts = { ...manager, feed: desk.feed, approvals, people: { list }, mail: { send }, console: { url: "" } };
  const first = new ApprovalNotices(parts as never);
  await first.poll(0);
  expect(first.statusOf(approvalId)).toContain("1 approver could not be mailed");
  expect(await manager.incidents.openOfKind("approval-needed")).toHaveLength(1);
  isDown = false;
  await first.poll(60_000);
  const next = new ApprovalNotices(parts as never);
  await next.poll(0);
  expect(mails).toEqual([`ben: ada asks for your approval: needed\n\n/approvals?id=${approvalId}\n`]);
  await answer("declined");
  await next.poll(1);
  expect(mails.slice(1)).toEqual([expect.stringContaining("ada: What you asked for was declined by ben: seen")]);
  expect(await manager.incidents.openOfKind("approval-needed")).toEqual([]);
});
