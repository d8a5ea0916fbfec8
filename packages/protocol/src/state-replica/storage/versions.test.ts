import { describe, expect, it } from "vitest";
import { MemoryRows } from "../../store/row-store.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import {
  EXECUTION_SERVER,
  genesisOrder,
  MASTERS,
  MEMBERS,
  order,
  slot,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { buildSnapshot } from "../horizon/snapshot-builder.ts";
import { type Member, readyMember } from "../member.test-support.ts";

const deposit = (to: number, key: string) => order({ to, amount: 1 }, { operation: "deposit", key });

/** Two changes have overtaken the first version of account/1, whose record is on the disk only. */
function overtakenMember() {
  const member = readyMember(MEMBERS[2], true, { keepsEverything: true });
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

/** The member's snapshot at a mark in this slot, which must be its last. */
function snapshotOf({ journal }: Member, at: number) {
  const plan = { slot: at, through: journal.length, abandoned: [] };
  const building = buildSnapshot(nodeHasher, plan, { rows: new MemoryRows(), filterBytes: 64 });
  const stretch = { first: 0, next: journal.length, bytes: 0, damaged: [], recordAt: (n: number) => journal[n] };
  const written: Uint8Array[] = [];
  let next = building.next(undefined);
  for (; !next.done; next = building.next(stretch)) if (next.value.kind === "write") written.push(next.value.bytes);
  if (next.value.kind !== "built") throw new Error(next.value.kind);
  return { name: next.value.snapshot, file: Buffer.concat(written) };
}

/** Moves the horizon past the whole journal, and acts as the disk until the member has dropped its history. */
function moveHorizon(member: Member): void {
  const through = member.through + 1;
  member.decide(slot(through, { kind: "marked" }));
  const { name, file } = snapshotOf(member, through);
  const horizon = { ...name, at: 0, admittedThrough: 0 };
  member.clear();
  member.receive(MASTERS[0], { kind: "stream", after: through, through, slots: [], primary: MASTERS[0], horizon });
  // The answers append further effects, which this loop reaches too.
  for (const effect of member.effects) {
    if (effect.kind !== "readSnapshot" && effect.kind !== "commitSnapshot") continue;
    const bytes = effect.kind === "readSnapshot" ? file.subarray(effect.offset).subarray(0, effect.length) : file;
    member.step({ kind: "snapshotDone", token: effect.token, bytes, now: member.now, wall: member.now });
  }
  expect(member.effects.map(({ kind }) => kind)).toContain("dropHistory");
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

  it("is no longer served once the horizon has passed it", () => {
    const { member, fetchFirst } = overtakenMember();
    moveHorizon(member);
    expect(fetchFirst() ?? []).not.toContain("100");
  });
});
