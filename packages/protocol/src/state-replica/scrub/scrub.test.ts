import { type Batch, type ChangeRecord, type DamageEvent, type Digest, ZERO_DIGEST } from "@redoubt/shared";
import { beforeEach, describe, expect, test } from "vitest";
import { extendC2, passDigest } from "../../digests.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import {
  digestOf,
  genesisOrder,
  MASTERS,
  MEMBERS,
  opened,
  order,
  primaryRegulator,
  settled,
  slot,
  summaryOf,
  type ToyEntry,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { Member } from "../member.test-support.ts";
import type { StateReplicaConfiguration } from "../types.ts";
import { PERIOD_MS, ScrubbedMember } from "./scrubbed-member.test-support.ts";

let member: ScrubbedMember;
let holder: ToyHolder;
let changes: ChangeRecord[];

/** Genesis of two accounts and two deposits to one of them, all verified but the last `undecided`. */
function fill(settings: Partial<StateReplicaConfiguration> = {}, undecided = 0): void {
  member = new ScrubbedMember(settings);
  member.key();
  member.decide(slot(1, primaryRegulator), slot(2, opened(2)), slot(3, settled(2)));
  holder = new ToyHolder();
  const deposit = (key: string, to: number, value: number) =>
    holder.change(order({ to, amount: 1 }, { operation: "deposit", key }), { [`account/${to}`]: value });
  const genesis = holder.change(genesisOrder(["account/1", "account/2"]), { "account/1": 100, "account/2": 100 });
  changes = [genesis, deposit("a", 1, 101), deposit("b", 1, 102)];
  changes.forEach((record, index) => {
    member.change(record);
    if (index < changes.length - undecided) member.decide(slot(4 + index, verified(record)));
  });
  member.serveDisk();
  member.kept.splice(0);
}

/** C2 as the masters compute it. */
function c2Of(object: string, ...batches: Batch[]): Digest {
  let c2: Digest = ZERO_DIGEST;
  for (const { digest, manifest } of [...changes, ...batches].map(summaryOf))
    for (const write of manifest.flatMap(({ writes }) => writes))
      if (write.object === object) c2 = extendC2(nodeHasher, c2, write.c1, passDigest(nodeHasher, digest));
  return c2;
}

function checksumOf(...batches: Batch[]): string {
  const [one, two] = ["account/1", "account/2"].map((object) => BigInt(`0x${c2Of(object, ...batches)}`));
  return ((one as bigint) ^ (two as bigint)).toString(16).padStart(64, "0");
}

beforeEach(() => fill());

describe("a pass over the disk", () => {
  test("sends all masters the checksum over every object's newest C2", () => {
    member.scrub();
    const [first] = member.checksums();
    expect(first).toMatchObject({ identity: "journal-a", objects: 2, appliedThrough: 6 });
    expect(first?.checksum).toBe(checksumOf());
    expect(member.checksums()).toHaveLength(MASTERS.length);
  });

  test("reads everything from the disk once in a period, and again in the next", () => {
    member.scrub();
    expect(member.readCount).toBe(member.journal.length);
    member.scrub();
    const { now } = member;
    member.scrub();
    expect(member.readCount).toBe(3 * member.journal.length);
    expect(member.now - now).toBe(PERIOD_MS);
  });

  test("leaves pending changes out of C2", () => {
    fill({}, 1);
    member.scrub();
    changes.pop();
    expect(member.checksums()[0]?.checksum).toBe(checksumOf());
  });

  test.each([3, 4, 5])("reports a wrong checksum if decision %i was removed from an intact journal", (nth) => {
    member.journal[member.numberOf("applied", nth)] = { kind: "applied", slot: slot(nth + 1) };
    member.scrub();
    expect(member.checksums()[0]?.checksum).toBe(ZERO_DIGEST);
  });

  test("is spread over its period, within its rate limit", () => {
    fill({ scrubBytesPerSecond: 1_000 });
    member.pass(PERIOD_MS);
    expect(member.plans).toMatchObject([{ withinMs: PERIOD_MS, bytesPerSecondMax: 1_000 }]);
  });

  test("starts half a period to one period after a restart, so that serving comes first", () => {
    member.pass(PERIOD_MS / 5);
    member.restart();
    member.readCount = 0;
    member.kept.splice(0);
    member.pass(PERIOD_MS / 2 - 1);
    expect(member.readCount).toBe(0);
    member.pass(PERIOD_MS / 2 + 1_000);
    expect(member.checksums().length).toBeGreaterThanOrEqual(MASTERS.length);
  });

  test("also runs on a server that restarts more than once per period", () => {
    member.pass(PERIOD_MS);
    const { now } = member;
    while (member.now - now < 8 * PERIOD_MS) {
      member.restart();
      // Less than a period, but more than the delay after a start.
      member.pass(0.75 * PERIOD_MS);
    }
    expect(member.plans.length).toBeGreaterThanOrEqual(4);
  });

  test("is not begun where scrubbing is not configured", () => {
    const plain = new Member(MEMBERS[1]);
    plain.wait(1_000);
    expect(plain.effects.filter(({ kind }) => kind === "readRecord")).toEqual([]);
  });
});

