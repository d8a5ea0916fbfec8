import type { ChangeDescription, ChangeRecord, Digest } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import {
  digestOf,
  EXECUTION_SERVER,
  genesisOrder,
  MEMBERS,
  opened,
  order,
  requestIdOf,
  settled,
  slot,
  summaryOf,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { type Member, readyMember } from "../member.test-support.ts";
import { AbortedChanges } from "./aborted-changes.ts";
import { storedBatch } from "./stored-batch.ts";

const deposit = (to: number, key: string) => order({ to, amount: 1 }, { operation: "deposit", key });
const condemned = (epoch: number, record: ChangeRecord) => ({
  ...opened(epoch),
  invalid: [{ digest: digestOf(record), requestId: requestIdOf(record), attempt: 1 }],
});

/** One verified change, a poisoned one that tests found wrong, and one that follows it. */
function afterAttack() {
  const member = readyMember();
  const holder = new ToyHolder();
  const base = holder.change(genesisOrder(["account/1", "account/2"]), { "account/1": 100, "account/2": 100 });
  const poison = holder.change(deposit(1, "poison"), { "account/1": 1_000_000 });
  const follower = holder.change(deposit(1, "follower"), { "account/1": 1_000_001 });
  for (const record of [base, poison, follower]) member.change(record);
  member.decide(slot(4, verified(base)), slot(5, condemned(5, poison)), slot(6, settled(5)));
  member.clear();
  return { member, holder, base, poison, follower };
}

function ask(member: Member, about: Record<string, unknown> = {}): readonly ChangeDescription[] {
  member.clear();
  const message = { kind: "describeChanges", query: "q", limit: 50, reads: false, verified: [], ...about } as const;
  member.receive("configuration-manager-1", message);
  return member.sent("configuration-manager", "changesDescription")[0]?.changes ?? [];
}

describe("a compromised server's aborted writes are listed", () => {
  it("with the decision that aborted them, and distinguished from their successors", () => {
    const { member, poison, follower } = afterAttack();
    expect(ask(member)).toMatchObject([
      { digest: digestOf(follower), status: "invalid", end: { cause: "follows", slot: 6 } },
      {
        digest: digestOf(poison),
        status: "invalid",
        executionServer: EXECUTION_SERVER,
        operation: "deposit",
        end: { cause: "failed", slot: 6 },
        writes: [{ object: "account/1", number: 2 }],
        reads: [],
      },
    ]);
  });

  it("after a restart too, from the journal as from a checkpoint, with its bytes read from the disk", () => {
    const { member } = afterAttack();
    const told = ask(member);
    const checkpoint = member.checkpoint();
    member.restart();
    expect(ask(member)).toEqual(told);
    member.restartFrom(checkpoint);
    expect(ask(member)).toEqual(told);
    member.clear();
    member.receive("configuration-manager-1", { kind: "describeObject", query: "q", object: "account/1" });
    const [description] = member.sent("configuration-manager", "objectDescription");
    expect(description?.versions.map(({ number, status, end }) => [number, status, end?.cause])).toEqual([
      [1, "verified", undefined],
      [2, "invalid", "failed"],
      [3, "invalid", "follows"],
    ]);
    expect(description?.versions[1]?.c1).toBe(told[1]?.writes[0]?.c1);
  });

  it("with the stored bytes of only the version whose C1 is asked for", () => {
    const { member } = afterAttack();
    const describeWith = (bytesOf: Digest | undefined) => {
      member.clear();
      const question = { kind: "describeObject", query: "q", object: "account/1" } as const;
      member.receive("configuration-manager-1", bytesOf ? { ...question, bytesOf } : question);
      return member.sent("configuration-manager", "objectDescription")[0]?.versions ?? [];
    };
    const versions = describeWith(undefined);
    expect(versions.map(({ bytes }) => bytes)).toEqual([undefined, undefined, undefined]);
    for (const { c1 } of versions)
      expect(describeWith(c1).flatMap((each) => (each.bytes === undefined ? [] : [each.c1]))).toEqual([c1]);
  });

  it("by server, request, time and slot", () => {
    const { member, poison } = afterAttack();
    expect(ask(member, { executionServer: "execution-server-9" })).toEqual([]);
    expect(ask(member, { requestId: requestIdOf(poison) })).toHaveLength(1);
    expect(ask(member, { throughSlot: 5 })).toEqual([]);
    const at = ask(member)[0]?.end?.at ?? 0;
    expect(ask(member, { from: at, to: at })).toHaveLength(2);
    expect(ask(member, { from: at + 1 })).toEqual([]);
    expect(ask(member, { limit: 1 })).toHaveLength(1);
  });

  it("beside pending changes, and with the reads of verified ones from disk", () => {
    const member = readyMember(MEMBERS[2], true, { memory: { headBytesMax: 1, recordBytesMax: 1 } });
    const holder = new ToyHolder();
    const base = holder.change(genesisOrder(["account/1"]), { "account/1": 100 });
    const first = holder.change(deposit(1, "a"), { "account/1": 101 });
    const second = holder.change(deposit(1, "b"), { "account/1": 102 });
    for (const record of [base, first, second]) member.change(record);
    member.decide(slot(4, verified(base)), slot(5, verified(first)));
    const told = ask(member, { reads: true, verified: [requestIdOf(first)] });
    expect(told).toMatchObject([
      { digest: digestOf(second), status: "pending", reads: second.reads },
      { digest: digestOf(first), status: "verified", reads: first.reads },
    ]);
    expect(first.reads).not.toEqual([]);
    expect(ask(member, { limit: 0, reads: true, verified: [requestIdOf(first)] })).toMatchObject([told[1]]);
  });
});

it("a poisoned change stays on record however many are aborted with it, and the list is bounded", () => {
  const { member, poison } = afterAttack();
  const [, failed] = member.core.endedChanges;
  const ended = new AbortedChanges();
  ended.condemn([{ digest: digestOf(poison), requestId: requestIdOf(poison), attempt: 1 }]);
  const stored = storedBatch([poison], summaryOf(poison), { number: 1, parents: [] });
  const entry = (digest: string, follows: string) => {
    const batch = { ...stored, digest, summary: { links: [{ follows }] } };
    return { ...batch, entries: stored.entries.map((each) => ({ ...each, batch })) };
  };
  const followers = Array.from({ length: 3_000 }, (_, index) => entry(`f${index}`, digestOf(poison)));
  const dropped = [entry(digestOf(poison), "verified"), ...followers].reverse();
  ended.add(dropped as never, "unsettled", { slot: 9, at: 9, decisions: [] });
  const kept = ended.newestFirst();
  expect(kept).toHaveLength(1 + 1_024);
  expect(kept.filter(({ end }) => end.cause === "failed")).toMatchObject([{ digest: failed?.digest }]);
});
