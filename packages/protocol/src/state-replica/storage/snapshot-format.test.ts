import { type Digest, type RequestId, ZERO_DIGEST } from "@redoubt/shared";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { decodePart, decodeVersion, encodePart, encodeVersion, splitPart } from "./snapshot-format.ts";

const text = fc.string({ unit: fc.constantFrom("a", "\0", "é", "€", "\ufeff", "😀"), maxLength: 100, size: "max" });
const version = fc.record({
  object: text,
  bytes: text,
  executionServer: text,
  number: fc.maxSafeNat(),
  epoch: fc.maxSafeNat(),
  parent: fc.record({ number: fc.nat(), epoch: fc.nat(), c1: fc.constant(ZERO_DIGEST) }),
  requestId: fc.constant("1".repeat(64) as RequestId),
  c2: fc.constant("2".repeat(64) as Digest),
});

it("gives a copied version the same bytes and size as one from the journal, so that all replicas cut alike", async () => {
  await fc.assert(
    fc.property(fc.array(version, { maxLength: 4 }), (versions) => {
      const part = encodePart(versions.map(encodeVersion));
      expect(splitPart(part)).toEqual(versions.map(encodeVersion));
      expect(splitPart(part).map(decodeVersion)).toEqual(versions);
      expect(decodePart(part)).toEqual(versions);
    }),
  );
});
