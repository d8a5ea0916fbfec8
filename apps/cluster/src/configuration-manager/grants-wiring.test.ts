import { afterAll, beforeAll, expect, test } from "vitest";
import { recordingPort } from "../../fixtures/recording-port.ts";
import { person, ReviewDesk } from "../../fixtures/review-desk.test-support.ts";
import { Grants } from "./access/staff/grants.ts";
import { ApiTokens } from "./access/tokens/api-tokens.ts";
import type { Role } from "./api/actor.ts";
import { grantsOf } from "./grants-wiring.ts";
import { Approvals } from "./quarantine/approvals/approvals.ts";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "./testing/manager-database.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

test("what a user has created ends with the access that it needs, also after an interruption", async () => {
  const ada = person("ada", "admin");
  const desk = new ReviewDesk(manager);
  const { quarantine, staff } = desk;
  const tokens = new ApiTokens(manager.database);
  const users = new Map<string, Role | null>([["ada", "admin"]]);
  staff.use({ roster: async () => users }, tokens);
  for (const role of ["admin", "reviewer", "viewer"] as const)
    await tokens.create({ name: role, role, lifetimeSeconds: null }, ada);
  await tokens.create({ name: "service", role: "admin", lifetimeSeconds: null }, person("local", "admin"));
  await quarantine.twoPersonRule.set(["rule"], "ada");
  const [asked, claimed] = [desk.idOf(desk.hold()), desk.idOf(desk.hold())];
  await desk.record();
  await quarantine.release({ requestId: asked, reason: "honest", rerun: false }, ada);
  await quarantine.claim(claimed, person("ben", "reviewer"));
  expect((await quarantine.claim(claimed, ada)).effects).toContain("This replaces the claim of ben.");

  const invitations = [{ name: "host-9", invitedBy: "token:admin" }];
  const joining = { list: () => ({ invitations }), withdraw: () => invitations.pop() } as never;
  const links = [{ id: "1", email: "eve", by: "ada" }];
  let isDown = true;
  const people = {
    links: async () => links,
    revokeLink: async () => (isDown ? Promise.reject(new Error("down")) : void links.pop()),
  };
  const approvals = new Approvals({
    quarantine,
    repairs: { awaitingApproval: [] } as never,
    erasures: { awaitingApproval: [] } as never,
  });
  const { port, audited } = recordingPort();
  const list = (owners: readonly string[]) =>
    grantsOf({ ...manager, joining, quarantine }, { tokens, people, approvals }, owners);
  const grants = new Grants({ feed: manager.feed, log: quietLog, staff, audit: port.audit, list });
  await grants.poll(0);
  expect(audited).toEqual([]);

  expect(await grants.preview("ada", "reviewer")).toEqual([
    "the API token admin",
    "the password link for eve",
    "the invitation of the node host-9",
  ]);
  users.set("ada", "reviewer");
  await expect(grants.endFor("ada", "reviewer")).rejects.toThrow("keeps trying");
  expect([links.length, invitations.length]).toEqual([1, 0]);
  isDown = false;
  await grants.poll(1);
  expect([links.length, (await approvals.all()).length]).toEqual([0, 1]);

  const ended = await grants.preview("ada", null);
  expect(await grants.endFor("ada", null)).toEqual({ ended });
  expect(await new ApiTokens(manager.database).activeActors()).toEqual(new Set(["token:service"]));
  for (const requestId of [asked, claimed])
    expect(await quarantine.item(requestId)).toMatchObject({ state: "new", claimedBy: null });
  expect(audited.slice(-4).map(({ summary }) => summary)).toEqual(ended.map((title) => `End ${title}`));
});
