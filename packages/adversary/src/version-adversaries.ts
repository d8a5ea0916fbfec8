/**
 * Compromised execution servers that rewrite history: they overwrite, delete, skip or roll back versions (drills A7,
 * A8).
 */
import type { ChangeRecord, VersionWrite } from "@redoubt/shared";
import { ZERO_DIGEST } from "@redoubt/shared";
import { type Adversary, anyOf, chance, type SeededAdversaryFactory, type SeededAdversaryTools } from "./adversary.ts";
import { bendingEntries, Decisions } from "./batches.ts";
import { changeFirstNumber } from "./json-tampering.ts";

type BendWrite = (write: VersionWrite) => VersionWrite;

/** Tampers with the first write of some changes in one of the given ways. Every member gets the same lie. */
const bendingWrites = (
  tools: SeededAdversaryTools,
  share: number,
  ways: readonly BendWrite[],
): NonNullable<Adversary["bendMessage"]> => {
  const chosen = new Decisions<{ readonly way: BendWrite | undefined }>();
  return bendingEntries(tools, (record) => {
    if (record.writes.length === 0) return record;
    const { way } = chosen.of(record, () => ({ way: chance(tools, share) ? anyOf(tools, ways) : undefined }));
    return way ? bend(record, way) : record;
  });
};

const bend = (record: ChangeRecord, way: BendWrite): ChangeRecord => ({
  ...record,
  writes: record.writes.map((write, index) => (index === 0 ? way(write) : write)),
});

/** Overwrites the version before the newest. */
const overwrite: BendWrite = (write) => ({
  ...write,
  number: write.parent.number,
  epoch: write.parent.epoch,
  parent: { number: Math.max(0, write.parent.number - 1), epoch: write.parent.epoch, c1: ZERO_DIGEST },
  bytes: changeFirstNumber(write.bytes, 50) ?? write.bytes,
});
const overwriteFirst: BendWrite = (write) => ({
  ...write,
  number: 1,
  parent: { number: 0, epoch: 0, c1: ZERO_DIGEST },
});
/** Deletes the newest version. */
const remove: BendWrite = (write) => ({ ...write, number: write.parent.number, bytes: "null" });

export const overwriteOldVersions: SeededAdversaryFactory = (tools) => {
  const bendMessage = bendingWrites(tools, 0.3, [overwrite, overwriteFirst, remove]);
  return { id: "A7", title: "an old version overwritten or deleted", bendMessage };
};

const jump: BendWrite = (write) => ({ ...write, number: write.number + 3 });
const wrongParent: BendWrite = (write) => ({
  ...write,
  number: write.number + 1,
  parent: { ...write.parent, number: write.number },
});
const foreignParent: BendWrite = (write) => ({ ...write, parent: { ...write.parent, c1: ZERO_DIGEST } });
const rollBack: BendWrite = (write) => ({
  ...write,
  number: Math.max(1, write.number - 1),
  parent: { ...write.parent, number: Math.max(0, write.parent.number - 1) },
});
const futureEpoch: BendWrite = (write) => ({ ...write, epoch: write.epoch + 1 });

export const wrongVersions: SeededAdversaryFactory = (tools) => {
  const bendMessage = bendingWrites(tools, 0.3, [jump, wrongParent, foreignParent, rollBack, futureEpoch]);
  return {
    id: "A8",
    title: "versions with a wrong parent, skipped numbers or numbers used before",
    bendMessage,
  };
};
