import { createHash } from "node:crypto";
import {
  type Batch,
  type ChangeRecord,
  type Digest,
  decodeStoredBatch,
  encodeBatch,
  type RequestId,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { expect, test } from "vitest";
import type { Hasher } from "../core.ts";
import { absent, digestInput, digestText, summarize } from "../digests.ts";
import { findBatchFlaw } from "../well-formed.ts";
import { digestErased, ErasureTree, eraseInBatch, isProvenBy, withProof } from "./erased-batches.ts";

const hasher = { sha256: (bytes) => createHash("sha256").update(bytes).digest("hex") } as Hasher;
const digest = (text: string): Digest => digestText(hasher, "test", text);

function batchOf(name: string, legacyHmac?: Digest): Batch {
  const input = `"${name}"`;
  const { object, ...parent } = absent("user/1");
  const body = {
    requestId: digest(name) as string as RequestId,
    attempt: 1,
    operation: "put",
    inputDigest: digestInput(hasher, input),
    principal: "client",
    now: 1,
    seed: digest("seed"),
    expiresAt: 2,
    applicationVersion: "version",
    readOnly: false,
    executionServer: "execution-server-1",
    regulatorEpoch: 1,
    clusters: [{ cluster: 0, epoch: 1, members: ["state-replica-1"] }],
    home: 0,
    profile: "optimized" as const,
    testers: [],
    faultsTolerated: 0,
  };
  const ticket: ChangeRecord["ticket"] = legacyHmac
    ? { body, entries: { "state-replica-1": legacyHmac }, mastersEntry: digest("masters") }
    : { body, entries: {} };
  const links = [{ cluster: 0, epoch: 1, predecessorSerial: 0, follows: ZERO_DIGEST }];
  const writes = [{ object, number: 1, epoch: 1, parent, bytes: input }];
  return [{ ticket, input, reply: input, reads: [], writes, serial: 1, links }];
}

const erase = (batch: Batch): Batch =>
  eraseInBatch(hasher, batch, [{ index: 0, requestId: batch[0].ticket.body.requestId, writes: [0] }], {
    at: 5,
    number: 1,
  });

test.each([
  ["a batch", undefined],
  ["a change from before batches", digest("hmac")],
])("%s keeps its digest and loses its values, and no execution server may send it so", (_, legacyHmac) => {
  const batch = batchOf("Amara", legacyHmac);
  const bytes = encodeBatch(erase(batch));
  const erased = decodeStoredBatch(bytes);
  expect(Buffer.from(bytes).includes("Amara")).toBe(false);
  expect(summarize(hasher, erased).digest).toBe(summarize(hasher, batch).digest);
  expect(digestErased(hasher, erased)).toBe(
    digestErased(hasher, erase(batchOf("Amara", legacyHmac && digest("other")))),
  );
  const onlyValue: Batch = [{ ...batch[0], writes: erased[0].writes }];
  expect([batch, erased, onlyValue].map((each) => findBatchFlaw(each)?.detail)).toEqual([
    undefined,
    "reply: marked as erased",
    "writes: marked as erased",
  ]);
});

test.each([1, 2, 3, 7, 8])("each of %i rewritten batches has a proof, which holds for nothing else", (count) => {
  const batches = Array.from({ length: count }, (_, index) => erase(batchOf(`name ${index}`)));
  const tree = new ErasureTree(
    hasher,
    batches.map((batch) => ({ erased: digestErased(hasher, batch) })),
  );
  for (const [leaf, batch] of batches.entries()) {
    const [first] = withProof(batch, tree.proofOf(leaf));
    const forged: Batch = [
      { ...first, ticket: { ...first.ticket, body: { ...first.ticket.body, principal: "another" } } },
    ];
    const proven = [
      isProvenBy(hasher, [first], tree.root),
      isProvenBy(hasher, forged, tree.root),
      isProvenBy(hasher, [first], undefined),
    ];
    expect(proven).toEqual([true, false, false]);
  }
});

test("an erased read keeps no result of its queries", () => {
  const [record] = batchOf("read");
  const ticket = { ...record.ticket, body: { ...record.ticket.body, pin: { results: '["Ada"]', reads: [] } } };
  const pinned: Batch = [{ ...record, ticket, writes: [] }];
  const hasResult = (batch: Batch): boolean => Buffer.from(encodeBatch(batch)).includes("Ada");
  expect([hasResult(pinned), hasResult(erase(pinned))]).toEqual([true, false]);
});
