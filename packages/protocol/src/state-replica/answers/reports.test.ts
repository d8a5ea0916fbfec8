import type { ChangeRecord } from "@redoubt/shared";
import { expect, it } from "vitest";
import {
  digestOf,
  EXECUTION_SERVER,
  genesisOrder,
  MASTERS,
  MEMBERS,
  order,
  slot,
  testOf,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { readyMember } from "../member.test-support.ts";

const deposit = order({ to: 1, amount: 1 }, { operation: "deposit", key: "a" });
const genesis = (holder: ToyHolder): ChangeRecord => holder.change(genesisOrder(["account/1"]), { "account/1": 100 });

it("a change without a decision is reported again after 500 ms, to all masters, and no more once verified", () => {
  const member = readyMember();
  const record = genesis(new ToyHolder());
  member.change(record, EXECUTION_SERVER);
  member.wait(81);
  expect(member.sent("state-master", "report")).toHaveLength(1);
  member.wait(500);
  expect(member.sent("state-master", "report")).toHaveLength(4);
  member.decide(slot(4, verified(record)));
  member.clear();
  member.wait(2_000);
  expect(member.sent("state-master", "report")).toEqual([]);
});

it("changes are reported at wall-clock multiples of 80 ms, or after 2 ms while a client is waiting", () => {
  const member = readyMember();
  const holder = new ToyHolder();
  const reported = () => member.sent("state-master", "report").flatMap(({ changes }) => changes).length;
  const first = genesis(holder);
  member.wait(80 - (member.now % 80) + 60);
  member.change(first, EXECUTION_SERVER);
  member.wait(19);
  expect(reported()).toBe(0);
  member.wait(1);
  expect(reported()).toBe(1);
  const asked = { requestId: first.ticket.body.requestId, attempt: 1, test: false, reply: false, escalate: true };
  member.receive("traffic-regulator-1", { kind: "answerAgain", requests: [asked] });
  member.clear();
  member.change(holder.change(genesisOrder(["account/2"]), { "account/2": 1 }), EXECUTION_SERVER);
  member.wait(2);
  expect(reported()).toBe(1);
  member.wait(1_000);
  member.clear();
  member.change(holder.change(genesisOrder(["account/3"]), { "account/3": 1 }), EXECUTION_SERVER);
  member.wait(2);
  expect(reported()).toBe(0);
});

it("reports are resent with back-off to a primary that has them, and every 500 ms to a silent one", () => {
  const reportsAgain = (heardFrom: string | undefined): number => {
    const member = readyMember();
    const record = genesis(new ToyHolder());
    member.change(record, EXECUTION_SERVER);
    member.decide(slot(4));
    if (heardFrom) member.receive(heardFrom, { kind: "reported", digests: [digestOf(record)] });
    member.wait(81);
    member.clear();
    member.wait(4_000);
    // Repeats go to all masters. One more report, to the primary, carries the verdict.
    return Math.floor(member.sent("state-master", "report").length / MASTERS.length);
  };
  const [primary, backup] = MASTERS;
  expect([reportsAgain(primary), reportsAgain(backup), reportsAgain(undefined)]).toEqual([4, 8, 8]);
});

it("a large backlog is resent in parts, each after the masters have answered the previous one", () => {
  const member = readyMember();
  const holder = new ToyHolder();
  // Each summary takes about 40 kB, and a part ends after 64 kB.
  const records = Array.from({ length: 3 }, (_, part) =>
    holder.batch(
      Array.from({ length: 256 }, (_, index) => {
        const account = `account/${part * 256 + index}`;
        return [genesisOrder([account]), { [account]: 1 }];
      }),
    ),
  );
  for (const record of records) member.change(record, EXECUTION_SERVER);
  member.wait(81);
  const repeated = (): (string | undefined)[] => [
    ...new Set(member.sent("state-master", "report").flatMap(({ changes }) => changes.map(({ digest }) => digest))),
  ];
  member.clear();
  member.wait(500);
  const [first, second, third] = records.map(digestOf);
  expect(repeated()).toEqual([first, second]);
  member.clear();
  member.receive(MASTERS[0] ?? "", { kind: "reported", digests: [first ?? "", second ?? ""] as never });
  member.wait(1);
  expect(repeated()).toEqual([third]);
});

it("a verdict lost with a tester's process is replaced by a retest, by other home members if needed", () => {
  const record = (() => {
    const holder = new ToyHolder();
    genesis(holder);
    return [genesis(new ToyHolder()), holder.change(deposit, { "account/1": 101 })] as const;
  })();
  for (const [name, milliseconds] of [
    [MEMBERS[0], 502],
    [MEMBERS[2], 1_002],
  ] as const) {
    const member = readyMember(name);
    for (const change of record) member.change(change);
    member.restart();
    member.wait(milliseconds);
    expect(member.tests()).toMatchObject([{ test: testOf(record[1]) }]);
    member.tested(testOf(record[1]));
    member.wait(81);
    const reports = member.sent("state-master", "report").flatMap((message) => message.changes);
    expect(reports.at(-1)).toMatchObject({ digest: digestOf(record[1]), notPassed: [] });
  }
});
