/**
 * The stateful checks of a batch (docs/internals/protocol.md §3): a pure function that accepts, holds or refuses all of it.
 *
 * The order of the checks matters. The epoch comes first, then the serial: a batch is judged only after all earlier
 * batches of its epoch, so that every replica judges the same sequence. A batch that is refused in sequence consumes its
 * serial (`inTurn`); one that is refused out of sequence does not.
 */
import {
  type Batch,
  type BatchSummary,
  type ChainLink,
  type ChangeRecord,
  type Digest,
  type Epoch,
  isDryRunId,
  isSameVersion,
  membersOf,
  type MisbehaviourAct,
  type ObjectClusterNumber,
  type RequestId,
  type ServerName,
  type TicketBody,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { RecordNumber } from "../../core.ts";
import { type ClusterState, isOpenForChanges, tipOf } from "../storage/clusters.ts";
import type { ChangeEntry } from "../storage/stored-batch.ts";
import { type ExaminedBatch, type RefusalReason, refuse } from "./examination.ts";

/** The read-only state on which admission is based. */
export interface AdmissionView {
  readonly self: string;
  /** Epoch of the regulator's lease, as decided last. */
  readonly lease: Epoch;
  /** Records that must be loaded before the methods below can be called for this batch. */
  missingRecords(batch: Batch): readonly RecordNumber[];
  cluster(cluster: ObjectClusterNumber): ClusterState;
  /** False for objects of clusters that only other members keep. */
  keepsObject(object: string): boolean;
  newestReference(object: string): VersionReference;
  /** The entry journalled for the request, or confirmed for the same attempt of a read. */
  knownEntry(ticket: TicketBody): ChangeEntry | undefined;
  /** True until the survivors of the settlement that began this cluster's epoch are verified. */
  hasSurvivors(cluster: ObjectClusterNumber): boolean;
  isFenced(requestId: RequestId): boolean;
  /** A change of this digest is in a chain here. */
  isInChain(digest: Digest): boolean;
  /** True if this change was refused in sequence, so that nothing that follows it can be accepted. */
  wasRefused(digest: Digest): boolean;
  hasRoom(): boolean;
}

export type Admission =
  | { readonly kind: "accept" }
  /** A duplicate of a known change. */
  | { readonly kind: "repeated" }
  | { readonly kind: "hold"; readonly until: HoldReason }
  | {
      readonly kind: "refuse";
      readonly reason: RefusalReason;
      readonly detail: string;
      readonly inTurn: boolean;
      readonly act?: MisbehaviourAct;
      readonly index?: number;
    };

export type HoldReason =
  /** The records needed to judge it are not in memory yet. */
  | { readonly kind: "records"; readonly digest: Digest; readonly numbers: readonly RecordNumber[] }
  /** The settlement of a newer epoch is not installed here. */
  | { readonly kind: "epoch"; readonly epoch: number }
  /** A chain starts from verified state only. */
  | { readonly kind: "survivors" }
  /** An earlier batch of the epoch is missing. */
  | { readonly kind: "serial"; readonly cluster: ObjectClusterNumber; readonly serial: number; readonly epoch: number }
  /** It follows a change unknown here: this member is behind in the cluster. */
  | { readonly kind: "chain"; readonly cluster: ObjectClusterNumber; readonly epoch: number };

const outOfSequence = (reason: RefusalReason, detail: string, act?: MisbehaviourAct): Admission => ({
  ...refuse(reason, detail, act),
  inTurn: false,
});
const inTurn = (reason: RefusalReason, detail: string, act?: MisbehaviourAct): Admission => ({
  ...refuse(reason, detail, act),
  inTurn: true,
});

const atEntry = (index: number, refusal: Admission): Admission =>
  refusal.kind === "refuse" ? { ...refusal, index } : refusal;

export function admit(view: AdmissionView, { batch, summary }: ExaminedBatch): Admission {
  const { digest, terms, serial } = summary;
  const link = summary.links[0] as ChainLink;
  const dryRun = batch.findIndex(({ ticket }) => isDryRunId(ticket.body.requestId));
  if (dryRun >= 0) return atEntry(dryRun, outOfSequence("lease", "the ticket is for a dry run", "foreign-lease"));
  const numbers = view.missingRecords(batch);
  if (numbers.length > 0) return { kind: "hold", until: { kind: "records", digest, numbers } };
  if (view.knownEntry(batch[0].ticket.body)?.batch.digest === digest) return { kind: "repeated" };
  if (!membersOf(terms).includes(view.self))
    return outOfSequence("ticket", "this replica is not a member of the ticket's epoch");

  const order = checkEpoch(view, link, terms.executionServer) ?? checkSerial(view, link, serial);
  if (order) return order;
  // A new primary regulator reopens every cluster's epoch. Tickets of an older lease are invalid in those epochs.
  if (terms.regulatorEpoch < view.lease && link.epoch > view.lease)
    return inTurn("stale-epoch", "another regulator has taken over");
  return (
    checkRequests(view, batch) ??
    checkChain(view, link) ??
    checkEntries(view, batch, summary) ??
    checkFreeSpace(view, terms.readOnly)
  );
}

function checkEpoch(view: AdmissionView, { cluster, epoch }: ChainLink, server: ServerName): Admission | undefined {
  const state = view.cluster(cluster);
  if (epoch < state.installed.epoch || epoch < state.opened.epoch || epoch < state.promised)
    return outOfSequence("stale-epoch", `cluster ${cluster} has a newer epoch than ${epoch}`);
  if (epoch > state.installed.epoch) return { kind: "hold", until: { kind: "epoch", epoch } };
  if (!isOpenForChanges(state)) return outOfSequence("stale-epoch", `cluster ${cluster} is being settled`);
  if (!state.installed.members.includes(view.self))
    return outOfSequence("ticket", `this replica does not store cluster ${cluster}`);
  // Even an authentic ticket may be for another purpose: a shadow run's server holds no lease.
  if (state.installed.holder !== server)
    return outOfSequence("lease", `cluster ${cluster} is held by ${state.installed.holder}`, "foreign-lease");
  return view.hasSurvivors(cluster) ? { kind: "hold", until: { kind: "survivors" } } : undefined;
}

function checkSerial(
  view: AdmissionView,
  { cluster, epoch, predecessorSerial }: ChainLink,
  serial: number,
): Admission | undefined {
  if (serial <= predecessorSerial)
    return outOfSequence("malformed", `serial ${serial} follows ${predecessorSerial}`, "malformed");
  const { lastSerial } = view.cluster(cluster);
  if (predecessorSerial < lastSerial)
    return outOfSequence("order", `cluster ${cluster} is at serial ${lastSerial}, not ${predecessorSerial}`);
  if (predecessorSerial > lastSerial)
    return { kind: "hold", until: { kind: "serial", cluster, serial: predecessorSerial, epoch } };
  return undefined;
}

/** A read batch takes no effect, so fences do not concern it. */
function checkRequests(view: AdmissionView, batch: Batch): Admission | undefined {
  const earlier = new Set<RequestId>();
  for (const [index, { ticket }] of batch.entries()) {
    const { requestId, readOnly } = ticket.body;
    if (earlier.has(requestId))
      return atEntry(index, inTurn("malformed", "a request twice in one batch", "replayed-request"));
    if (view.knownEntry(ticket.body))
      return atEntry(index, inTurn("obsolete-request", "another change of this request is journalled here"));
    if (!readOnly && view.isFenced(requestId)) return atEntry(index, inTurn("fenced", "the request is being closed"));
    earlier.add(requestId);
  }
  return undefined;
}

function checkChain(view: AdmissionView, { cluster, epoch, follows }: ChainLink): Admission | undefined {
  if (follows === tipOf(view.cluster(cluster))) return undefined;
  const isUnknown = follows !== ZERO_DIGEST && !view.isInChain(follows) && !view.wasRefused(follows);
  if (isUnknown) return { kind: "hold", until: { kind: "chain", cluster, epoch } };
  return inTurn("not-newest", `it does not follow the last change of cluster ${cluster}`);
}

/** Each entry is checked against the stored versions and those of the entries before it. */
function checkEntries(view: AdmissionView, batch: Batch, { manifest }: BatchSummary): Admission | undefined {
  const seen = new Map<string, VersionReference>();
  const newestOf = (object: string): VersionReference => {
    const newest = seen.get(object) ?? view.newestReference(object);
    seen.set(object, newest);
    return newest;
  };
  for (const [index, record] of batch.entries()) {
    const refusal = checkVersions(view, record, newestOf);
    if (refusal) return atEntry(index, refusal);
    for (const write of manifest[index]?.writes ?? []) seen.set(write.object, write);
  }
  return undefined;
}

function checkVersions(
  view: AdmissionView,
  record: ChangeRecord,
  newestOf: (object: string) => VersionReference,
): Admission | undefined {
  // A pinned read takes effect at its pin's read point, and has been checked to name only the pin's versions.
  if (record.ticket.body.pin) return undefined;
  for (const read of record.reads) {
    if (!view.keepsObject(read.object)) continue;
    const newest = newestOf(read.object);
    if (isSameVersion(read, newest)) continue;
    const act = read.number <= newest.number ? "rollback" : "version-jump";
    return inTurn("not-newest", `${read.object} is at version ${newest.number}, ${read.number} was read`, act);
  }
  for (const { object, number, epoch, parent } of record.writes) {
    if (number !== parent.number + 1)
      return inTurn("malformed", `version ${number} of ${object} does not follow ${parent.number}`, "version-jump");
    if (!view.keepsObject(object)) continue;
    const newest = newestOf(object);
    if (isSameVersion(parent, newest)) continue;
    const act =
      parent.number > newest.number
        ? "version-jump"
        : number <= newest.number && epoch <= newest.epoch
          ? "overwrite"
          : "rollback";
    return inTurn("not-newest", `${object} is at version ${newest.number}, ${number} was written`, act);
  }
  return undefined;
}

const checkFreeSpace = (view: AdmissionView, readOnly: boolean): Admission =>
  readOnly || view.hasRoom()
    ? { kind: "accept" }
    : inTurn("overloaded", "too many changes await the masters' decision");
