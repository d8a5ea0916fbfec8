import type { Digest } from "@redoubt/shared";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type PackedVersion, PackedVersions } from "./packed-versions.ts";

const PAGE_BYTES = 256;
const BYTES_MAX = 64 * PAGE_BYTES;

const version = (number: number, bytes: string): PackedVersion => ({
  number,
  parent: { number: number - 1, epoch: 7 * number, c1: number.toString(16).padStart(64, "a") as Digest },
  bytes,
});

describe("packed versions", () => {
  it("return the version that was stored or nothing, however often their pages are overwritten", () => {
    const write = fc.record({ row: fc.nat(3_000), bytes: fc.string({ unit: "grapheme", maxLength: 60 }) });
    const writes = fc.array(write, { minLength: 400, maxLength: 800 });
    fc.assert(
      fc.property(writes, (all) => {
        const packed = new PackedVersions(BYTES_MAX);
        const newest = new Map<number, PackedVersion>();
        for (const { row, bytes } of all) {
          const next = version((newest.get(row)?.number ?? 0) + 1, bytes);
          newest.set(row, next);
          packed.set(row, next);
        }
        const found = [...newest].flatMap(([row, { number }]) => (packed.get(row, number) ? [row] : []));
        expect(found.map((row) => packed.get(row, newest.get(row)?.number ?? 0))).toEqual(
          found.map((row) => newest.get(row)),
        );
        expect(found.length).toBeGreaterThan(50);
        expect(found.length).toBeLessThanOrEqual(BYTES_MAX / 44);
      }),
      { numRuns: 20 },
    );
  });

  it("keep a row's newer entry when the page of its older one is overwritten", () => {
    const packed = new PackedVersions(BYTES_MAX);
    const wholePage = "x".repeat(PAGE_BYTES - 44);
    packed.set(0, version(1, wholePage));
    packed.set(1, version(1, wholePage));
    packed.set(0, version(2, wholePage));
    for (let row = 2; row < 65; row++) packed.set(row, version(1, wholePage));
    expect(packed.get(1, 1)).toBeUndefined();
    expect(packed.get(0, 1)).toBeUndefined();
    expect(packed.get(0, 2)).toEqual(version(2, wholePage));
  });

  it("leave out a value that is larger than a page, in characters or in bytes", () => {
    const packed = new PackedVersions(BYTES_MAX);
    packed.set(0, version(1, "x".repeat(PAGE_BYTES)));
    packed.set(1, version(1, "€".repeat(PAGE_BYTES / 2)));
    expect([packed.get(0, 1), packed.get(1, 1)]).toEqual([undefined, undefined]);
  });

  it("hold nothing after they were cleared", () => {
    const packed = new PackedVersions(BYTES_MAX);
    packed.set(5, version(1, "1"));
    packed.clear();
    expect(packed.get(5, 1)).toBeUndefined();
  });
});
