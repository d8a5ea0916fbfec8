import type { Batch, ChangesMessage } from "@redoubt/shared";
import { expect, it } from "vitest";
import { sealBatch } from "../../digests.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import {
  batchOf,
  digestOf,
  EXECUTION_SERVER,
  genesisOrder,
  MASTERS,
  MEMBERS,
  opened,
  REGULATOR,
  requestIdOf,
  slot,
  ToyHolder,
} from "../../testing/toy.test-support.ts";
import { type Member, readyMember } from "../member.test-support.ts";

const creation = (balance: number) => new ToyHolder().change(genesisOrder(["account/1"]), { "account/1": balance });
const record = creation(100);
const [batch, digest] = [batchOf(record), digestOf(record)];
const opening = opened(4);

function promise(member: Member): void {
  member.decide(slot(4, opening));
  const clusters = opening.kind === "epochOpened" ? opening.clusters : [];
  member.receive(MASTERS[0], { kind: "promise", epoch: 4, clusters, relay: [digest] });
}

/** What the first member relays to the third, without the HMACs, as on the wire. */
function relayed(): ChangesMessage {
  const holder = readyMember(MEMBERS[0]);
  const seals = MEMBERS.map((member) => sealBatch(nodeHasher, batch, digest, member));
  holder.receive(EXECUTION_SERVER, { kind: "change", batch, seals });
  promise(holder);
  const seal = holder.sent("state-replica", "changes")[1]?.seal;
  return { kind: "changes", batches: [[{ ...record, ticket: { body: record.ticket.body, entries: {} } }]], seal };
}

it("a member lists a relayed batch, also after a restart, and lets only the masters release it", () => {
  const member = readyMember(MEMBERS[2]);
  promise(member);
  member.receive(MEMBERS[0], relayed());
  member.receive(MEMBERS[0], relayed());
  member.restart();
  promise(member);
  expect(member.sent("state-master", "promised").at(-1)?.undecided).toHaveLength(1);
  const asked = { requestId: requestIdOf(record), attempt: 1, test: false, reply: false, escalate: false };
  member.receive(REGULATOR, { kind: "answerAgain", requests: [asked] });
  expect(member.answers()).toMatchObject([{ changeDigest: digest, isDoubted: true }]);
});

const forged = creation(999);

it.each<[string, Batch, ChangesMessage["seal"], boolean]>([
  ["other content under the seal", batchOf(forged), relayed().seal, true],
  [
    "a seal made with another member's HMACs",
    batchOf(forged),
    sealBatch(nodeHasher, batchOf(forged), digestOf(forged), MEMBERS[0]),
    true,
  ],
  ["a batch of an epoch that is still open", batch, relayed().seal, false],
])("a member ignores %s", (_, sent, seal, hasPromised) => {
  const member = readyMember(MEMBERS[2]);
  if (hasPromised) promise(member);
  member.receive(MEMBERS[0], { kind: "changes", batches: [sent], seal });
  expect(member.accepted()).toEqual([]);
});