describe("a damaged record", () => {
  beforeEach(() => fill({ memory: { headBytesMax: 1, recordBytesMax: 1 } }));

  /** The first member lies about the parents. */
  const supply = (first: ChangeRecord | undefined, ...others: ChangeRecord[]) => {
    const batch: Batch = [first as ChangeRecord, ...others];
    const { parents = [] } =
      member.journal.filter((each) => "batch" in each).find((each) => each.batch[0] === first) ?? {};
    member.receive(MEMBERS[0], { kind: "changes", batches: [batch] });
    member.receive(MEMBERS[0], { kind: "parents", digest: digestOf(batch), parents: [...parents, null] });
    member.receive(MEMBERS[1], { kind: "parents", digest: digestOf(batch), parents });
    member.serveDisk();
  };

  test("of a verified change is fetched from another member and rewritten, and both events are reported", () => {
    const number = member.numberOf("accepted", 1);
    member.damaged.add(number);
    member.scrub();
    expect(member.messages("fetchChanges")).toContainEqual({
      kind: "fetchChanges",
      digests: [digestOf(changes[1] as ChangeRecord)],
      requestIds: [changes[1]?.ticket.body.requestId],
      parentsOf: changes[1]?.ticket.body.requestId,
    });
    supply(changes[1]);
    member.pass(1_000);
    expect(member.repaired).toEqual([number]);
    expect(member.events()).toEqual([`found ${number} #0`, `repaired ${number} account/1#2`]);
    expect(member.core.scrub).toMatchObject({ found: 1, repaired: 1 });
  });

  test("of a batch of many entries is repaired with their parents, and the pass reaches the same C2", () => {
    const deposit = (to: number, value: number): ToyEntry => [
      order({ to, amount: value }, { operation: "deposit" }),
      { [`account/${to}`]: value },
    ];
    const batch = holder.batch([deposit(1, 103), deposit(2, 101), deposit(1, 104), deposit(1, 105)]);
    member.change(batch);
    member.decide(slot(7, verified(batch)));
    const number = member.numberOf("accepted", 3);
    member.damaged.add(number);
    member.scrub();
    supply(...batch);
    member.pass(1_000);
    expect(member.repaired).toEqual([number]);
    expect(member.checksums()[0]?.checksum).toBe(checksumOf(batch));
  });

  describe("after an erasure", () => {
    const finishErasure = (number: number, at: number): void => {
      member.decide(slot(at, { kind: "erased", number, plan: new Uint8Array() }));
      member.serveDisk();
      const { token = 0 } = member.kept.findLast((effect) => effect.kind === "erasureJob") ?? {};
      const result = { kind: "rewritten", snapshot: null } as const;
      member.step({ kind: "erasureEnded", token, result, now: member.now, wall: member.now });
    };

    beforeEach(() => {
      finishErasure(1, 7);
      for (const value of [103, 104]) {
        const change = holder.change(order({ to: 1, amount: value }, { operation: "deposit" }), { "account/1": value });
        changes.push(change);
        member.change(change);
        member.decide(slot(value === 103 ? 8 : 10, verified(change)));
        if (value === 103) finishErasure(2, 9);
      }
      member.serveDisk();
      member.kept.splice(0);
    });

    test.each([
      ["repeats the pass if it is older than all erasures", 1, 0],
      ["repeats the pass if it is older than the last erasure", 3, 0],
      ["needs no pass if it is newer than the last erasure", 4, 2],
    ])("%s", (_, nth, done) => {
      const number = member.numberOf("accepted", nth);
      member.damaged.add(number);
      member.scrub();
      supply(changes[nth]);
      member.pass(1_000);
      expect(member.repaired).toEqual([number]);
      expect(member.kept.some(({ kind }) => kind === "erasureJob")).toBe(done === 0);
      member.restart();
      expect(member.core.erasures.done).toBe(done);
    });
  });

  test("keeps the pass from completing until it is repaired", () => {
    member.damaged.add(member.numberOf("accepted", 1));
    member.scrub();
    expect(member.checksums()).toEqual([]);
    supply(changes[1]);
    member.pass(1_000);
    expect(member.checksums()[0]).toBeDefined();
  });

  test("is not repaired with another change than the decided one", () => {
    member.damaged.add(member.numberOf("accepted", 1));
    member.scrub();
    supply(changes[2]);
    supply({ ...(changes[1] as ChangeRecord), reply: '{"body":1,"status":200}' });
    expect(member.repaired).toEqual([]);
    member.pass(PERIOD_MS);
    expect(member.damaged.size).toBe(1);
  });

  test("is requested from each member in turn while none answers, and again in the next pass", () => {
    member.damaged.add(member.numberOf("accepted", 1));
    member.scrub();
    member.pass(PERIOD_MS - 500);
    const asked = member.kept.flatMap((effect) =>
      effect.kind === "send" && effect.message.kind === "fetchChanges" ? [effect.to] : [],
    );
    expect(new Set(asked)).toEqual(new Set([MEMBERS[0], MEMBERS[1]]));
    const before = asked.length;
    member.pass(PERIOD_MS);
    expect(member.messages("fetchChanges").length).toBeGreaterThan(before);
    expect(member.events()).toEqual([`found ${member.numberOf("accepted", 1)} #0`]);
  });

  test("of a change that is in memory is written again at once, without asking anybody", () => {
    fill();
    const number = member.numberOf("accepted", 1);
    member.damaged.add(number);
    member.scrub();
    expect(member.repaired).toEqual([number]);
    expect(member.messages("fetchChanges")).toEqual([]);
    expect(member.checksums()[0]).toBeDefined();
  });

  test("that a read needed triggers a scrub at once, not at the next period", () => {
    member.pass(1_000);
    member.damaged.add(member.numberOf("accepted", 1));
    member.receive("configuration-manager-1", { kind: "describeObject", query: "q", object: "account/1" });
    member.serveDisk();
    member.pass(600);
    expect(member.core.scrub.found).toBe(1);
  });

  test("that a read needed does not wait for the end of a pass that may take days", () => {
    member.isReading = true;
    while (member.plans.length === 0) member.pass(100);
    member.isReading = false;
    member.damaged.add(member.numberOf("accepted", 1));
    member.receive("configuration-manager-1", { kind: "describeObject", query: "q", object: "account/1" });
    member.serveDisk();
    member.pass(600);
    expect(member.plans.map(({ withinMs }) => withinMs)).toEqual([PERIOD_MS, undefined]);
    expect(member.core.scrub.found).toBe(1);
  });

  test("that could not be repaired is retried within minutes, however long the period is", () => {
    fill({ scrubPeriodMs: 7 * 24 * 3_600_000, memory: { headBytesMax: 1, recordBytesMax: 1 } });
    member.damaged.add(member.numberOf("accepted", 1));
    member.receive("configuration-manager-1", { kind: "describeObject", query: "q", object: "account/1" });
    member.serveDisk();
    member.pass(60_000, 100);
    const before = member.plans.length;
    expect(member.repaired).toEqual([]);
    member.pass(10 * 60_000, 100);
    expect(member.plans.length).toBeGreaterThan(before);
  });

  test("of a pending change is rewritten from memory", () => {
    fill({}, 1);
    const number = member.numberOf("accepted", 2);
    member.damaged.add(number);
    member.scrub();
    expect(member.repaired).toEqual([number]);
  });

  test("that holds the journal's identity is rewritten", () => {
    member.damaged.add(member.numberOf("identity"));
    member.scrub();
    expect(member.repaired).toEqual([0]);
  });

  test("many at once are all found and repaired", () => {
    for (const nth of [0, 1, 2]) member.damaged.add(member.numberOf("accepted", nth));
    member.scrub();
    for (let round = 0; round < 3; round++) {
      member.pass(300);
      for (const record of changes) supply(record);
    }
    expect(member.damaged.size).toBe(0);
    expect(member.repaired).toHaveLength(3);
  });
});

describe("events for the administrator", () => {
  test("are repeated until the primary has passed them on", () => {
    member.damaged.add(member.numberOf("applied"));
    member.scrub();
    member.pass(1_500);
    const sent = member.messages("damage").length;
    expect(sent).toBeGreaterThanOrEqual(2 * MASTERS.length);
    const [message] = member.messages("damage") as unknown as { events: DamageEvent[] }[];
    member.receive(MASTERS[0], { kind: "damageNoted", through: message?.events.at(-1)?.number ?? 0 });
    member.pass(2_000);
    expect(member.messages("damage").length).toBe(sent);
  });
});

test("an evicted replica does not wait for the end of a background pass to be readmitted", () => {
  fill();
  member.isReading = true;
  while (member.plans.length === 0) member.pass(100);
  member.isReading = false;
  const evicted = { ...opened(7), members: MEMBERS.slice(0, 2), wanted: [...MEMBERS] };
  member.decide(slot(7, evicted), slot(8, settled(7)));
  member.pass(2_000);
  expect(member.checksums().length).toBeGreaterThan(2 * MASTERS.length);
  expect(member.plans.map(({ withinMs }) => withinMs)).toEqual([PERIOD_MS, undefined]);
});
