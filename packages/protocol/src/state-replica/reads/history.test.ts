import { encodeBatch, type HistoryRead, isOfItsShape, type RequestId } from "@redoubt/shared";
import { expect, it } from "vitest";
import { valueInC1Input } from "../../digests.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import {
  digestOf,
  genesisOrder,
  MEMBERS,
  order,
  requestIdOf,
  slot,
  type ToyEntry,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { readyMember } from "../member.test-support.ts";

const BATCHES = 50;
const deposit = (value: number): ToyEntry => [
  order({ to: 1, amount: value }, { operation: "deposit" }),
  { "account/1": value },
];

/** Version n of account 1 has the value 99 + n. Each batch writes two, and all are on disk only. */
function coldMember() {
  const member = readyMember(MEMBERS[0], true, { memory: { headBytesMax: 1, recordBytesMax: 1 } });
  const holder = new ToyHolder();
  const batches = [holder.batch([[genesisOrder(["account/1"]), { "account/1": 100 }]])];
  for (let count = 0; count < BATCHES; count++)
    batches.push(holder.batch([deposit(101 + 2 * count), deposit(102 + 2 * count)]));
  for (const [index, batch] of batches.entries()) {
    member.change(batch);
    member.decide(slot(4 + index, verified(batch)));
  }
  const ask = (read: Partial<HistoryRead>) => {
    member.clear();
    const history = { slot: 4 + BATCHES, batches: [], versions: [], ...read };
    const message = { kind: "readHistory", query: "q", read: history } as const;
    member.receive("configuration-manager-1", message);
    const answers = member.sent("configuration-manager", "historyRecords");
    expect(answers.map(isOfItsShape)).toEqual([true]);
    return answers[0]?.history;
  };
  const names = batches.map((batch) => ({ digest: digestOf(batch), requestId: requestIdOf(batch[0]) }));
  return { member, batches, names, ask };
}

it("sends verified batches from disk in order, up to the first that is corrupt", () => {
  const { member, batches, names, ask } = coldMember();
  expect(ask({ batches: names })?.batches).toEqual(batches.map(encodeBatch));
  member.damaged.add(member.journal.findIndex((record) => "batch" in record && record.batch === batches[20]));
  expect(ask({ batches: names })?.batches).toEqual(batches.slice(0, 20).map(encodeBatch));
});

it("sends newest versions as the bytes that their C1 covers", () => {
  const { ask } = coldMember();
  const [input = new Uint8Array(), unknown] = ask({ newest: ["account/1", "account/2"] })?.newest ?? [];
  const [sought] = ask({ versions: [{ object: "account/1", number: 1 + 2 * BATCHES }] })?.versions ?? [];
  expect(sought).toMatchObject({ version: { c1: nodeHasher.sha256(input), bytes: valueInC1Input(input) } });
  expect(unknown).toHaveLength(0);
});

it("sends nothing before it has applied the slot", () => {
  const { names, ask } = coldMember();
  expect(ask({ slot: 5 + BATCHES, batches: names })).toEqual({ batches: [], versions: [] });
});

it("finds an old version in bounded steps, or at once from a later writer", () => {
  const { names, ask } = coldMember();
  const seek = (number: number, writer?: RequestId) =>
    ask({ versions: [{ object: "account/1", number, writer }] })?.versions[0];
  const unfinished = seek(2) as { writer: RequestId };
  expect(Object.keys(unfinished)).toEqual(["writer"]);
  expect(seek(2, unfinished.writer)).toMatchObject({ version: { number: 2, bytes: "101" } });
  expect(seek(3, names[2]?.requestId)).toMatchObject({ version: { number: 3, bytes: "102" } });
  expect(seek(101)).toMatchObject({ version: { bytes: "200" } });
  expect(seek(102)).toBeNull();
});
