import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { HOLD_MS, ReviewWorld } from "../../../../fixtures/review-world.test-support.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { idsOf } from "../review/release-asks.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

const STEPS_MIN = 300;
const STEPS_MAX = 3_000;
const SITUATIONS = new Set(["ran", "approved", "skipped", "insisted", "outdated preview", "disabled asker", "expired"]);

/** Dialogs stay open while other things happen, until every situation has occurred. The seed is `PROPERTY_SEED`. */
async function interleave(world: ReviewWorld): Promise<void> {
  const numbers = await fc.sample(fc.noBias(fc.nat()), { numRuns: 10 * STEPS_MAX });
  const below = (count: number): number => (numbers.pop() ?? 0) % count;
  const pick = <Each>(all: readonly Each[]): Each => all[below(all.length)] as Each;
  const take = <Each>(all: Each[]): Each => all.splice(below(all.length), 1)[0] as Each;
  const { twoPersonRule, asks } = world.desk.quarantine;
  const clients = [await world.addClient(), await world.addClient()];
  const staff = [world.hire(), world.hire(), world.hire()];
  const buttons: (() => Promise<void>)[] = [];
  const hold = () => world.hold(pick(clients));
  const press = async () => buttons.length > 0 && take(buttons)();
  const preview = async () => {
    const requestIds = [...world.waiting.keys()].filter(() => below(3) === 0).slice(0, 3);
    const kind = below(6) === 0 ? "reject" : "release";
    if (requestIds.length > 0)
      buttons.push(await world.open({ actor: pick(staff), kind, requestIds, insist: below(3) === 0 }));
  };
  const approve = async () => {
    const ask = pick(await asks.list());
    if (!ask) return;
    const asked = { kind: "release", requestIds: idsOf(ask.rows), approvalId: ask.id } as const;
    buttons.push(await world.open({ ...asked, actor: pick(staff), insist: below(2) === 0 }));
  };
  const revoke = async () => {
    await world.revoke(take(clients));
    clients.push(await world.addClient());
  };
  const disable = () => {
    world.disable(take(staff));
    staff.push(world.hire());
  };
  const switchRule = () => twoPersonRule.set(twoPersonRule.reasons.length > 0 ? [] : ["rule"], "local");
  const wait = () => {
    if (below(4) === 0) world.restartReminders();
    return world.pass(5_000 * (1 + below(3)));
  };
  const weighted: [() => unknown, number][] = [
    [hold, 6],
    [preview, 4],
    [approve, 3],
    [press, 8],
    [wait, 2],
    [revoke, 1],
    [disable, 2],
    [switchRule, 2],
  ];
  const steps = weighted.flatMap(([step, weight]) => Array.from({ length: weight }, () => step));
  for (let count = 0; count < (world.reached.size < SITUATIONS.size ? STEPS_MAX : STEPS_MIN); count++)
    await pick(steps)();
  await world.pass(HOLD_MS + 5_000);
}

test("nothing runs that its reviewer was not shown, and every hold is announced before it expires", async () => {
  const world = new ReviewWorld(manager);
  await interleave(world);
  expect([...new Set(world.violations)]).toEqual([]);
  expect(world.waiting.size).toBe(0);
  expect(world.reached).toEqual(SITUATIONS);
}, 120_000);

test("a reminder counts what still waits, is sent once despite a restart, and ends with the outcome", async () => {
  const world = new ReviewWorld(manager);
  const client = await world.addClient();
  const rejection = { actor: world.hire(), kind: "reject", insist: false } as const;
  const [first, second] = [await world.hold(client), await world.hold(client), await world.hold(client)];
  await (await world.open({ ...rejection, requestIds: [first] }))();
  await world.pass(35_000);
  world.restartReminders();
  await (await world.open({ ...rejection, requestIds: [second] }))();
  await world.pass(30_000);
  expect(world.messages.filter((text) => text.startsWith("Held requests still await review"))).toEqual([
    expect.stringMatching(/: 2 were waiting on .* the first is rejected on/),
    expect.stringContaining("1 decided in time, 1 expired without a review"),
  ]);
});

test("a released request is cancelled if its key is revoked before its turn, unless the reviewer knew", async () => {
  const world = new ReviewWorld(manager);
  const [honest, known, stolen] = [await world.addClient(), await world.addClient(), await world.addClient()];
  const requestIds = [await world.hold(honest), await world.hold(known), await world.hold(stolen)];
  await world.revoke(known);
  await (await world.open({ actor: world.hire(), kind: "release", requestIds, insist: true }))();
  await world.revoke(stolen);
  const cancelled = () => [...world.desk.cancelled].filter((id) => requestIds.includes(id));
  await expect.poll(cancelled, { timeout: 20_000 }).toEqual([requestIds[2]]);
}, 30_000);
