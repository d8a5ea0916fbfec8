/** The dry run of an erasure. It changes nothing, and yields the same plan on every correct replica. */
import { type BatchEdit, type Digest, type ErasureTerms, encodeErasurePlan } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { digestErased, eraseInBatch } from "../../erasure/erased-batches.ts";
import type { HistorySources } from "../scrub/sources.ts";
import { skipRanges } from "../storage/snapshot.ts";
import { decodeVersion, type SnapshotVersion } from "../storage/snapshot-format.ts";
import { eachInSnapshot, eraseInSnapshot, JournalPass, type Passing, verifiedIn } from "./history-pass.ts";
import { editsOf, type SelectedBatch, Selection } from "./selection.ts";

export interface PlanJob extends HistorySources {
  readonly kind: "plan";
  readonly terms: ErasureTerms;
  /** The records below this number reach the slot of the terms. */
  readonly through: RecordNumber;
}

export function* planErasure(hasher: Hasher, job: PlanJob): Passing<Uint8Array> {
  const { terms } = job;
  const selection = new Selection(terms.order);
  const journal = new JournalPass(hasher);
  yield* selectInSnapshot(hasher, job, selection);
  yield* selectInJournal(journal, job, selection);
  const digests = new Map<SelectedBatch, Digest>();
  for (const selected of [...selection.batches].sort((one, other) => one.record - other.record)) {
    const batch = yield* journal.batch(selected.record);
    digests.set(selected, digestErased(hasher, eraseInBatch(hasher, batch, editsOf(selected), terms)));
  }
  const batches = [...selection.batches].map(
    (each): BatchEdit => ({ digest: each.digest, erased: digests.get(each) as Digest, entries: editsOf(each) }),
  );
  const { counts, kept, held, isComplete, inSnapshot } = selection;
  let snapshot = null;
  if (job.snapshot && inSnapshot.length > 0) {
    const objects = new Map(inSnapshot.map((object) => [object, terms.at]));
    snapshot = yield* eraseInSnapshot(hasher, job.snapshot, { objects, erasure: terms.number, isDryRun: true });
  } else if (job.snapshot) {
    const { slot, digest, bytes, manifestBytes, erasure } = job.snapshot;
    snapshot = { slot, digest, bytes, manifestBytes, ...(erasure && { erasure }) };
  }
  // An approved plan is stored, and does not need to name who was held.
  const { heldPrincipals: _, ...order } = terms.order;
  const found = { ...counts, kept, ...(held.length > 0 && { held }), isComplete };
  return encodeErasurePlan({ ...terms, order, ...found, snapshot, inSnapshot, batches });
}

function* selectInSnapshot(hasher: Hasher, { snapshot }: PlanJob, selection: Selection): Passing<void> {
  if (!snapshot) return;
  const each = (take: (version: SnapshotVersion) => void) =>
    eachInSnapshot(hasher, snapshot, (version) => selection.mayConcern(version.object) && take(decodeVersion(version)));
  yield* each((version) => selection.follow(version));
  yield* each((version) => selection.takeFromSnapshot(version));
}

function* selectInJournal(journal: JournalPass, job: PlanJob, selection: Selection): Passing<void> {
  const { abandoned, through, terms } = job;
  for (let number = skipRanges(abandoned, 0); number < through; number = skipRanges(abandoned, number + 1)) {
    const record = yield* journal.record(number);
    if (record.kind === "applied" && record.slot.slot > terms.slot) return;
    journal.note(number, record);
    for (const decision of verifiedIn(record)) {
      const held = (yield* journal.verify(decision, number)).at(-1) as RecordNumber;
      selection.take(yield* journal.batch(held), decision.change.digest, held);
    }
  }
}
