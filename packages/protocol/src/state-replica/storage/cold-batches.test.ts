import type { ChangeRecord } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import {
  digestOf,
  EXECUTION_SERVER,
  genesisOrder,
  MEMBERS,
  order,
  REGULATOR,
  requestIdOf,
  slot,
  summaryOf,
  type ToyEntry,
  ToyHolder,
  verified,
} from "../../testing/toy.test-support.ts";
import { readyMember } from "../member.test-support.ts";

const deposit = (to: number, value: number, options = {}): ToyEntry => [
  order({ to, amount: value }, { operation: "deposit", ...options }),
  { [`account/${to}`]: value },
];

/** Account 1 has the values 100 to 105, written in three batches among writes to account 2. All are on disk only. */
function coldMember() {
  const member = readyMember(MEMBERS[0], true, { memory: { headBytesMax: 1, recordBytesMax: 1 } });
  const holder = new ToyHolder();
  const batches = [
    holder.batch([[genesisOrder(["account/2", "account/1"]), { "account/2": 200, "account/1": 100 }]]),
    holder.batch([deposit(2, 201), deposit(1, 101), deposit(1, 102), deposit(2, 202), deposit(1, 103)]),
    holder.batch([deposit(1, 104), deposit(1, 105), deposit(2, 203)]),
  ] as const;
  for (const batch of batches) member.change(batch);
  member.decide(slot(4, ...batches.map(verified)));
  member.restartFrom(member.checkpoint());
  member.key();
  member.clear();
  const versions = batches.flatMap((batch) =>
    summaryOf(batch).manifest.flatMap(({ requestId, writes }) =>
      writes.filter(({ object }) => object === "account/1").map((write) => ({ write, requestId })),
    ),
  );
  return { member, holder, batches, versions };
}

describe("from batches on disk, a member", () => {
  it("serves an object's newest version and each earlier one", () => {
    const { member, versions } = coldMember();
    const fetch = { kind: "fetch", fetch: "f", ...deposit(1, 0)[0] } as const;
    member.receive(EXECUTION_SERVER, { ...fetch, objects: ["account/1"], at: [] });
    for (const { write } of versions) member.receive(EXECUTION_SERVER, { ...fetch, objects: [], at: [write] });
    const served = member.sent("execution-server", "fetched").map(({ objects }) => objects[0]?.version?.bytes);
    expect(served).toEqual(["105", "100", "101", "102", "103", "104", "105"]);
    expect(member.reads()).not.toEqual([]);
  });

  it("serves newest versions from its store, without reading the journal", () => {
    const { member, holder } = coldMember();
    const fetch = (account: number) =>
      member.receive(EXECUTION_SERVER, {
        kind: "fetch",
        fetch: "f",
        ...deposit(account, 0)[0],
        objects: [`account/${account}`],
        at: [],
      });
    for (const account of [1, 2, 1]) fetch(account);
    expect(member.reads()).toEqual([]);
    holder.newEpoch();
    const later = holder.batch([deposit(2, 204)]);
    member.change(later);
    member.decide(slot(5, verified(later)));
    fetch(2);
    const served = member.sent("execution-server", "fetched").map(({ objects }) => objects[0]?.version?.bytes);
    expect(served).toEqual(["105", "203", "105", "204"]);
  });

  it("lists an object's history with every version's C1 and request", () => {
    const { member, versions } = coldMember();
    member.receive("configuration-manager-1", { kind: "describeObject", query: "q", object: "account/1" });
    expect(member.sent("configuration-manager", "objectDescription")[0]?.versions).toMatchObject(
      versions.map(({ write: { number, c1 }, requestId }) => ({ number, c1, requestId, status: "verified" })),
    );
  });

  it("finds a request at any position: it answers again, and passes the whole batch to another member", () => {
    const { member, batches } = coldMember();
    const [, batch] = batches;
    const requestId = requestIdOf(batch[3] as ChangeRecord);
    const asked = { requestId, attempt: 1, test: false, reply: true, escalate: false };
    member.receive(REGULATOR, { kind: "answerAgain", requests: [asked] });
    expect(member.answers()).toMatchObject([{ requestId, index: 3, changeDigest: digestOf(batch) }]);
    member.receive(MEMBERS[1], { kind: "fetchChanges", digests: [digestOf(batch)], requestIds: [requestId] });
    expect(member.sent("state-replica", "changes")).toEqual([{ kind: "changes", batches: [batch] }]);
  });

  it("tests the next batch on the last version, and refuses one that repeats an old request", () => {
    const { member, holder, versions } = coldMember();
    holder.newEpoch();
    member.change(holder.batch([deposit(1, 106)]));
    expect(member.tests()).toMatchObject([{ writes: [{ before: "105" }] }]);
    expect(member.journal.at(-1)).toMatchObject({ parents: [versions.at(-1)?.requestId] });
    member.change(holder.batch([deposit(1, 107), deposit(1, 102, { attempt: 2 })]));
    expect(member.refusals()).toEqual(["obsolete-request"]);
  });
});
