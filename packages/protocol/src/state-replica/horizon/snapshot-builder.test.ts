import { type Batch, type SnapshotName, ZERO_DIGEST } from "@redoubt/shared";
import { expect, it } from "vitest";
import { computeC1, digestText, extendC2, passDigest } from "../../digests.ts";
import { MemoryRows } from "../../store/row-store.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { digestOf, order, slot, type ToyEntry, ToyHolder, verified } from "../../testing/toy.test-support.ts";
import { PartIndex } from "../storage/part-index.ts";
import { fingerprintOfId, openManifest, openPart, type SnapshotVersion } from "../storage/snapshot-format.ts";
import type { StateReplicaDurable } from "../types.ts";
import { buildSnapshot } from "./snapshot-builder.ts";

interface Built {
  readonly snapshot: SnapshotName;
  readonly file: Buffer;
  readonly through: number;
}

class History {
  readonly records: (StateReplicaDurable | undefined)[] = [];
  /** In the order of verification. */
  readonly newest = new Map<string, SnapshotVersion>();
  rows = new MemoryRows();
  holder = new ToyHolder();

  /** A batch with an entry for each range of accounts. */
  accept(ranges: readonly (readonly [from: number, count: number])[], isAborted = false): Batch {
    const amount = this.records.length;
    const entries = ranges.map(
      ([from, length]): ToyEntry => [
        // The pinned digest below is of batches that released versions stored.
        order({ to: 1, from, amount }, { operation: "deposit", isFormer: true }),
        Object.fromEntries(Array.from({ length }, (_, index) => [`account/${from + index}`, amount])),
      ],
    );
    const batch = this.holder.batch(entries, isAborted);
    this.records.push({ kind: "fetched", batch, parents: [] });
    return batch;
  }

  verify(batch: Batch): void {
    this.records.push({ kind: "applied", slot: slot(this.records.length, verified(batch)) });
    const verdict = passDigest(nodeHasher, digestOf(batch));
    for (const { ticket, writes } of batch)
      for (const write of writes) {
        const { requestId, executionServer } = ticket.body;
        const before = this.newest.get(write.object)?.c2 ?? ZERO_DIGEST;
        const c2 = extendC2(nodeHasher, before, computeC1(nodeHasher, write, requestId), verdict);
        this.newest.delete(write.object);
        this.newest.set(write.object, { ...write, requestId, executionServer, c2 });
      }
  }

  attempt(previous?: Built, filterBytes = 65_536) {
    const through = this.records.length;
    const abandoned = [{ from: 0, through: previous?.through ?? 0 }];
    const plan = { slot: through, through, abandoned, ...(previous && { snapshot: previous.snapshot }) };
    this.rows = new MemoryRows();
    const building = buildSnapshot(nodeHasher, plan, { rows: this.rows, filterBytes });
    const written: Uint8Array[] = [];
    const recordAt = (number: number) => this.records[number];
    let next = building.next(undefined);
    while (!next.done) {
      const step = next.value;
      if (step.kind === "write") written.push(step.bytes);
      const stretch = step.kind === "records" && {
        first: step.from,
        next: step.from + 1,
        bytes: 0,
        damaged: [],
        recordAt,
      };
      const bytes = step.kind === "read" ? previous?.file.subarray(step.offset, step.offset + step.length) : undefined;
      next = building.next(stretch || bytes);
    }
    return { ...next.value, file: Buffer.concat(written), through };
  }

  build(previous?: Built, filterBytes?: number): Built {
    const result = this.attempt(previous, filterBytes);
    if (result.kind !== "built") throw new Error(result.kind);
    return result;
  }
}

function opened({ snapshot, file }: Built) {
  const manifest = openManifest(nodeHasher, snapshot, file.subarray(-snapshot.manifestBytes));
  if (!manifest) throw new Error("the manifest is corrupt");
  const parts = manifest.parts.map(
    (part) => openPart(nodeHasher, part, file.subarray(part.offset, part.offset + part.length)) ?? [],
  );
  return { manifest, parts };
}

it.each([1, 65_536])("holds the newest versions in the order of verification, with a filter of %i bytes", (filter) => {
  const history = new History();
  history.verify(history.accept([[0, 2_500]]));
  const previous = history.build(undefined, filter);
  history.accept([[2_400, 200]], true);
  const earlier = history.accept([
    [2_000, 100],
    [2_050, 500],
  ]);
  history.verify(history.accept([[10, 5]]));
  history.verify(earlier);
  history.verify(history.accept([[8, 10]]));
  const built = history.build(previous, filter);
  expect(opened(built).parts.flat()).toEqual([...history.newest.values()]);
  expect(history.build(undefined, filter).snapshot).toEqual(built.snapshot);
});

it("writes fixed bytes, because replicas of two releases must agree on the digest", () => {
  const history = new History();
  history.verify(history.accept([[0, 4_000]]));
  const previous = history.build();
  history.verify(history.accept([[100, 50]]));
  expect(history.build(previous).snapshot).toMatchInlineSnapshot(`
    {
      "bytes": 699932,
      "digest": "84e8a5940f6566092628b0536fb1d70352c3ac98bd22aabb723a2501bf3e7415",
      "manifestBytes": 16954,
      "slot": 4,
    }
  `);
  const damagedLate = Buffer.from(previous.file).fill(7, 600_000, 600_100);
  expect(history.attempt({ ...previous, file: damagedLate }).kind).toBe("corruptSnapshot");
});

it("keeps no scratch row for most objects that were written once", () => {
  const history = new History();
  history.verify(history.accept([[0, 1_000]]));
  history.build();
  expect(history.rows.rows.size).toBeLessThan(30);
});

it("reads a batch again if very many writes came before its decision", () => {
  const history = new History();
  const first = history.accept([[0, 3]]);
  for (let count = 0; count < 35; count++) history.accept([[10, 1_000]], true);
  history.verify(first);
  expect(opened(history.build()).parts.flat()).toEqual([...history.newest.values()]);
});

it("reports a corrupt snapshot, a repeated version, a missing batch and a corrupt record", () => {
  const history = new History();
  history.verify(history.accept([[0, 3]]));
  const previous = history.build();
  expect(history.attempt({ ...previous, file: Buffer.from(previous.file).fill(7, 9, 10) }).kind).toBe(
    "corruptSnapshot",
  );
  history.holder = new ToyHolder();
  history.verify(history.accept([[2, 1]]));
  for (const from of [previous, undefined])
    expect(history.attempt(from)).toMatchObject({ kind: "corruptRecord", number: 3 });
  history.records[0] = { kind: "identity", identity: "no batch" };
  expect(history.attempt()).toMatchObject({ kind: "corruptRecord", number: 1 });
  history.records[0] = undefined;
  expect(history.attempt()).toMatchObject({ kind: "corruptRecord", number: 0 });
});

it.each([0, 1, 700, 1_500])("the index of a snapshot of %i objects finds the part of each", (count) => {
  const history = new History();
  history.verify(history.accept([[0, count]]));
  const { manifest, parts } = opened(history.build());
  const index = new PartIndex(manifest);
  const find = (object: string) => index.candidates(fingerprintOfId(digestText(nodeHasher, "object", object)));
  for (const [number, versions] of parts.entries()) {
    expect(index.at(number)).toEqual(manifest.parts[number]);
    expect(versions.map(({ object }) => find(object))).toEqual(versions.map(() => [number]));
  }
  expect([find("account/none"), index.at(-1), index.at(parts.length)]).toEqual([[], undefined, undefined]);
});
