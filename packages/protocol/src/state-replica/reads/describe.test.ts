import { expect, test } from "vitest";
import { genesisOrder, order, requestIdOf, slot, ToyHolder, verified } from "../../testing/toy.test-support.ts";
import { readyMember } from "../member.test-support.ts";

const VERSIONS = 50;

function memberWithHistory() {
  const member = readyMember();
  const holder = new ToyHolder();
  const changes = Array.from({ length: VERSIONS }, (_, index) => {
    const deposit = order({ to: 1, amount: 1 }, { operation: "deposit", key: String(index) });
    const change = holder.change(index === 0 ? genesisOrder(["account/1"]) : deposit, { "account/1": 100 + index });
    member.change(change);
    member.decide(slot(4 + index, verified(change)));
    return change;
  });
  member.answersReads = false;
  member.clear();
  return { member, writers: changes.map(requestIdOf) };
}

test.each([
  { from: 3, to: 5, writerOf: 5, numbers: [3, 4, 5], reads: 3 },
  { from: 1, to: 1, writerOf: 1, numbers: [1], reads: 1 },
  { from: 3, to: 5, writerOf: undefined, numbers: [3, 4, 5], reads: VERSIONS - 2 },
  { from: 49, to: 57, writerOf: 49, numbers: [49, 50], reads: 2 },
])("versions $from to $to take $reads reads, given the writer of $writerOf", ({ from, to, writerOf, ...expected }) => {
  const { member, writers } = memberWithHistory();
  const numbers = { from, to, lastWriter: writerOf === undefined ? undefined : writers[writerOf - 1] };
  member.receive("configuration-manager-1", { kind: "describeObject", query: "q", object: "account/1", numbers });
  let reads = 0;
  for (let asked = member.reads(); asked.length > 0; asked = member.reads()) {
    reads += asked.length;
    member.clear();
    member.read(asked);
  }
  const [description] = member.sent("configuration-manager", "objectDescription");
  expect({ numbers: description?.versions.map(({ number }) => number), reads }).toEqual(expected);
});
