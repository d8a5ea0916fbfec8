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

describe("a replica's state checksum", () => {
  const take = (appliedThrough: number, objects: number, ...numbers: number[]) => {
    const sum = new StateChecksum();
    for (const [index, number] of numbers.entries()) sum.replace(undefined, c2Of(`account/${index}`, number));
    const pass = audit.take(REPLICA, {
      kind: "checksums",
      identity: "journal",
      objects,
      appliedThrough,
      checksum: sum.digest,
    });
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
    for (const sent of [take(4, 2, 1, 1), take(4, 1, 2), take(4, 3, 2, 1)]) expect(sent).toEqual(["memberMisbehaved"]);
  });

  test("is inconclusive at a slot that is in the future, before a restore, or forgotten", () => {
    expect(take(5, 2, 2, 1)).toEqual([]);
    audit.restored(4);
    expect([take(3, 2, 1, 1), take(4, 2, 2, 1)]).toEqual([[], 4]);
    for (let number = 0; number < SUMMARIES_MAX; number++) verified("account/0", 3);
    expect(take(4, 2, 2, 1)).toEqual([]);
  });
});
