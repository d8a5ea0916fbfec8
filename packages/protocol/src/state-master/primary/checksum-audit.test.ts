import type { ChecksumsMessage } from "@redoubt/shared";
import { beforeEach, describe, expect, test } from "vitest";
import { StateChecksum } from "../../store/state-checksum.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { digestOf, HOLDER, MEMBERS, requestIdOf, versionOf, writeOf } from "../changes.test-support.ts";
import { ChecksumAudit, SUMMARIES_MAX } from "./checksum-audit.ts";
import { MasterContext } from "../context.ts";
import { createMetadataState } from "../metadata/metadata-state.ts";
import type { VersionRow } from "../types.ts";

const REPLICA = MEMBERS[0] as string;

let context: MasterContext;
let audit: ChecksumAudit;
beforeEach(() => {
  context = new MasterContext(createMetadataState(nodeHasher), () => 0);
  audit = new ChecksumAudit(context);
});

const c2Of = (object: string, number: number) => digestOf(`C2 of ${object} ${number}`);

/** A slot verified the next version of an object. */
function verified(object: string, number: number): void {
  const slot = context.applied + 1;
  const { epoch, c1 } = versionOf(object, number, 1);
  const c2 = c2Of(object, number);
  const requestId = requestIdOf(`${object} ${number}`);
  const changeDigest = digestOf(`change ${object} ${number}`);
  context.state.heads.set(object, { number, epoch, c1, c2, slot });
  context.applied = slot;
  const row: VersionRow = {
    object,
    number,
    epoch,
    c1,
    c2,
    requestId,
    changeDigest,
    attempt: 1,
    executionServer: HOLDER,
    parent: writeOf(object, number, 1).parent,
    testers: [],
    previousSlot: 0,
  };
  audit.applied(slot, [row]);
}

const entry = (object: string, number: number, c2 = c2Of(object, number)) => ({ object, number, c2 });
const message = (spec: Partial<ChecksumsMessage>): ChecksumsMessage => ({
  kind: "checksums",
  identity: "journal",
  pass: 1,
  since: context.applied,
  entries: [],
  ...spec,
});
const endOf = (objects: number) => ({ objects, appliedThrough: context.applied });
const differing = () =>
  context.takeSends().flatMap(({ message: sent }) => (sent.kind === "checksumsDiffer" ? sent.entries : []));

describe("a replica's state checksum", () => {
  const take = (appliedThrough: number, objects: number, ...numbers: number[]) => {
    const sum = new StateChecksum();
    for (const [index, number] of numbers.entries()) sum.replace(undefined, c2Of(`account/${index}`, number));
    const pass = audit.take(REPLICA, message({ end: { objects, appliedThrough, checksum: sum.digest } }));
    return pass?.appliedThrough ?? context.takeSends().map((sent) => sent.message.kind);
  };
  beforeEach(() => {
    context.state.leases.set("traffic-regulator", { server: "traffic-regulator-1", epoch: 1, nonce: "" });
    verified("account/0", 1);
    verified("account/1", 1);
    context.applied += 1;
    verified("account/0", 2);
  });

  test("counts if it equals the masters' at that slot", () => {
    expect([take(0, 0), take(1, 1, 1), take(3, 2, 1, 1), take(4, 2, 2, 1)]).toEqual([0, 1, 3, 4]);
  });

  test("is reported for a stale version, a missing object or a wrong count", () => {
    for (const sent of [take(4, 2, 1, 1), take(4, 1, 2), take(4, 3, 2, 1)])
      expect(sent).toEqual(["checksumsDiffer", "memberMisbehaved"]);
  });

  test("is inconclusive at a slot that is in the future, before a restore, or forgotten", () => {
    expect(take(5, 2, 2, 1)).toEqual([]);
    audit.restored(4);
    expect([take(3, 2, 1, 1), take(4, 2, 2, 1)]).toEqual([[], 4]);
    for (let number = 0; number < SUMMARIES_MAX; number++) verified("account/0", 3);
    expect(take(4, 2, 2, 1)).toEqual([]);
  });
});

describe("a pass over a replica's checksums", () => {
  beforeEach(() => {
    verified("account/1", 1);
    verified("account/2", 1);
    verified("account/1", 2);
  });

  test("is complete when every object matches what the masters verified", () => {
    const entries = [entry("account/1", 2), entry("account/2", 1)];
    expect(audit.take(REPLICA, message({ entries, end: endOf(2) }))).toEqual({
      identity: "journal",
      appliedThrough: 3,
    });
    expect(differing()).toEqual([]);
  });

  test("may come in many messages", () => {
    expect(audit.take(REPLICA, message({ entries: [entry("account/1", 2)] }))).toBeUndefined();
    const last = message({ entries: [entry("account/2", 1)], end: endOf(2) });
    expect(audit.take(REPLICA, last)).toBeDefined();
  });

  test("is inconclusive with a version that is no longer the newest", () => {
    const entries = [entry("account/1", 1), entry("account/2", 1)];
    expect(audit.take(REPLICA, message({ entries, end: endOf(2) }))).toBeUndefined();
    expect(differing()).toEqual([]);
  });

  test("fails on one differing C2, and the replica gets the correct one", () => {
    const entries = [entry("account/1", 2, digestOf("rotten")), entry("account/2", 1)];
    expect(audit.take(REPLICA, message({ entries, end: endOf(2) }))).toBeUndefined();
    expect(differing()).toEqual([entry("account/1", 2)]);
  });

  test("fails on a version that was never verified", () => {
    const entries = [entry("account/1", 3), entry("account/2", 1)];
    expect(audit.take(REPLICA, message({ entries, end: endOf(2) }))).toBeUndefined();
  });

  test("fails when a message was lost or an object is missing", () => {
    expect(audit.take(REPLICA, message({ entries: [entry("account/1", 2)], end: endOf(2) }))).toBeUndefined();
    expect(audit.take(REPLICA, message({ pass: 2, entries: [entry("account/1", 2)], end: endOf(1) }))).toBeUndefined();
  });

  test("may lack objects that were made after it began", () => {
    const since = context.applied;
    verified("account/3", 1);
    const entries = [entry("account/1", 2), entry("account/2", 1)];
    expect(audit.take(REPLICA, message({ since, entries, end: endOf(2) }))).toBeDefined();
  });

  test("restarts with another pass or journal, and counts only for its sender", () => {
    audit.take(REPLICA, message({ entries: [entry("account/1", 2)] }));
    const last = { entries: [entry("account/2", 1)], end: endOf(2) };
    expect(audit.take(REPLICA, message({ pass: 2, ...last }))).toBeUndefined();
    audit.take(REPLICA, message({ pass: 3, entries: [entry("account/1", 2)] }));
    expect(audit.take(REPLICA, message({ pass: 3, identity: "another", ...last }))).toBeUndefined();
    audit.take(REPLICA, message({ pass: 4, entries: [entry("account/1", 2)] }));
    expect(audit.take(MEMBERS[1] as string, message({ pass: 4, ...last }))).toBeUndefined();
  });

  test("that claims to have begun in the future counts for nothing", () => {
    const entries = [entry("account/1", 2), entry("account/2", 1)];
    expect(audit.take(REPLICA, message({ since: 99, entries, end: endOf(2) }))).toBeUndefined();
  });
});
