/**
 * Applies the masters' decisions of one slot (docs/internals/protocol.md §4). It only changes state, and is the same for the live
 * stream and for journal replay. A slot is applied atomically once every change that it names is available, which
 * `stream.ts` ensures. `after-slot.ts` has the effects that follow.
 */
import {
  assert,
  type BatchSummary,
  type ChangeName,
  type Decision,
  type Digest,
  type Epoch,
  mayAffectErasure,
  type ObjectClusterNumber,
  type RequestId,
  type SlotDecisions,
} from "@redoubt/shared";
import { eachCluster, inRanges } from "../../ranges.ts";
import type { Replica } from "../context.ts";
import type { StoredBatch } from "../storage/stored-batch.ts";
import type { FetchedBatch } from "./fetched-changes.ts";

/** What a slot changed that something else may wait for. */
export interface SlotConsequences {
  readonly installedEpochs: Set<Epoch>;
  /** Clusters whose chain or serial moved. */
  readonly clusters: Set<ObjectClusterNumber>;
  readonly survivors: StoredBatch[];
  /** Requests closed: fenced by the record of this slot. */
  readonly closed: RequestId[];
}

/** Journals a change fetched from another member, just before it is inserted. */
export type PlaceFetched = (fetched: FetchedBatch) => StoredBatch;

/** True if this member must hold the change before it can apply the decision. */
export function needsRecord(replica: Replica, slot: SlotDecisions, clusters: readonly ObjectClusterNumber[]): boolean {
  if (clusters.some((cluster) => replica.store.clusters.isMine(cluster))) return true;
  return slot.decisions.some(
    (decision) =>
      decision.kind === "epochOpened" &&
      decision.members.includes(replica.configuration.self) &&
      clusters.some((cluster) => inRanges(decision.clusters, cluster)),
  );
}

/** The changes that must be available before the slot can be applied. */
export function* namedChanges(replica: Replica, slot: SlotDecisions): Generator<ChangeName> {
  for (const decision of slot.decisions) {
    if (decision.kind === "verified") {
      if (!decision.readOnly && needsRecord(replica, slot, decision.clusters)) yield decision.change;
    } else if (decision.kind === "settled") {
      const settled = [...eachCluster(decision.clusters)];
      if (needsRecord(replica, slot, settled)) yield* decision.survivors;
    }
  }
}

/** `superseded`: survivors named here that are skipped, because a later slot aborts them (`superseded.ts`). */
export function applySlot(
  replica: Replica,
  slot: SlotDecisions,
  superseded: readonly Digest[],
  place: PlaceFetched,
): SlotConsequences {
  const consequences = { installedEpochs: new Set<Epoch>(), clusters: new Set<number>(), survivors: [], closed: [] };
  const application = { replica, slot, superseded, place, consequences };
  for (const decision of slot.decisions) applyDecision(application, decision);
  return consequences;
}

interface Application {
  readonly replica: Replica;
  readonly slot: SlotDecisions;
  readonly superseded: readonly Digest[];
  readonly place: PlaceFetched;
  readonly consequences: SlotConsequences;
}

function applyDecision(application: Application, decision: Decision): void {
  const { replica, consequences } = application;
  switch (decision.kind) {
    case "epochOpened":
      openEpoch(replica, decision);
      replica.store.ended.condemn(decision.invalid);
      return;
    case "settled":
      settle(application, decision);
      return;
    case "verified":
      verify(application, decision);
      return;
    case "closed":
      consequences.closed.push(decision.requestId);
      return;
    case "primary":
      if (decision.component === "traffic-regulator" && decision.epoch >= replica.regulator.epoch) {
        replica.regulator.server = decision.server;
        replica.regulator.epoch = decision.epoch;
      }
      if (decision.component === "traffic-regulator" && decision.epoch >= replica.regulator.decided.epoch) {
        const { server, epoch } = decision;
        replica.regulator.decided = { server, epoch };
      }
  }
}

