import { type Decision, type NotPassed, verifiedRequests, ZERO_DIGEST } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { extendC2, passDigest } from "../digests.ts";
import { nodeHasher } from "../testing/hasher.test-support.ts";
import { begin } from "./begun-cluster.test-support.ts";
import { type ChangeSpec, makeChange, MEMBERS, requestIdOf, writeOf } from "./changes.test-support.ts";
import { namesOf } from "./commands.ts";
import { MasterContext } from "./context.ts";
import { createStateMaster } from "./index.ts";
import { MASTERS } from "./master-cluster.test-support.ts";
import { packJson, unpackJson } from "./metadata/checkpoint-blocks.ts";
import { kinds, MetadataRun, opening, verify } from "./metadata/metadata.test-support.ts";
import { acceptedBy, ReportCollector } from "./primary/report-collector.ts";

/** Requests a, b and c write these versions of one object. */
function makeBatch(epoch: number, numbers = [1, 2, 3], spec: Partial<ChangeSpec> = {}) {
  const [first, ...more] = numbers.map((number, index) => ({
    request: "abc".charAt(index),
    writes: [writeOf("account/1", number, epoch)],
  }));
  return makeChange({ request: "a", ...first, more, epoch, ...spec });
}

const ids = ["a", "b", "c"].map(requestIdOf);

describe("votes count per entry", () => {
  /** Each report is a member's number and its verdict. */
  function testersAfter(...reports: (readonly [number, NotPassed | undefined])[]) {
    const run = new MetadataRun();
    const { digest, summary } = makeBatch(run.begin());
    const collector = new ReportCollector(new MasterContext(run.state, () => 0));
    for (const [number, notPassed] of reports) {
      const from = { component: "state-replica", server: `state-replica-${number}` } as const;
      collector.take(from, { kind: "report", changes: [{ digest, summary, durable: true, notPassed }] });
    }
    return acceptedBy(run.state, collector.get(digest) ?? expect.unreachable());
  }

  test("one entry with only t passes stops the batch", () => {
    expect(testersAfter([1, []], [2, [2]], [3, undefined])).toBeUndefined();
    expect(testersAfter([1, []], [2, [2]], [3, [2]])).toBeUndefined();
    expect(testersAfter([1, [0]], [2, [2]], [9, []])).toBeUndefined();
  });

  test("t+1 passes for every entry suffice, even if no tester passed them all", () => {
    expect(testersAfter([1, [0]], [2, [1]], [3, [2]])).toEqual(MEMBERS);
  });

  test("a member's passes add up over its reports, and only full passes are named if they suffice", () => {
    expect(testersAfter([1, [1, 2]], [2, [0]], [3, []], [1, [0]])).toEqual([MEMBERS[0], MEMBERS[2]]);
  });
});

describe("a batch", () => {
  test("is verified in one decision, with an outcome per request and a C2 per version", () => {
    const run = new MetadataRun();
    const batch = makeBatch(run.begin());
    const { decisions, versions } = run.apply(verify(batch));
    const requests = decisions.map((decision) => (decision.kind === "verified" ? verifiedRequests(decision) : []));
    expect(requests).toMatchObject([namesOf(batch.change).map((change) => ({ change }))]);
    expect(ids.map((id) => run.state.outcomes.get(id))).toMatchObject(requests.flat());
    expect(versions.map(({ requestId }) => requestId)).toEqual(ids);
    let before = { c1: ZERO_DIGEST, c2: ZERO_DIGEST };
    for (const version of versions) {
      expect(version.parent.c1).toBe(before.c1);
      expect(version.c2).toBe(extendC2(nodeHasher, before.c2, version.c1, passDigest(nodeHasher, batch.digest)));
      before = version;
    }
  });

  test.each([
    ["skips a version", [1, 2, 4], false],
    ["writes a version again", [1, 2, 2], false],
    ["is closed", [1, 2, 3], true],
  ])("has no effect at all if its last entry %s", (_what, numbers, isClosed) => {
    const run = new MetadataRun();
    const batch = makeBatch(run.begin(), numbers);
    if (isClosed) run.apply({ kind: "close", requestId: requestIdOf("c"), home: 5 });
    expect(run.apply(verify(batch))).toEqual({ decisions: [], versions: [], dead: [] });
    const { heads, outcomes, clusters } = run.state;
    expect([heads.size, outcomes.has(requestIdOf("a")), clusters[5]?.head]).toEqual([0, false, ZERO_DIGEST]);
  });

  test("that survives names all its requests, and none can be closed; aborted, only the failed one is invalid", () => {
    const run = new MetadataRun();
    const batch = makeBatch(run.begin());
    const names = namesOf(batch.change);
    run.apply(opening(run.slot));
    expect(run.apply(run.settle(run.slot, [batch])).decisions).toMatchObject([{ survivors: names }]);
    expect(kinds(run.apply({ kind: "close", requestId: requestIdOf("c"), home: 5 }))).toEqual([]);
    run.apply(opening(run.slot, { invalid: names.slice(1, 2) }));
    const { dead } = run.apply(run.settle(run.slot, [batch]));
    expect(Object.fromEntries(dead.map(({ change, status }) => [ids.indexOf(change.requestId), status]))).toEqual({
      0: "voided",
      1: "invalid",
      2: "voided",
    });
  });
});

test("only the regulator's stream has summaries", () => {
  const { cluster, epoch } = begin();
  const batch = makeBatch(epoch);
  cluster.give([batch]);
  cluster.fromRegulator({ kind: "follow", after: 0, restarted: false });
  cluster.run(300);
  const verified = (decisions: readonly Decision[]) => decisions.filter((decision) => decision.kind === "verified");
  const streamed = cluster.toRegulator.flatMap((message) => (message.kind === "stream" ? message.slots : []));
  const [full] = verified(streamed.flatMap(({ decisions }) => decisions));
  expect(full?.summary).toEqual(batch.summary);
  expect(verified(cluster.member(0).decisions)).toEqual([{ ...full, summary: undefined }]);
});

test("a checkpoint keeps byte arrays, also Buffers, wherever they are", () => {
  const value = (bytes: Uint8Array) => ({ bytes, list: [bytes], map: new Map([["key", { bytes }]]), text: "$bytes" });
  for (const bytes of [new Uint8Array(), Uint8Array.of(0, 255, 7, 1).subarray(1), Buffer.of(1, 2)])
    expect(unpackJson(packJson(value(bytes)))).toEqual(value(Uint8Array.from(bytes)));
});

test("a master restored from a checkpoint with a surviving batch verifies it as the others did", () => {
  const { cluster, epoch } = begin();
  const batch = makeBatch(epoch);
  for (const member of cluster.members.values()) member.tests = false;
  cluster.give([batch]);
  cluster.openEpoch();
  cluster.run(300);
  const [self = ""] = MASTERS;
  const { through, parts } = cluster.core(self)?.checkpoint() ?? expect.unreachable();
  for (const member of cluster.members.values()) member.tests = true;
  cluster.run(1_500);
  const core = createStateMaster({ hasher: nodeHasher, random: () => 0.5 }, { self, masters: MASTERS });
  const instant = { now: 0, wall: 0 };
  core.step({ kind: "restore", ...instant, checkpoint: parts, through });
  core.step({
    kind: "replay",
    ...instant,
    first: through,
    records: cluster.masters.get(self)?.durable.slice(through) ?? [],
  });
  core.step({ kind: "start", ...instant, durable: [] });
  expect(core.objectHead("account/1")).toMatchObject({ number: 3 });
  expect(core.metadataDigest()).toBe(cluster.primary()?.metadataDigest());
});
