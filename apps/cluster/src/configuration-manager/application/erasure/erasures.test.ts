import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { Approvals } from "../../quarantine/approvals/approvals.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { FIRST_AT, REPLICAS } from "../history/stored-history.test-support.ts";
import { ada, Clinic, DAY_MS, emptyStore } from "./clinic.test-support.ts";
import type { Erasures } from "./erasures.ts";
import { fitting } from "./orders.ts";

let database: TestDatabase;
let clinic: Clinic;
let erasures: Erasures;
beforeAll(async () => {
  database = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => database.stop());
beforeEach(async () => {
  clinic = new Clinic(await emptyStore(database));
  for (const id of ["a", "b"]) clinic.register(id);
  erasures = await clinic.open();
});

const waiting = async () => (await erasures.waiting({ limit: 100 })).deletions.map(({ object }) => object).sort();
const erase = (selection: Parameters<Erasures["run"]>[0]["selection"], previewId?: string) =>
  erasures.run({ selection, reason: "on request", previewId }, ada);
const OF_A = ["$credential/a 1", "user/a 1"];

describe("the waiting period", () => {
  test("a deleted account is erased after 30 days and no earlier, with its requests", async () => {
    clinic.leave("a");
    await clinic.pass(28.9 * DAY_MS);
    expect([await waiting(), clinic.erased]).toEqual([["$credential/a", "user/a"], []]);
    await clinic.pass(0.2 * DAY_MS);
    expect([await waiting(), clinic.erased]).toEqual([[], OF_A]);
    expect(clinic.orders[0]?.principals).toEqual(["user:a"]);
    expect(await erasures.list({ limit: 9 })).toMatchObject([{ state: "done", receipt: { confirmedBy: REPLICAS } }]);
  });

  test("only sensitive types that do not keep their history wait, also if the object is created again", async () => {
    for (const value of [{ text: "x" }, null, { text: "y" }])
      clinic.add({ writes: { "note/1/a": value, "invoice/a": value, "room/1": value } });
    await clinic.pass(31 * DAY_MS);
    expect(clinic.erased).toEqual(["note/1/a 1"]);
    expect(clinic.orders[0]?.principals).toEqual([]);
  });

  test("an account that is anonymised loses its earlier values", async () => {
    clinic.add({ operation: "leave", writes: { "user/a": { id: "nobody" }, "$credential/a": null } });
    await clinic.pass(31 * DAY_MS);
    expect(clinic.erased).toEqual(OF_A);
  });

  test("a repair that brings it back ends the wait, even while the replicas plan", async () => {
    const repair = (id: string) =>
      clinic.add({
        operation: "$repair",
        writes: { [`user/${id}`]: { id }, [`$credential/${id}`]: { verifier: "v" } },
      });
    for (const id of ["a", "b"]) clinic.leave(id);
    await clinic.pass();
    repair("a");
    clinic.whilePlanning = () => repair("b");
    await clinic.pass(31 * DAY_MS);
    expect([await waiting(), clinic.erased]).toEqual([[], []]);
    expect(await erasures.list({ limit: 9 })).toMatchObject([{ state: "cancelled", objectCount: 2 }]);
  });

  test("what falls due within a day shares a pass", async () => {
    clinic.register("c");
    for (const id of ["a", "b", "c"]) clinic.leave(id);
    clinic.now = FIRST_AT + 4_500;
    await clinic.pass(30 * DAY_MS);
    await clinic.pass(0.9 * DAY_MS);
    expect(clinic.erased).toEqual(OF_A);
    await clinic.pass(0.2 * DAY_MS);
    expect(clinic.orders.map(({ principals }) => principals)).toEqual([["user:a"], ["user:b", "user:c"]]);
  });

  test("a hold keeps only its user, who is erased as soon as it ends", async () => {
    for (const id of ["a", "b"]) clinic.leave(id);
    clinic.held.add("user:b");
    await clinic.pass(31 * DAY_MS);
    expect(clinic.erased).toEqual(OF_A);
    expect((await erasures.waiting({ user: "b", limit: 1 })).deletions[0]?.kept?.text).toBe("A court wants it.");
    clinic.held.clear();
    await clinic.pass(3_600_000);
    expect(await waiting()).toEqual([]);
  });

  test.each(["before", "during"])(
    "a hold placed %s the planning keeps what its user's requests involve",
    async (when) => {
      for (const id of ["a", "b"]) clinic.leave(id);
      clinic.involvements = [{ object: "user/b", principal: "user:eve" }];
      if (when === "before") clinic.held.add("user:eve");
      else clinic.whilePlanning = () => clinic.held.add("user:eve");
      await clinic.pass(31 * DAY_MS);
      await clinic.pass();
      expect([await waiting(), clinic.erased]).toEqual([
        ["user/b"],
        ["$credential/a 1", "$credential/b 1", "user/a 1"],
      ]);
      expect((await erasures.waiting({ limit: 1 })).deletions[0]?.kept?.text).toBe("A court wants it.");
      clinic.whilePlanning = () => undefined;
      clinic.held.clear();
      await clinic.pass(3_600_000);
      expect(await waiting()).toEqual([]);
    },
  );

  test("what a held user's requests involve stays out of a preview, and out of an order that had none", async () => {
    clinic.leave("a");
    clinic.involvements = [{ object: "user/a", principal: "user:eve" }];
    clinic.held.add("user:eve");
    const { objects, kept } = await erasures.preview({ selection: { users: ["a"] } });
    expect([objects, kept]).toMatchObject([[{ object: "$credential/a" }], [{ object: "user/a", why: "held" }]]);
    erasures = await clinic.open();
    const { id } = await erase({ users: ["a"] });
    await clinic.pass();
    expect(clinic.erased).toEqual(["$credential/a 1"]);
    expect(await erasures.show(id)).toMatchObject({
      state: "done",
      notice: expect.stringContaining("A court wants it."),
    });
  });

  test.each([
    ["the period is 0", { delayMs: () => 0 }],
    ["the regulator's clock is unknown", { agreedTime: () => undefined }],
    ["it was deleted before the upgrade", { since: () => FIRST_AT + 3_500 }],
  ])("nothing is erased unasked if %s", async (_, parts) => {
    clinic.leave("a");
    erasures = await clinic.open(parts);
    await clinic.pass(99 * DAY_MS);
    expect(clinic.erased).toEqual([]);
    await erase({ deleted: true });
    await clinic.pass();
    expect([await waiting(), clinic.erased]).toEqual([[], OF_A]);
    await expect(erase({ deleted: true })).rejects.toThrow("nothing to erase");
  });

  test("history is read only from the last quiet slot, and one lying replica hides no deletion", async () => {
    for (let round = 0; round < 3; round++) {
      clinic.add({ writes: { "note/1/a": { text: String(round) } } });
      await clinic.pass(10_000);
    }
    expect(clinic.reads).toEqual([]);
    clinic.leave("a");
    Object.assign(clinic.reports[0] ?? {}, { appliedThrough: 1e9, lastDeletionSlot: 0 });
    await clinic.pass(31 * DAY_MS);
    expect([clinic.reads, clinic.erased]).toEqual([["from 6.0"], OF_A]);
  });

  test("a restore forgets the deletions that only the backup's database has", async () => {
    clinic.leave("a");
    await clinic.pass();
    clinic = new Clinic(await database.database.answering(async (store) => store));
    for (const id of ["a", "b"]) clinic.register(id);
    clinic.leave("b");
    erasures = await clinic.open({ restoredAt: FIRST_AT + 2_500 });
    expect(await waiting()).toEqual(["$credential/b", "user/b"]);
  });
});

describe("an administrator's erasure", () => {
  test("the preview names what goes, what stays and the backups that hold it, and the order does just that", async () => {
    for (const text of ["x", "y"])
      clinic.add({ writes: { "note/1/c": { text }, "note/1/b": { text }, "invoice/c": { text } } });
    clinic.register("c");
    clinic.leave("c");
    const backup = (name: string, second: number) => ({
      kind: "backup" as const,
      name,
      at: new Date(FIRST_AT + second * 1_000).toISOString(),
    });
    clinic.copies = [backup("before", 2.5), backup("with", 4.5)];
    const preview = await erasures.preview({ selection: { users: ["c"] } });
    expect(preview.kept.map(({ object, why }) => `${object} ${why}`)).toEqual([
      "invoice/c current",
      "invoice/c keeps-history",
      "note/1/c current",
    ]);
    const { id } = await erase({ users: ["c"] }, preview.previewId);
    await clinic.pass();
    expect(clinic.erased).toEqual(["$credential/c 1", "note/1/c 1", "user/c 1"]);
    clinic.copies.push(backup("after", 1e6));
    const { objects, copies, receipt } = await erasures.show(id);
    expect([objects, copies, receipt?.versions]).toEqual([preview.objects, preview.copies, preview.versions]);
    expect(copies.map(({ name }) => name)).toEqual(["with"]);
    expect(JSON.stringify(clinic.audited)).not.toContain("note/");
  });

  test("a stale preview, a second click and an unknown name erase nothing", async () => {
    clinic.add({ writes: { "user/a": { id: "a2" } } });
    const { previewId } = await erasures.preview({ selection: { users: ["a"] } });
    clinic.leave("a");
    await expect(erase({ users: ["a"] }, previewId)).rejects.toThrow("changed since the preview");
    const clicks = await Promise.allSettled([erase({ users: ["a"] }), erase({ users: ["a"] })]);
    expect(clicks.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
    await expect(erase({ users: ["b", "zelda"] })).rejects.toThrow(/^(?!.*zelda).*2 of 2/);
    await expect(erase({ objects: ["user/zelda"] })).rejects.toThrow(/^(?!.*zelda).*never existed/);
    await expect(erase({ objects: ["user/b"] })).rejects.toThrow("still exists");
  });

  test("there is no receipt until every replica has confirmed, and the orders of that time share the next pass", async () => {
    clinic.register("c");
    for (const id of ["a", "b", "c"]) clinic.leave(id);
    clinic.unconfirmed = ["state-replica-3"];
    const { id } = await erase({ users: ["a"] });
    await clinic.pass();
    expect(await erasures.show(id)).toMatchObject({
      state: "running",
      receipt: null,
      progress: expect.stringContaining("state-replica-3"),
    });
    for (const user of ["b", "c"]) await erase({ users: [user] });
    clinic.unconfirmed = [];
    await clinic.pass();
    expect((await erasures.list({ limit: 9 })).map(({ state }) => state)).toEqual(["done", "done", "done"]);
    expect(clinic.orders).toHaveLength(2);
  });

  test("a hold that is placed while the replicas plan still counts", async () => {
    for (const id of ["a", "b"]) clinic.leave(id);
    clinic.whilePlanning = () => clinic.held.add("user:b");
    const { id } = await erase({ users: ["a", "b"] });
    await clinic.pass();
    expect([clinic.erased, clinic.orders[0]?.principals]).toEqual([OF_A, ["user:a"]]);
    expect((await erasures.show(id)).notice).toContain("A court wants it.");
  });

  test("under the two-person rule it waits for somebody else, also across a restart", async () => {
    for (const id of ["a", "b"]) clinic.leave(id);
    clinic.needsTwoPersons = true;
    const [first, second] = [await erase({ users: ["a"] }), await erase({ users: ["b"] })];
    erasures = await clinic.open();
    await clinic.pass();
    const others = { quarantine: { asks: { list: async () => [] } }, repairs: { awaitingApproval: [] } };
    const approvals = new Approvals({ ...others, erasures } as never);
    const answer = (outcome: "approved" | "declined", { id }: { id: string }, name: string) =>
      approvals.answer(outcome, { approvalId: `erasure-${id}`, reason: "checked" }, { ...ada, name });
    await expect(answer("approved", first, "ada")).rejects.toThrow("yourself");
    expect(clinic.erased).toEqual([]);
    await answer("approved", first, "ben");
    await answer("declined", second, "ben");
    await expect(answer("approved", second, "ben")).rejects.toThrow("nothing with this ID");
    await clinic.pass();
    expect(clinic.erased).toEqual(OF_A);
    expect(await erasures.show(first.id)).toMatchObject({ state: "done", approvedBy: "ben" });
  });

  test.each([30, 0])(
    "an undelivered effect does not stop it, and goes after delivery (period: %i days)",
    async (days) => {
      erasures = await clinic.open({ delayMs: () => days * DAY_MS });
      clinic.add({ writes: { "$effect/1": { to: "a" } } });
      clinic.leave("a");
      clinic.undelivered = ["$effect/1"];
      await erase({ users: ["a"] });
      await clinic.pass();
      clinic.undelivered = [];
      await clinic.pass(DAY_MS);
      expect([await waiting(), clinic.erased]).toEqual([["$effect/1"], OF_A]);
      clinic.add({ writes: { "$effect/1": null } });
      await clinic.pass(DAY_MS);
      expect([await waiting(), clinic.erased]).toEqual([[], ["$credential/a 1", "$effect/1 1", "user/a 1"]]);
    },
  );

  test("a replay says what the restore has brought back, and skips what the backup never had", async () => {
    const replay = ["user/a", "$credential/a", "user/later"].map((object) => ({ object, through: 1, user: null }));
    const { kept, objectCount } = await erasures.preview({ selection: { replay } });
    expect([objectCount, kept.map(({ why }) => why)]).toEqual([0, ["restored", "restored"]]);
    clinic.add({ writes: { "user/a": { id: "a2" } } });
    clinic.leave("a");
    await erase({ replay });
    await clinic.pass();
    expect([clinic.erased, clinic.orders[0]?.principals]).toEqual([["$credential/a 1", "user/a 2"], ["user:a"]]);
  });
});

test("an order has no more names than the masters take", () => {
  const targets = (length: number) =>
    Array.from({ length: 9_000 }, (_, at) => ({ object: `a/${at}`.padEnd(length, "x"), through: 1, user: null }));
  expect([fitting(targets(10)).length, fitting(targets(512)).length]).toEqual([5_000, 1_024]);
});
