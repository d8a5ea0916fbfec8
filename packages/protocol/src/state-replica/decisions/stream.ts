/**
 * Follows the masters' decision stream in slot order (ADR 0003). The first queued slot is applied when every change
 * that it names is stored, fetched or held. Until then the stream waits, and the missing changes, including those of
 * later slots, are requested from the other replicas one at a time.
 */
import {
  assert,
  type ChangesMessage,
  type Digest,
  type FollowMessage,
  type RequestId,
  type ServerName,
  type Slot,
  type SlotDecisions,
  type StreamMessage,
} from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import { Queue } from "../../queue.ts";
import { STREAM_SILENCE_MS, silenceAfter } from "../../stream-silence.ts";
import { journal, type Replica, type Step, suppliersOf } from "../context.ts";
import { askForHistory, heardHistory } from "../joining/history.ts";
import { mayJoin } from "../joining/joiner.ts";
import { reportsIdentity } from "../recovery/state-transfer.ts";
import { afterSlot } from "./after-slot.ts";
import { applySlot, namedChanges, type PlaceFetched } from "./apply-slot.ts";
import {
  askForMissing,
  collectMissing,
  type FetchedBatch,
  keepWanted,
  placeFetched,
  placeReplayed,
} from "./fetched-changes.ts";
import { answerPromises } from "./promises.ts";
import { adoptRelayed } from "./relays.ts";
import { deadSurvivors } from "./superseded.ts";

/** Slots queued while waiting. Later ones are requested again. */
const SLOTS_MAX = 4_096;
/** While read-only requests stay unconfirmed after a restart, the masters are reminded this often. */
const RESTARTED_AGAIN_MS = 2_000;

export class StreamState {
  /** The last applied slot. */
  appliedThrough: Slot = 0;
  /** No later slot has applied a change that matters to the waiting period of erasure. */
  lastDeletionSlot: Slot = 0;
  /** The last journalled slot. Any slots applied since had no decisions. */
  journalledThrough: Slot = 0;
  /** Everything up to this slot is applied or queued. */
  coveredThrough: Slot = 0;
  readonly slots = new Queue<SlotDecisions>();
  /** The last announced primary master; empty until there is one. */
  primary: ServerName = "";
  /** The members of the epochs that it has applied. */
  readonly peers = new Set<ServerName>();
  /** The current members, if a master has named them. */
  members: readonly ServerName[] = [];
  /** Changes from other members that no slot has needed yet. */
  readonly fetched = new Map<Digest, FetchedBatch>();
  wanted = new Map<Digest, RequestId>();
  /** Sets `restarted` in the next `follow`. */
  restarted = false;
  restartedAgainAt: number | undefined;
  followAt = 0;
  fetchAt: number | undefined;
  nextPeer = 0;
  nextMaster = 0;
  /** Added to the retry interval of a fetch. It grows while answers arrive twice. */
  fetchBackoffMs = 0;

  /** Drops the slots that are not applied yet, and what was fetched for them. */
  forgetQueued(): void {
    while (this.slots.size > 0) this.slots.shift();
    this.coveredThrough = this.appliedThrough;
    this.fetchAt = undefined;
    this.wanted = new Map();
  }

  /** Continues after this slot, with a state that did not come from the stream. */
  restartAt(slot: Slot): void {
    this.appliedThrough = slot;
    this.lastDeletionSlot = slot;
    this.journalledThrough = slot;
    this.fetched.clear();
    this.forgetQueued();
  }

  /** Due after a silence, and also to remind the masters of a restart even while the stream is active. */
  get followDueAt(): number {
    return Math.min(this.followAt, this.restartedAgainAt ?? Number.POSITIVE_INFINITY);
  }

  get wakeAt(): number {
    return Math.min(this.followDueAt, this.fetchAt ?? Number.POSITIVE_INFINITY);
  }
}

export function follow(replica: Replica, step: Step): void {
  const { stream } = replica;
  if (replica.configuration.gathersThrough !== undefined) {
    askForHistory(replica, step);
    return;
  }
  stream.followAt = step.now + STREAM_SILENCE_MS;
  if (stream.restartedAgainAt !== undefined && step.now >= stream.restartedAgainAt) {
    const isBarred = replica.store.clusters.hasReadBarrier();
    stream.restarted ||= isBarred;
    stream.restartedAgainAt = isBarred ? step.now + RESTARTED_AGAIN_MS : undefined;
  }
  const message = subscription(replica, stream.restarted);
  for (const master of replica.masters) put(step, send("state-master", master, message));
}

const subscription = (replica: Replica, restarted: boolean): FollowMessage => ({
  kind: "follow",
  after: Math.max(replica.stream.coveredThrough, replica.horizon.joinSlot),
  restarted,
  ...reportsIdentity(replica),
  ...(mayJoin(replica) && { mayJoin: true }),
  ...((replica.horizon.isAhead(replica) || replica.stream.slots.size >= SLOTS_MAX) && { isFull: true }),
});

