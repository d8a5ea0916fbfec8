import {
  type Batch,
  ByteReader,
  ByteWriter,
  type ChangeRecord,
  encodeBatch,
  encodeSummary,
  LIMITS,
  readStoredBatch,
  ZERO_DIGEST,
} from "@redoubt/shared";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { nodeHasher } from "./testing/hasher.test-support.ts";
import { digestOf, order, summaryOf, ToyHolder } from "./testing/toy.test-support.ts";
import { findBatchFlaw, openSummary } from "./well-formed.ts";

/** The second entry writes in another order than it reads, so both forms of a write occur. */
const batch = new ToyHolder().batch([
  [order({ from: 1, to: 2, amount: 5 }), { "account/1": 95, "account/2": 105 }, '{"body":"ä😀","status":200}'],
  [order({ from: 1, to: 2, amount: 6 }), { "account/2": 111, "account/1": 89 }],
]);
const [first, second] = batch as readonly [ChangeRecord, ChangeRecord];
const bytes = encodeBatch(batch);
const summary = summaryOf(batch);

const decode = (encoding: Uint8Array): Batch =>
  readStoredBatch(new ByteReader(new ByteWriter().bytes(encoding).finish()));
/** A new list, whose encoding is not cached. */
const copy = (records: Batch): Batch => [...records];

describe("a batch", () => {
  it("is stored without its HMACs, and keeps its digest", () => {
    const stored = decode(bytes);
    expect(stored).toEqual(batch.map((record) => ({ ...record, ticket: { ...record.ticket, entries: {} } })));
    expect(digestOf(copy(stored))).toBe(summary.digest);
  });

  it("has the digest that journals and decisions already refer to", () => {
    expect(summary.digest).toMatchInlineSnapshot(`"6337fc9bd1ef79f50764f5038eceb34004e616f4260fe0b4d9b790af4be8c99f"`);
  });

  it("of an earlier release keeps its digest, and is read as one", () => {
    const mark = (record: ChangeRecord): ChangeRecord => ({
      ...record,
      ticket: { body: { ...record.ticket.body, isFormer: true }, entries: {} },
    });
    const former: Batch = [mark(first), mark(second)];
    expect(digestOf(former)).toBe("935729029c13b273d3782f945b0cbb46ec137606d20afe51c01bf33b96688b44");
    expect(decode(encodeBatch(former))).toEqual(former);
  });

  it("has one encoding: changed bytes are refused, or are the encoding of a batch with another digest", async () => {
    const edit = fc.tuple(fc.nat(bytes.length - 1), fc.oneof(fc.nat(2), fc.nat(255)));
    let decoded = 0;
    await fc.assert(
      fc.property(fc.array(edit, { minLength: 1, maxLength: 2 }), (edits) => {
        const changed = Buffer.from(bytes);
        for (const [at, byte] of edits) changed[at] = byte;
        if (changed.equals(bytes)) return true;
        let other: Batch;
        try {
          other = copy(decode(changed));
        } catch (error) {
          return error instanceof RangeError;
        }
        decoded++;
        return changed.equals(encodeBatch(other)) && digestOf(other) !== summary.digest;
      }),
      { seed: 1, numRuns: 2_000 },
    );
    expect(decoded).toBeGreaterThan(500);
  });

  it("is refused if a write spells out the version that it could refer to", () => {
    const swapped = { ...first, reads: first.reads.slice(0, 1), writes: first.writes.slice(1) };
    const long = Buffer.from(encodeBatch([swapped]));
    expect(decode(long)).toMatchObject([{ writes: [{ object: "account/2" }] }]);
    long.write("account/1", long.lastIndexOf("account/2"));
    expect(() => decode(long)).toThrow("repeats the version that was read");
  });

  it("is malformed with mixed terms or places, beyond the limits, or with several entries in the basic profile", () => {
    const flawOf = (...records: Batch) => findBatchFlaw(records);
    const withTerms = (terms: object): ChangeRecord => ({
      ...second,
      ticket: { ...second.ticket, body: { ...second.ticket.body, ...terms } },
    });
    const large = { ...second, reply: `"${"x".repeat(LIMITS.batchBytesMax)}"` };
    const basic = withTerms({ profile: "basic" });
    expect([flawOf(first, second), flawOf(large), flawOf(basic)]).toEqual([undefined, undefined, undefined]);
    for (const other of [withTerms({ testers: [] }), withTerms({ regulatorEpoch: 2 }), { ...second, serial: 2 }])
      expect(flawOf(first, other)).toEqual({ index: 1, detail: "batch: entries with different terms" });
    expect(flawOf(first, large)?.detail).toBe("batch: size");
    expect(flawOf(first, ...Array(LIMITS.batchEntriesMax).fill(second))?.detail).toBe("batch: count");
    expect(flawOf(basic, basic)?.detail).toBe("batch: one entry expected");
  });
});

describe("a summary", () => {
  it("opens to the batch's digest, place and manifest", () => {
    const { digest, serial, links, manifest } = summary;
    const opened = openSummary(nodeHasher, summary.bytes.slice());
    expect(opened).toMatchObject({ digest, serial, links, manifest });
    expect(first.ticket.body).toMatchObject(opened?.terms ?? expect.unreachable());
  });

  it("with any byte changed or cut off is refused or has another digest", () => {
    for (let at = 0; at < summary.bytes.length; at++) {
      const changed = summary.bytes.map((byte, index) => (index === at ? byte ^ 1 : byte));
      expect(openSummary(nodeHasher, changed)?.digest).not.toBe(summary.digest);
      expect(openSummary(nodeHasher, summary.bytes.subarray(0, at))).toBeUndefined();
    }
  });

  it("is refused without entries, with a request twice, or with writes in a read batch", () => {
    const { manifest, terms } = summary;
    for (const flaw of [
      { manifest: [] },
      { manifest: [...manifest, ...manifest] },
      { terms: { ...terms, readOnly: true } },
    ])
      expect(openSummary(nodeHasher, encodeSummary({ ...summary, ...flaw }, ZERO_DIGEST))).toBeUndefined();
  });
});
