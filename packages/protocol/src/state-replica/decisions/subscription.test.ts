import { ZERO_DIGEST } from "@redoubt/shared";
import { expect, it } from "vitest";
import { genesisOrder, MASTERS, MEMBERS, slot, ToyHolder, verified } from "../../testing/toy.test-support.ts";
import { type Member, readyMember } from "../member.test-support.ts";

function nextSubscription(member: Member) {
  member.clear();
  member.wait(301);
  return member.sent("state-master", "follow")[0];
}

it("a replica that must install a snapshot says that it has no room for decisions", () => {
  const member = readyMember(MEMBERS[2], true, { keepsEverything: true });
  const horizon = { slot: 90, at: 0, admittedThrough: 0, digest: ZERO_DIGEST, bytes: 100, manifestBytes: 10 };
  member.receive(MASTERS[0], { kind: "stream", after: 90, through: 90, slots: [], primary: MASTERS[0], horizon });
  expect(nextSubscription(member)).toMatchObject({ after: 3, isFull: true });
});

it("a replica whose queue is full says so, until the missing change has arrived", () => {
  const member = readyMember();
  const missing = new ToyHolder().change(genesisOrder(["account/1"]), { "account/1": 100 });
  member.decide(slot(4, verified(missing)), ...Array.from({ length: 4_095 }, (_, index) => slot(5 + index)));
  expect(nextSubscription(member)).toMatchObject({ after: 4_099, isFull: true });
  member.clear();
  member.receive(MEMBERS[0], { kind: "changes", batches: [[missing]] });
  expect(member.sent("state-master", "follow")[0]).toEqual({ kind: "follow", after: 4_099, restarted: false });
});
