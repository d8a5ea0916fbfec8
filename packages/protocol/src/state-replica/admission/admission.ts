/**
 * The stateful checks of a change (docs/PROTOCOL.md §3): a pure function that accepts, holds or refuses an examined
 * change.
 *
 * The order of the checks matters. Epochs come first, then the serial: a change is judged only after all earlier
 * changes from its server in these clusters, so that every replica judges the same sequence. A change that is refused
 * in sequence consumes its serial (`inTurn`); one that is refused out of sequence does not.
 */
import {
  type ChainLink,
  type Digest,
  type Epoch,
  isDryRunId,
  type MisbehaviourAct,
  type ObjectClusterNumber,
  type ParentReference,
  type RequestId,
  type ServerName,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { RecordNumber } from "../../core.ts";
import { type ClusterState, isOpenForChanges, tipOf } from "../storage/clusters.ts";
import { type ExaminedChange, type RefusalReason, refuse } from "./examination.ts";

/** The read-only state on which admission is based. */
export interface AdmissionView {
  readonly self: string;
  /** Epoch of the regulator's lease, as decided last. */
  readonly lease: Epoch;
  /** Records that must be loaded before the methods below can be called for this change. */
  missingRecords(change: ExaminedChange): readonly RecordNumber[];
  cluster(cluster: ObjectClusterNumber): ClusterState;
  /** False for objects of clusters that only other members of the change's clusters keep. */
  keepsObject(object: string): boolean;
  newestReference(object: string): VersionReference;
  /** The change journalled (or, read-only, confirmed) for a request id. */
  knownChange(requestId: RequestId, attempt: number): { readonly digest: Digest } | undefined;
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
    };

export type HoldReason =
  /** The records needed to judge it are not in memory yet. */
  | { readonly kind: "records"; readonly digest: Digest; readonly numbers: readonly RecordNumber[] }
  /** The settlement of a newer epoch is not installed here. */
  | { readonly kind: "epoch"; readonly epoch: number }
  /** An earlier change of this server in the cluster is missing. */
  | { readonly kind: "serial"; readonly cluster: ObjectClusterNumber; readonly serial: number; readonly epoch: number }
  /** It follows a change unknown here: this member is behind in the cluster. */
  | { readonly kind: "chain"; readonly cluster: ObjectClusterNumber; readonly epoch: number };

const outOfTurn = (reason: RefusalReason, detail: string, act?: MisbehaviourAct): Admission => ({
  ...refuse(reason, detail, act),
  inTurn: false,
});
const inTurn = (reason: RefusalReason, detail: string, act?: MisbehaviourAct): Admission => ({
  ...refuse(reason, detail, act),
  inTurn: true,
});

const isSameVersion = (one: ParentReference, other: ParentReference): boolean =>
  one.number === other.number && one.epoch === other.epoch && one.c1 === other.c1;

export function admit(view: AdmissionView, change: ExaminedChange): Admission {
  const { record, digest } = change;
  const { body } = record.ticket;
  if (isDryRunId(body.requestId)) return outOfTurn("lease", "the ticket is for a dry run", "foreign-lease");
  const numbers = view.missingRecords(change);
  if (numbers.length > 0) return { kind: "hold", until: { kind: "records", digest, numbers } };
  const known = view.knownChange(body.requestId, body.attempt);
  if (known?.digest === digest) return { kind: "repeated" };
  const mine = record.links.filter((_, index) => body.clusters[index]?.members.includes(view.self));
  if (mine.length === 0) return outOfTurn("ticket", "this replica is in none of the ticket's object clusters");
  const order = checkEpochs(view, mine, body.executionServer) ?? checkSerials(view, mine, record.serial);
  if (order) return order;
  if (isOfFormerRegulator(view.lease, record)) return inTurn("stale-epoch", "another regulator has taken over");
  if (known) return inTurn("obsolete-request", "another change of this request is journalled here");
  if (view.isFenced(body.requestId)) return inTurn("fenced", "the request is being closed");
  return checkChain(view, mine) ?? checkVersions(view, change) ?? checkRoom(view, body.readOnly);
}

/** A new primary regulator reopens every cluster's epoch. Tickets of an older lease are invalid in those epochs. */
const isOfFormerRegulator = (lease: Epoch, { ticket: { body }, links }: ExaminedChange["record"]): boolean =>
  body.regulatorEpoch < lease && links.some(({ epoch }) => epoch > lease);

function checkEpochs(view: AdmissionView, mine: readonly ChainLink[], server: ServerName): Admission | undefined {
  for (const { cluster, epoch } of mine) {
    const state = view.cluster(cluster);
    if (epoch < state.installed.epoch || epoch < state.opened.epoch || epoch < state.promised)
      return outOfTurn("stale-epoch", `cluster ${cluster} has a newer epoch than ${epoch}`);
    if (epoch > state.installed.epoch) return { kind: "hold", until: { kind: "epoch", epoch } };
    if (!isOpenForChanges(state)) return outOfTurn("stale-epoch", `cluster ${cluster} is being settled`);
    if (!state.installed.members.includes(view.self))
      return outOfTurn("ticket", `this replica does not store cluster ${cluster}`);
    // Even an authentic ticket may be for another purpose: a shadow run's server holds no lease.
    if (state.installed.holder !== server)
      return outOfTurn("lease", `cluster ${cluster} is held by ${state.installed.holder}`, "foreign-lease");
  }
  return undefined;
}

function checkSerials(view: AdmissionView, mine: readonly ChainLink[], serial: number): Admission | undefined {
  for (const { cluster, epoch, predecessorSerial } of mine) {
    if (serial <= predecessorSerial)
      return outOfTurn("malformed", `serial ${serial} follows ${predecessorSerial}`, "malformed");
    const { lastSerial } = view.cluster(cluster);
    if (predecessorSerial < lastSerial)
      return outOfTurn("order", `cluster ${cluster} is at serial ${lastSerial}, not ${predecessorSerial}`);
    if (predecessorSerial > lastSerial)
      return { kind: "hold", until: { kind: "serial", cluster, serial: predecessorSerial, epoch } };
  }
  return undefined;
}

function checkChain(view: AdmissionView, mine: readonly ChainLink[]): Admission | undefined {
  for (const { cluster, epoch, follows } of mine) {
    if (follows === tipOf(view.cluster(cluster))) continue;
    const isUnknown = follows !== ZERO_DIGEST && !view.isInChain(follows) && !view.wasRefused(follows);
    if (isUnknown) return { kind: "hold", until: { kind: "chain", cluster, epoch } };
    return inTurn("not-newest", `it does not follow the last change of cluster ${cluster}`);
  }
  return undefined;
}

function checkVersions(view: AdmissionView, { record, summary }: ExaminedChange): Admission | undefined {
  for (const read of summary.reads) {
    if (!view.keepsObject(read.object)) continue;
    const newest = view.newestReference(read.object);
    if (isSameVersion(read, newest)) continue;
    const act = read.number <= newest.number ? "rollback" : "version-jump";
    return inTurn("not-newest", `${read.object} is at version ${newest.number}, ${read.number} was read`, act);
  }
  for (const { object, number, epoch, parent } of record.writes) {
    if (number !== parent.number + 1)
      return inTurn("malformed", `version ${number} of ${object} does not follow ${parent.number}`, "version-jump");
    if (!view.keepsObject(object)) continue;
    const newest = view.newestReference(object);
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

const checkRoom = (view: AdmissionView, readOnly: boolean): Admission =>
  readOnly || view.hasRoom()
    ? { kind: "accept" }
    : inTurn("overloaded", "too many changes await the masters' decision");