export function receiveStream(replica: Replica, step: Step, from: ServerName, message: StreamMessage): void {
  const { stream } = replica;
  const isGatherer = replica.configuration.gathersThrough !== undefined;
  if (isGatherer !== (message.isHistory ?? false)) return;
  stream.primary = message.primary;
  if (message.offer) {
    replica.joiner.offered(replica, step, message.offer);
    return;
  }
  if (message.members) stream.members = message.members;
  if (message.horizon) replica.horizon.announced(replica, message.horizon, message.resume);
  if (isGatherer && !message.resume) heardHistory(replica, step, from, message);
  // A replica that needs a resumption must subscribe again, even though the stream is active.
  if (!isGatherer && !replica.horizon.needsResumption(replica)) stream.followAt = step.now + silenceAfter(message);
  if (stream.restarted && from === message.primary) {
    stream.restarted = false;
    stream.restartedAgainAt = step.now + RESTARTED_AGAIN_MS;
  }
  if (message.through <= stream.coveredThrough || replica.horizon.isAhead(replica)) return;
  if (message.after > stream.coveredThrough) {
    // With a long queue, most of what a master looked up would be dropped again.
    if (stream.slots.size > SLOTS_MAX / 2 || isGatherer) return;
    // There is a gap, so resubscribe without waiting for the timeout.
    put(step, send("state-master", from, subscription(replica, false)));
    return;
  }
  if (stream.slots.size >= SLOTS_MAX) return;
  for (const slot of message.slots) {
    if (slot.slot <= stream.coveredThrough) continue;
    stream.slots.push(slot);
    stream.coveredThrough = slot.slot;
  }
  stream.coveredThrough = message.through;
  advance(replica, step);
}

/** Applies as many queued slots as possible, and requests what the next one lacks. */
export function advance(replica: Replica, step: Step): void {
  const { stream } = replica;
  const wasFull = stream.slots.size >= SLOTS_MAX;
  const { gathersThrough: last = Number.POSITIVE_INFINITY } = replica.configuration;
  for (let slot = stream.slots.peek(); slot && slot.slot <= last; slot = stream.slots.peek()) {
    if (collectMissing(replica, slot).length > 0) {
      askForMissing(replica, step);
      return;
    }
    stream.slots.shift();
    takeIn(replica, step, slot);
  }
  stream.fetchAt = undefined;
  stream.wanted = new Map();
  stream.appliedThrough = Math.max(stream.appliedThrough, Math.min(stream.coveredThrough, last));
  answerPromises(replica, step);
  if (wasFull) follow(replica, step);
}

function takeIn(replica: Replica, step: Step, slot: SlotDecisions): void {
  // An installed epoch must be durable before any read is confirmed in it (read barrier), and a mark before its snapshot.
  const durability = slot.decisions.some(({ kind }) => kind === "settled" || kind === "marked" || kind === "erased")
    ? "synced"
    : "written";
  const dead = findSuperseded(replica, slot);
  const place: PlaceFetched = (fetched) => placeFetched(replica, step, fetched);
  replica.supplier.beforeSlot(replica, step, slot);
  const consequences = applySlot(replica, slot, dead, place);
  const record = { kind: "applied", slot, ...(dead.length > 0 ? { superseded: dead } : {}) } as const;
  const number = journal(replica, step, record, durability);
  for (const requestId of consequences.closed) replica.store.fence(requestId, number);
  replica.stream.appliedThrough = slot.slot;
  replica.stream.journalledThrough = slot.slot;
  noteRecord(replica, slot, number);
  if (replica.configuration.gathersThrough === undefined) afterSlot(replica, step, consequences);
}

function noteRecord(replica: Replica, { slot, decisions }: SlotDecisions, number: RecordNumber): void {
  for (const decision of decisions) {
    if (decision.kind === "marked") replica.horizon.marked(replica, slot, decision.replaces);
    else if (decision.kind === "erased") replica.erasures.noteDecided(decision.number, number);
  }
}

/** The slot's survivors that this member skips. Empty unless one of them is no longer available. */
function findSuperseded({ store, stream }: Replica, slot: SlotDecisions): Digest[] {
  const dead = [...deadSurvivors(slot, stream.slots.items())].filter((digest) => !store.undecidedOf(digest));
  return dead.every((digest) => stream.fetched.has(digest)) ? [] : dead;
}

/** Replays a slot from journal record `number`. Its changes precede it in the journal. */
export function replaySlot(
  replica: Replica,
  slot: SlotDecisions,
  superseded: readonly Digest[],
  number: RecordNumber,
): void {
  const { stream } = replica;
  if (slot.slot <= stream.appliedThrough) return;
  for (const { digest } of namedChanges(replica, slot)) {
    const isHere = replica.store.undecidedOf(digest) || stream.fetched.has(digest) || superseded.includes(digest);
    assert(isHere, `journal: slot ${slot.slot} lacks a change`);
  }
  const { closed } = applySlot(replica, slot, superseded, placeReplayed);
  for (const requestId of closed) replica.store.fence(requestId, number);
  stream.appliedThrough = slot.slot;
  stream.journalledThrough = slot.slot;
  stream.coveredThrough = slot.slot;
  noteRecord(replica, slot, number);
}

export function retryFetch(replica: Replica, step: Step): void {
  const { fetchAt } = replica.stream;
  if (fetchAt !== undefined && step.now >= fetchAt) advance(replica, step);
}

/** Another member's answer to `fetchChanges`. */
export function receiveChanges(
  replica: Replica,
  step: Step,
  from: ServerName,
  { batches, seal }: ChangesMessage,
): void {
  const { stream } = replica;
  if (seal && batches[0]) adoptRelayed(replica, step, batches[0], seal);
  replica.scrub.offer(replica, step, batches);
  if (stream.wanted.size === 0 || !keepWanted(replica, step, batches)) return;
  // This member has the changes, so continue with it immediately.
  stream.fetchAt = undefined;
  stream.nextPeer = Math.max(0, suppliersOf(replica).indexOf(from));
  advance(replica, step);
}
