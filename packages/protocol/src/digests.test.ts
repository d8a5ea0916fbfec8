import type { Digest } from "@redoubt/shared";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { computeRequestId, digestInput } from "./digests.ts";
import { nodeHasher } from "./testing/hasher.test-support.ts";

const inputDigest = digestInput(nodeHasher, "{}");
const idOf = (client: string, key: string, operation = "put", input: Digest = inputDigest) =>
  computeRequestId(nodeHasher, client, key, operation, input);

describe("a request id", () => {
  it("of one client never equals another's, however the strings are split", async () => {
    expect(idOf("a", "bc")).not.toBe(idOf("ab", "c"));
    expect(idOf("alice", "k", "put")).not.toBe(idOf("alice", "kput", ""));
    const text = fc.string({ maxLength: 12, unit: fc.constantFrom("a", "b", "\u0000", "\u0001", "ä") });
    const names = fc.tuple(text, text, text);
    await fc.assert(
      fc.property(names, names, (one, other) => {
        const isSame = one.every((part, index) => part === other[index]);
        expect(idOf(...one) === idOf(...other)).toBe(isSame);
      }),
      { numRuns: 2_000 },
    );
  });

  it("differs for another input, operation or key", () => {
    const ids = [
      idOf("alice", "k"),
      idOf("alice", "k", "get"),
      idOf("alice", "l"),
      idOf("alice", "k", "put", digestInput(nodeHasher, "[]")),
    ];
    expect(new Set(ids).size).toBe(4);
  });
});
