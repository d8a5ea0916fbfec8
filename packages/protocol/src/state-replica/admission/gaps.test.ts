import type { ChangeRecord } from "@redoubt/shared";
import { expect, test } from "vitest";
import { genesisOrder, opened, order, slot, ToyHolder, verified } from "../../testing/toy.test-support.ts";
import { type Member, readyMember } from "../member.test-support.ts";

/** The acts that the member reports when it misses a change. The masters hear of the gap in any case. */
function actsAfterGap(before: (member: Member, missed: ChangeRecord) => void): unknown[] {
  const member = readyMember();
  const holder = new ToyHolder();
  const deposit = (balance: number) =>
    holder.change(order({ to: 1, amount: 1 }, { operation: "deposit", key: `k${balance}` }), { "account/1": balance });
  member.change(holder.change(genesisOrder(["account/1"]), { "account/1": 100 }));
  before(member, deposit(101));
  member.key();
  member.change(deposit(102));
  member.wait(260);
  expect(member.sent("state-master", "gap")).not.toEqual([]);
  return member.sent("traffic-regulator", "refusalReport").map(({ act }) => act);
}

test("a member reports the sender of a change whose predecessor never comes", () => {
  expect(actsAfterGap(() => undefined)).toEqual(["partial-multicast"]);
});

test("a member that has just restarted blames nobody for what it missed", () => {
  expect(actsAfterGap((member) => member.restart())).toEqual([]);
});

test("a member that lags behind the end of the epoch blames nobody", () => {
  expect(actsAfterGap((member, missed) => member.decide(slot(4, verified(missed)), slot(5, opened(5))))).toEqual([]);
});

test("a restart excuses the sender only until the member has had time to catch up", () => {
  const acts = actsAfterGap((member) => {
    member.restart();
    member.wait(10_000);
  });
  expect(acts).toEqual(["partial-multicast"]);
});
