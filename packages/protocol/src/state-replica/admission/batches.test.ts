import type { Batch, ChangeRecord } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import {
  CHAIN,
  digestOf,
  genesisOrder,
  MASTERS,
  MEMBERS,
  namesOf,
  opened,
  order,
  requestIdOf,
  settled,
  slot,
  testOf,
  type ToyEntry,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { type Member, readyMember } from "../member.test-support.ts";

const deposit = (key: string, value: number, options = {}): ToyEntry => [
  order({ to: 1, amount: 1 }, { operation: "deposit", key, ...options }),
  { "account/1": value },
];
const deposits = [deposit("a", 101), deposit("b", 102), deposit("c", 103)];
const values = (member: Member): string[] => member.core.versionsOf("account/1").map(({ stored }) => stored.bytes);

function withAccount(name: string = MEMBERS[2]) {
  const member = readyMember(name);
  const holder = new ToyHolder();
  const genesis = holder.change(genesisOrder(["account/1"]), { "account/1": 100 });
  member.change(genesis);
  member.decide(slot(4, verified(genesis)));
  member.clear();
  return { member, holder, genesis };
}

const withLast = ([first, ...rest]: Batch, alter: (record: ChangeRecord) => ChangeRecord): Batch => [
  first,
  ...rest.map((record, index) => (index === rest.length - 1 ? alter(record) : record)),
];

describe("a batch whose entries build on each other", () => {
  it("is one journal record with each version's parent, one answer and one report", () => {
    const { member, holder, genesis } = withAccount();
    const batch = holder.batch(deposits);
    const parents = [genesis, ...batch.slice(0, -1)].map(requestIdOf);
    expect(member.change(batch)).toMatchObject([
      { kind: "append", durability: "synced", record: { kind: "accepted", batch, parents } },
      { kind: "send", message: { kind: "answer" } },
    ]);
    expect(member.answers()).toMatchObject(
      namesOf(batch).map(({ digest, requestId }, index) => ({ changeDigest: digest, requestId, index })),
    );
    member.wait(80);
    expect(member.sent("state-master", "report")).toMatchObject([{ changes: [{ digest: digestOf(batch) }] }]);
    expect(values(member)).toEqual(["100", "101", "102", "103"]);
  });

  it("is tested entry by entry on the state before each, and answered after the last verdict", () => {
    const { member, holder } = withAccount(MEMBERS[0]);
    const batch = holder.batch(deposits);
    member.change(batch);
    expect(member.tests().map(({ writes }) => writes[0]?.before)).toEqual(["100", "101", "102"]);
    for (const index of [2, 0]) member.tested(testOf(batch, index));
    expect(member.answers()).toEqual([]);
    member.tested(testOf(batch, 1));
    expect(member.answers()).toMatchObject(
      batch.map(({ reply }) => ({ reply, notPassed: [], verdict: { kind: "pass" } })),
    );
  });

  it("has its first failure answered at once, with untested entries as not passed", () => {
    const { member, holder } = withAccount(MEMBERS[0]);
    const batch = holder.batch(deposits);
    member.change(batch);
    member.tested(testOf(batch, 0));
    member.tested(testOf(batch, 1), { kind: "fail", check: "sum", detail: "wrong" });
    expect(member.answers().map(({ verdict, notPassed }) => [verdict?.kind, notPassed])).toEqual([
      ["pass", [1, 2]],
      ["fail", [1, 2]],
      [undefined, [1, 2]],
    ]);
    member.tested(testOf(batch, 2));
    member.wait(80);
    expect(member.answers().at(-1)).toMatchObject({ index: 2, notPassed: [1] });
    expect(member.sent("state-master", "report")).toMatchObject([{ changes: [{ notPassed: [1] }] }]);
  });

  it("is aborted as a whole, with only the failed entry listed as failed, and its requests can run again", () => {
    const { member, holder } = withAccount();
    const batch = holder.batch(deposits, true);
    member.change(batch);
    const opening = { ...opened(5), invalid: namesOf(batch).slice(1, 2) };
    member.decide(slot(5, opening), slot(6, settled(5)));
    const causeOf = (record: ChangeRecord) =>
      member.core.endedChanges.find(({ requestId }) => requestId === requestIdOf(record))?.end.cause;
    expect(batch.map(causeOf)).toEqual(["follows", "failed", "follows"]);
    holder.newEpoch();
    member.change(
      holder.batch([deposit("c", 101, { epoch: 5, attempt: 2 }), deposit("a", 102, { epoch: 5, attempt: 2 })]),
    );
    expect(values(member)).toEqual(["100", "101", "102"]);
  });
});

describe("nothing of a batch is stored, and the refusal names the entry, when its last entry", () => {
  const cases: readonly (readonly [string, string, (holder: ToyHolder, member: Member) => Batch])[] = [
    [
      "has a forged ticket",
      "ticket",
      (holder) => withLast(holder.batch(deposits), (last) => ({ ...last, ticket: { ...last.ticket, entries: {} } })),
    ],
    [
      "writes outside its scope",
      "scope",
      (holder) => holder.batch([...deposits, [deposit("d", 0)[0], { "account/2": 1 }]]),
    ],
    [
      "ignores the writes of the entries before it",
      "not-newest",
      (holder) => {
        const [stale] = holder.batch([deposit("c", 101)], true);
        return withLast(holder.batch(deposits), () => stale);
      },
    ],
    [
      "only reads a version that an earlier entry replaced",
      "not-newest",
      (holder) => {
        const reads = [holder.reference("account/1")];
        return withLast(holder.batch(deposits), (last) => ({ ...last, reads, writes: [] }));
      },
    ],
    ["repeats a ticket of the batch", "malformed", (holder) => holder.batch([...deposits, deposit("a", 104)])],
    [
      "is another attempt of a request of the batch",
      "malformed",
      (holder) => holder.batch([...deposits, deposit("a", 104, { attempt: 2 })]),
    ],
    [
      "repeats a request of an earlier batch",
      "obsolete-request",
      (holder, member) => {
        member.change(holder.batch([deposit("x", 7), deposit("c", 8)]));
        return holder.batch(deposits);
      },
    ],
    [
      "is fenced",
      "fenced",
      (holder, member) => {
        const { requestId } = deposit("c", 0)[0].ticket.body;
        member.receive(MASTERS[0], { kind: "fence", requestId, home: CHAIN });
        return holder.batch(deposits);
      },
    ],
  ];
  it.each(cases)("%s", (_what, reason, make) => {
    const { member, holder } = withAccount();
    const batch = make(holder, member);
    const state = () => [
      member.journal.length,
      member.core.undecidedCount,
      member.core.cluster(CHAIN).tip,
      values(member),
    ];
    const before = state();
    member.change(batch);
    const requestId = batch.map(requestIdOf).at(-1);
    expect(member.sent("execution-server", "refused")).toMatchObject([{ reason, requestId }]);
    expect(state()).toEqual(before);
    expect(member.answers().filter(({ changeDigest }) => changeDigest === digestOf(batch))).toEqual([]);
  });
});

it.each([false, true])("an epoch takes no batch until all survivors are verified (restarted: %s)", (isRestarted) => {
  const { member, holder } = withAccount();
  const survivors = [holder.batch(deposits.slice(0, 2)), holder.batch(deposits.slice(2))] as const;
  for (const batch of survivors) member.change(batch);
  member.decide(slot(5, opened(5)), slot(6, settled(5, survivors)));
  if (isRestarted) member.restart();
  member.key();
  holder.newEpoch();
  const next = holder.batch([deposit("d", 104, { epoch: 5 })]);
  member.change(next);
  member.decide(slot(7, verified(survivors[0])));
  expect([member.core.heldCount, member.core.cluster(CHAIN).tip]).toEqual([1, digestOf(survivors[1])]);
  member.decide(slot(8, verified(survivors[1])));
  expect([member.core.heldCount, member.core.cluster(CHAIN).tip]).toEqual([0, digestOf(next)]);
  expect(member.refusals()).toEqual([]);
});

it("a read batch is confirmed without a journal record, unless one of its reads is stale", () => {
  const { member, holder } = withAccount();
  const reads = (round: number): ToyEntry[] =>
    ["a", "b"].map((key) => [order({ of: 1 }, { operation: "balance", key: key + round }), {}]);
  const { length } = member.journal;
  member.change(holder.batch(reads(1)));
  expect(member.answers()).toMatchObject([0, 1].map((index) => ({ index, durable: false, follows: [holder.tip] })));
  expect(member.journal).toHaveLength(length);
  const old = [holder.reference("account/1")];
  member.change(holder.batch(deposits));
  member.clear();
  member.change(withLast(holder.batch(reads(2)), (last) => ({ ...last, reads: old })));
  expect([member.refusals(), member.answers()]).toEqual([["not-newest"], []]);
});

it("a read in a write batch is journalled, and still may not write", () => {
  const { member, holder } = withAccount();
  const read = (key: string) => order({ of: 1 }, { operation: "balance", key, readOnly: false });
  member.change(holder.batch([deposit("a", 101), [read("r"), {}]]));
  expect(member.answers()).toMatchObject([{ durable: true }, { durable: true }]);
  member.change(holder.batch([[read("w"), { "account/1": 5 }]]));
  expect(member.refusals()).toEqual(["scope"]);
});