function openEpoch(replica: Replica, decision: Extract<Decision, { kind: "epochOpened" }>): void {
  const { epoch, holder, members, faultsTolerated, wanted = members } = decision;
  const description = { epoch, holder, members, faultsTolerated, wanted };
  for (const member of members) if (member !== replica.configuration.self) replica.stream.peers.add(member);
  for (const cluster of eachCluster(decision.clusters)) {
    const state = replica.store.clusters.get(cluster);
    if (epoch > state.opened.epoch) state.opened = description;
  }
}

function settle(
  { replica, slot, superseded, place, consequences }: Application,
  decision: Extract<Decision, { kind: "settled" }>,
): void {
  const { store } = replica;
  const survivors = new Set(decision.survivors.map((change) => change.digest));
  const isSettled = (cluster: ObjectClusterNumber) => inRanges(decision.clusters, cluster);
  const dead = store.undecidedTouching(isSettled).filter((batch) => !survivors.has(batch.digest));
  const dropped = store.drop(dead.map((batch) => batch.digest));
  for (const { digest } of dropped) assert(!survivors.has(digest), "a survivor follows no dead change (I7)");
  store.ended.add(dropped, "unsettled", slot);
  for (const digest of survivors) {
    let batch = store.undecidedOf(digest);
    const fetched = takeFetched(replica, digest);
    if (superseded.includes(digest)) continue;
    if (!batch && fetched) batch = store.insert(place(fetched));
    if (batch) consequences.survivors.push(batch);
  }
  // A member that skipped a survivor cannot work in this epoch. It installs the one that aborts the survivor.
  if (decision.survivors.some(({ digest }) => superseded.includes(digest))) return;
  for (const cluster of eachCluster(decision.clusters)) {
    const state = store.clusters.get(cluster);
    if (state.opened.epoch !== decision.epoch) continue;
    state.installed = state.opened;
    state.lastSerial = 0;
    consequences.clusters.add(cluster);
  }
  consequences.installedEpochs.add(decision.epoch);
}

function verify(
  { replica, slot, place, consequences }: Application,
  decision: Extract<Decision, { kind: "verified" }>,
): void {
  if (decision.readOnly) return;
  const { store } = replica;
  const { digest } = decision.change;
  let batch = store.undecidedOf(digest);
  if (!batch) {
    const fetched = takeFetched(replica, digest);
    if (!fetched) {
      replica.stream.lastDeletionSlot = slot.slot;
      return;
    }
    store.ended.add(store.drop(conflictsWith(replica, fetched.summary)), "overtaken", slot);
    batch = store.insert(place(fetched));
    passByFetched(replica, fetched.summary);
  }
  replica.stream.fetched.delete(digest);
  if (batch.records.some(mayAffectErasure)) replica.stream.lastDeletionSlot = slot.slot;
  store.verify(batch);
  replica.reports.decided(digest);
  for (const { record } of batch.entries) replica.accesses.verified(record.ticket.body);
  for (const { cluster } of batch.summary.links) consequences.clusters.add(cluster);
}

/** Pending batches that conflict with this verified one: all in its chain, and any with one of its request IDs. */
function conflictsWith(replica: Replica, { links, manifest }: BatchSummary): Digest[] {
  const conflicts: Digest[] = [];
  for (const { cluster } of links) {
    const first = replica.store.clusters.get(cluster).undecided[0];
    if (first) conflicts.push(first);
  }
  for (const { requestId } of manifest) {
    const rival = replica.store.undecidedOfRequest(requestId);
    if (rival) conflicts.push(rival.batch.digest);
  }
  return conflicts;
}

/** Advances the serials past a change taken from the stream, so that its successors are in sequence. */
function passByFetched(replica: Replica, { links, serial }: BatchSummary): void {
  for (const { cluster, epoch } of links) {
    const state = replica.store.clusters.get(cluster);
    if (state.installed.epoch === epoch) state.lastSerial = Math.max(state.lastSerial, serial);
  }
}

function takeFetched(replica: Replica, digest: Digest): FetchedBatch | undefined {
  const fetched = replica.stream.fetched.get(digest);
  replica.stream.fetched.delete(digest);
  return fetched;
}
