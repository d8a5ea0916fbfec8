/**
 * Carries out all decided erasures that a replica has not finished, in one pass. Verified batches change exactly as the
 * plans say. Aborted ones differ between replicas, so each finds its own. Every step can be repeated after a crash.
 */
import {
  type Batch,
  type ChangeRecord,
  type Digest,
  type EntryEdit,
  type ErasurePlan,
  erasedRequestsOf,
  isErased,
  readErasurePlan,
  type SnapshotName,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { digestErased, ErasureTree, eraseInBatch, isErasable, withProof } from "../../erasure/erased-batches.ts";
import type { HistorySources } from "../scrub/sources.ts";
import { skipRanges } from "../storage/snapshot.ts";
import type { AbandonedRecords, StateReplicaDurable } from "../types.ts";
import { CopyFinder } from "./built-in-copies.ts";
import { eraseInSnapshot, JournalPass, PassError, type Passing, verifiedIn } from "./history-pass.ts";

export interface RewriteJob extends HistorySources {
  readonly kind: "rewrite";
  /** The erasures up to this number are finished. */
  readonly done: number;
  /** No later one was decided before this record. */
  readonly from: RecordNumber;
  /** The records below this number are looked at, and none from before the last decision is pending. */
  readonly through: RecordNumber;
  /** What the horizon has replaced, but may still lie in the first segments. */
  readonly replaced: readonly AbandonedRecords[];
  readonly wall: number;
}

interface Decided {
  readonly plan: ErasurePlan;
  readonly tree: ErasureTree;
  readonly record: RecordNumber;
}

/** Returns undefined if the batch stays as it is. */
type Edit = (batch: Batch, number: RecordNumber) => Batch | undefined;

/** @returns the snapshot that the journal must continue from before the erasures are finished */
export function* rewriteHistory(hasher: Hasher, job: RewriteJob, first: RecordNumber): Passing<SnapshotName | null> {
  const journal = new JournalPass(hasher);
  const decided = yield* readPlans(hasher, journal, job);
  const snapshot = decided.at(-1)?.plan.snapshot ?? null;
  // The plan leaves out what is before that horizon.
  if (snapshot && snapshot.slot > (job.snapshot?.slot ?? 0))
    throw new PassError({ kind: "failed", reason: "the journal has not reached the retention horizon yet" });
  yield* rewriteSnapshot(hasher, job, decided);
  const edits = yield* findEdits(hasher, journal, { job, decided, first });
  const numbers = [...edits.keys()].sort((one, other) => one - other);
  for (let at = 0; at < numbers.length;) {
    const stretch = yield* journal.stretchOf(numbers[at] as RecordNumber);
    const records = new Map<RecordNumber, StateReplicaDurable | null>();
    for (let number = numbers[at]; number !== undefined && number < stretch.next; number = numbers[++at]) {
      const edit = edits.get(number);
      const record = edit && (yield* journal.record(number));
      const batch = record && "batch" in record ? edit(record.batch, number) : undefined;
      if (!edit) records.set(number, null);
      else if (batch) records.set(number, { ...record, batch } as StateReplicaDurable);
    }
    if (records.size > 0) yield { kind: "replace", records };
  }
  return snapshot;
}

function* readPlans(hasher: Hasher, journal: JournalPass, job: RewriteJob): Passing<Decided[]> {
  const { abandoned, from, through, done } = job;
  const decided: Decided[] = [];
  for (let record = skipRanges(abandoned, from); record < through; record = skipRanges(abandoned, record + 1)) {
    const read = yield* journal.record(record);
    for (const decision of read.kind === "applied" ? read.slot.decisions : []) {
      if (decision.kind !== "erased" || decision.number <= done) continue;
      const plan = readErasurePlan(decision.plan);
      decided.push({ plan, tree: new ErasureTree(hasher, plan.batches), record });
    }
  }
  return decided;
}

/** The core checks the file against the decided digest, and fetches what is wrong or missing. */
function* rewriteSnapshot(hasher: Hasher, { snapshot }: RewriteJob, decided: readonly Decided[]): Passing<void> {
  const plans = decided
    .map(({ plan }) => plan)
    .filter((plan) => plan.snapshot?.slot === snapshot?.slot && plan.number > (snapshot?.erasure ?? 0));
  const erasure = plans.findLast(({ inSnapshot }) => inSnapshot.length > 0)?.number;
  if (!snapshot || !erasure) return;
  const objects = new Map(plans.flatMap(({ inSnapshot, at }) => inSnapshot.map((object) => [object, at] as const)));
  yield* eraseInSnapshot(hasher, snapshot, { objects, erasure, isDryRun: false });
}

/** Null for a corrupt record that nothing depends on, and that nobody will repair. */
function* findEdits(
  hasher: Hasher,
  journal: JournalPass,
  { job, decided, first }: { job: RewriteJob; decided: readonly Decided[]; first: RecordNumber },
): Passing<Map<RecordNumber, Edit | null>> {
  const planned = plannedEdits(hasher, decided);
  const edits = new Map<RecordNumber, Edit | null>();
  const eraseAll = unplannedEdit(hasher, job.wall, (record, index) => wholeEntry(record, index));
  for (let number = first; number < job.through; number++) {
    const isUsed = skipRanges(job.abandoned, number) === number;
    const record = isUsed ? yield* journal.record(number) : (yield* journal.stretchOf(number)).recordAt(number);
    if (!record) edits.set(number, null);
    else if (skipRanges(job.replaced, number) === number) journal.note(number, record);
    else if ("batch" in record) edits.set(number, eraseAll);
    for (const decision of record && isUsed ? verifiedIn(record) : []) {
      const edit = planned.get(decision.change.digest);
      for (const held of yield* journal.verify(decision, number)) if (edit) edits.set(held, edit);
    }
  }
  const eraseAborted = unplannedEdit(hasher, job.wall, abortedEntries(decided));
  const lastDecision = decided.at(-1)?.record ?? 0;
  for (const number of journal.unverified) if (number < lastDecision) edits.set(number, eraseAborted);
  return edits;
}

function plannedEdits(hasher: Hasher, decided: readonly Decided[]): Map<Digest, Edit> {
  const edits = new Map<Digest, Edit>();
  for (const { plan, tree } of decided)
    for (const [leaf, { digest, erased, entries }] of plan.batches.entries()) {
      const earlier = edits.get(digest);
      edits.set(digest, (held, number) => {
        const batch = earlier?.(held, number) ?? held;
        // It was rewritten before a crash, or came from a replica that was further on.
        if ((batch[0].erasure?.number ?? 0) >= plan.number) return batch === held ? undefined : batch;
        const rewritten = eraseInBatch(hasher, batch, entries, plan);
        if (digestErased(hasher, rewritten) !== erased) throw new PassError({ kind: "corruptRecord", number });
        return withProof(rewritten, tree.proofOf(leaf));
      });
    }
  return edits;
}

type EntryRule = (record: ChangeRecord, index: number, number: RecordNumber) => EntryEdit;

const positionsWhere = ({ writes }: ChangeRecord, goes: (object: string, bytes: string) => boolean): number[] =>
  writes.flatMap(({ object, bytes }, position) => (isErasable(bytes) && goes(object, bytes) ? [position] : []));

const wholeEntry = (record: ChangeRecord, index: number): EntryEdit => ({
  index,
  ...(!isErased(record.reply) && { requestId: record.ticket.body.requestId }),
  writes: positionsWhere(record, () => true),
});

const unplannedEdit =
  (hasher: Hasher, at: number, rule: EntryRule): Edit =>
  (batch, number) => {
    const edits = batch
      .map((record, index) => rule(record, index, number))
      .filter(({ requestId, writes }) => requestId !== undefined || writes.length > 0);
    return edits.length > 0 ? eraseInBatch(hasher, batch, edits, { at, number: 0 }) : undefined;
  };

/** An aborted change has no place among the versions, so it goes if it touched an object at any time before the decision. */
function abortedEntries(decided: readonly Decided[]): EntryRule {
  const decidedIn = (names: (plan: ErasurePlan) => readonly string[]): Map<string, RecordNumber> =>
    new Map(decided.flatMap(({ plan, record }) => names(plan).map((name) => [name, record] as const)));
  const objects = decidedIn(({ order }) => order.objects.map(({ object }) => object));
  const principals = decidedIn(({ order }) => order.principals);
  const requests = decidedIn(erasedRequestsOf);
  const copies = new CopyFinder(objects.keys());
  return (record, index, number) => {
    const isIn = (names: ReadonlyMap<string, RecordNumber>, name: string): boolean => number < (names.get(name) ?? 0);
    const { requestId, principal } = record.ticket.body;
    const touches = [...record.reads, ...record.writes].some(({ object }) => isIn(objects, object));
    if (touches || isIn(principals, principal) || isIn(requests, requestId)) return wholeEntry(record, index);
    const isSought = (object: string): boolean => isIn(objects, object);
    const isCopy = (object: string, bytes: string): boolean => copies.sourceOf(object, bytes, isSought) !== undefined;
    return { index, writes: positionsWhere(record, isCopy) };
  };
}
