import { type RequestId, ZERO_DIGEST } from "@redoubt/shared";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { c1Input, digestText } from "../../digests.ts";
import { nodeHasher as hasher } from "../../testing/hasher.test-support.ts";
import { c1InputOf, rowsOfPart, snapshotVersionOf } from "./row-conversions.ts";
import { encodePart, encodeVersion } from "./snapshot-format.ts";
import { Head, storedFrom } from "./verified-state.ts";

const digest = fc.string().map((text) => digestText(hasher, "test", text));
const count = fc.maxSafeNat();
const version = fc.record({
  object: fc.string({ unit: "binary", minLength: 1 }),
  number: count,
  epoch: count,
  parent: fc.record({
    number: fc.nat(1),
    epoch: fc.oneof(fc.constant(0), count),
    c1: fc.oneof(fc.constant(ZERO_DIGEST), digest),
  }),
  bytes: fc
    .tuple(fc.string({ unit: "binary" }), fc.constantFrom(1, 20, 500))
    .map(([text, times]) => text.repeat(times)),
  requestId: digest.map((text) => text as string as RequestId),
  executionServer: fc.constantFrom("", "execution-server-1"),
  c2: digest,
});
const hex = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString("hex");

test("a row converts to what the encoders of a snapshot and of C1 write", async () => {
  await fc.assert(
    fc.property(version, count, (each, record) => {
      const row = new Head(storedFrom(hasher, each), each.c2, record).encode();
      const expected = encodeVersion({ ...each, executionServer: "" }).encoded;
      expect(hex(snapshotVersionOf(each.object, row).encoded)).toBe(hex(expected));
      expect(hex(c1InputOf(each.object, row))).toBe(hex(c1Input(each, each.requestId)));
    }),
  );
});

test("a snapshot's part converts to the rows that a replica writes", async () => {
  await fc.assert(
    fc.property(fc.array(version), (all) => {
      const loaded = rowsOfPart(hasher, encodePart(all.map(encodeVersion)));
      expect(
        loaded.map(({ object, bytes, row, c2At }) => [object, bytes, hex(row), hex(row.subarray(c2At, c2At + 32))]),
      ).toEqual(
        all.map((each) => [
          each.object,
          each.bytes,
          hex(new Head(storedFrom(hasher, each), each.c2, 0).encode()),
          each.c2,
        ]),
      );
    }),
  );
});

test("an export's read of a corrupt row of any length does not throw", () => {
  for (const fill of [0, 1, 255])
    for (let length = 0; length < 200; length++)
      expect(() => c1InputOf("a", new Uint8Array(length).fill(fill))).not.toThrow();
});
