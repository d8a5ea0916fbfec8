import { describe, expect, it } from "vitest";
import { EXECUTION_SERVER, genesisOrder, order, slot, ToyHolder, verified } from "../../testing/toy.test-support.ts";
import { readyMember } from "../member.test-support.ts";

const deposit = (to: number, key: string) => order({ to, amount: 1 }, { operation: "deposit", key });

/** Two changes have overtaken the first version of account/1, whose record is on the disk only. */
function overtakenMember() {
  const member = readyMember();
  const holder = new ToyHolder();
  const first = holder.change(genesisOrder(["account/1"]), { "account/1": 100 });
  member.change(first);
  member.decide(slot(4, verified(first)));
  member.restartFrom(member.checkpoint());
  member.key();
  const second = holder.change(deposit(1, "a"), { "account/1": 101 });
  const third = holder.change(deposit(1, "b"), { "account/1": 102 });
  member.change(second);
  member.change(third);
  member.decide(slot(5, verified(second)), slot(6, verified(third)));
  member.answersReads = false;
  const fetchFirst = (account = 1) => {
    const { ticket, input } = deposit(account, "fetch");
    const at = second.writes.map(({ parent }) => ({ object: `account/${account}`, ...parent }));
    member.clear();
    member.receive(EXECUTION_SERVER, { kind: "fetch", fetch: "f", ticket, input, objects: [], at });
    return member.sent("execution-server", "fetched")[0]?.objects.map(({ version }) => version?.bytes);
  };
  return { member, fetchFirst };
}

describe("a version that has just been replaced", () => {
  it("is served without reading its record", () => {
    const { member, fetchFirst } = overtakenMember();
    expect(fetchFirst()).toEqual(["100"]);
    expect(member.reads()).toEqual([]);
  });

  it("is not served under the name of another object", () => {
    expect(overtakenMember().fetchFirst(2)).toEqual([undefined]);
  });

  it("is read from its record again after an erasure", () => {
    const { member, fetchFirst } = overtakenMember();
    const effects = member.decide(slot(7, { kind: "erased", number: 1, plan: new Uint8Array() }));
    const { token = 0 } = effects.find((effect) => effect.kind === "erasureJob") ?? {};
    const result = { kind: "rewritten", snapshot: null } as const;
    member.step({ kind: "erasureEnded", token, result, now: member.now, wall: member.now });
    expect(fetchFirst()).toBeUndefined();
    expect(member.reads()).not.toEqual([]);
  });
});
