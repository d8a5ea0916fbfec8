/**
 * Fetches batches that the decision stream names but this replica never received. It asks the other replicas one at a
 * time, checks each batch against its digest, and journals it when its slot is applied. It also serves such requests
 * from others, by request ID and from disk if necessary.
 */
import {
  assert,
  type Batch,
  type ChangeName,
  type Digest,
  type FetchChangesMessage,
  LIMITS,
  type RequestId,
  type ServerName,
  sizeOfEntry,
  type SlotDecisions,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { type DigestedSummary, summarize } from "../../digests.ts";
import { journal, type Replica, type Step, suppliersOf } from "../context.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { type BatchPlace, type StoredBatch, storedBatch } from "../storage/stored-batch.ts";
import { namedChanges } from "./apply-slot.ts";
import { deadSurvivors } from "./superseded.ts";

const FETCH_RETRY_MS = 100;
/**
 * Retry interval for a full-size fetch. It is served from disk, and asking a second member would duplicate the work.
 */
const FULL_FETCH_RETRY_MS = 500;
/** A useless answer of this size shows that a retry came too early, and costs a slow replica more than waiting would. */
const WASTE_CHARACTERS = 128 * 1024;
const BACKOFF_MS_MAX = 2_000;
const FETCH_DIGESTS_MAX = 128;
/** Records read from the disk at a time for one answer. */
const COLD_READS_MAX = 32;
const RECORD_CHARACTERS_MAX = LIMITS.changeBytesMax / 3;

/** `place` is set if the change was journalled before a crash and its slot was not. */
export interface FetchedBatch {
  readonly batch: Batch;
  readonly summary: DigestedSummary;
  readonly place: BatchPlace | undefined;
}

/** The slot's changes that still have to be fetched. Held changes are adopted along the way. */
export function collectMissing(replica: Replica, slot: SlotDecisions): ChangeName[] {
  const { store, stream, held } = replica;
  const missing: ChangeName[] = [];
  for (const change of namedChanges(replica, slot)) {
    const { digest } = change;
    if (store.undecidedOf(digest) || stream.fetched.has(digest)) continue;
    const examined = held.findByDigest(digest);
    if (!examined) missing.push(change);
    else stream.fetched.set(digest, { batch: examined.batch, summary: examined.summary, place: undefined });
  }
  if (missing.length === 0) return missing;
  const dead = deadSurvivors(slot, stream.slots.items());
  return missing.filter(({ digest }) => !dead.has(digest));
}

/** Journals the change, unless that was done with the same parents before a crash. */
export function placeFetched(replica: Replica, step: Step, fetched: FetchedBatch): StoredBatch {
  const { batch, summary, place } = fetched;
  const parents = replica.store.parentsOf(batch);
  if (place && isSame(place.parents, parents)) return storedBatch(batch, summary, place);
  const number = journal(replica, step, { kind: "fetched", batch, parents }, "synced");
  return storedBatch(batch, summary, { number, parents });
}

/** Like {@link placeFetched}, during replay. */
export function placeReplayed({ batch, summary, place }: FetchedBatch): StoredBatch {
  assert(place, "a fetched change is journalled before the slot that needs it");
  return storedBatch(batch, summary, place);
}

const isSame = (one: readonly unknown[], other: readonly unknown[]): boolean =>
  one.length === other.length && one.every((item, index) => item === other[index]);

/** Asks the next peer for what the first slots lack. */
export function askForMissing(replica: Replica, step: Step): void {
  const { stream } = replica;
  if (stream.fetchAt !== undefined && step.now < stream.fetchAt) return;
  if (step.now < replica.transfer.mayAskAt) {
    stream.fetchAt = replica.transfer.mayAskAt;
    return;
  }
  const wanted = new Map<Digest, RequestId>();
  for (const slot of stream.slots.items()) {
    if (slot.slot > (replica.configuration.gathersThrough ?? slot.slot)) break;
    for (const { digest, requestId } of collectMissing(replica, slot)) wanted.set(digest, requestId);
    if (wanted.size >= FETCH_DIGESTS_MAX) break;
  }
  stream.wanted = wanted;
  stream.fetchAt =
    step.now + stream.fetchBackoffMs + (wanted.size >= FETCH_DIGESTS_MAX ? FULL_FETCH_RETRY_MS : FETCH_RETRY_MS);
  const peers = suppliersOf(replica);
  const peer = peers[stream.nextPeer++ % Math.max(1, peers.length)];
  const digests = [...wanted.keys()].slice(0, FETCH_DIGESTS_MAX);
  const requestIds = [...wanted.values()].slice(0, FETCH_DIGESTS_MAX);
  if (peer !== undefined) put(step, send("state-replica", peer, { kind: "fetchChanges", digests, requestIds }));
}

/** Keeps the changes from another member whose digests were requested. Returns true if there were any. */
export function keepWanted(replica: Replica, step: Step, batches: readonly Batch[]): boolean {
  const { stream, hasher } = replica;
  const requests = new Set(stream.wanted.values());
  let changes = 0;
  let characters = 0;
  const isAsked = (batch: Batch): boolean => batch.some(({ ticket }) => requests.has(ticket.body.requestId));
  for (const batch of replica.erasures.intactOf(replica, step, batches.slice(0, FETCH_DIGESTS_MAX).filter(isAsked))) {
    const summary = summarize(hasher, batch);
    if (!stream.wanted.delete(summary.digest)) continue;
    stream.fetched.set(summary.digest, { batch, summary, place: undefined });
    changes += batch.length;
    characters += charactersOf(batch);
  }
  if (changes > 0) replica.transfer.received(characters, changes, step.now);
  const wasted = batches.reduce((sum, batch) => sum + charactersOf(batch), 0) - characters;
  stream.fetchBackoffMs =
    wasted > WASTE_CHARACTERS
      ? Math.min(BACKOFF_MS_MAX, stream.fetchBackoffMs + FULL_FETCH_RETRY_MS)
      : Math.floor(0.9 * stream.fetchBackoffMs);
  return changes > 0;
}

/** Rough size of a batch in a message. */
const charactersOf = (batch: Batch): number => batch.reduce((sum, record) => sum + sizeOfEntry(record), 1_024);

/** Answers another member's `fetchChanges` with as much as fits into a message. */
export function sendChanges(replica: Replica, step: Step, to: ServerName, message: FetchChangesMessage): void {
  const { digests, requestIds, parentsOf } = message;
  if (parentsOf !== undefined) sendParents(replica, step, to, parentsOf);
  // A full-size fetch copies verified history, which only its receiver needs to hash.
  const isBulk = digests.length >= FETCH_DIGESTS_MAX;
  withRecords(
    replica,
    step,
    (later, needs) => {
      const batches: Batch[] = [];
      let characters = 0;
      for (const [index, digest] of digests.slice(0, FETCH_DIGESTS_MAX).entries()) {
        // Read only what will probably fit, going by the batches so far.
        const expected = characters + ((needs.size + 1) * characters) / batches.length;
        if (batches.length === 0 ? needs.size > 0 : expected > RECORD_CHARACTERS_MAX) break;
        if (needs.size >= COLD_READS_MAX) break;
        const requestId = requestIds?.[index];
        const unhashed = isBulk && requestId !== undefined ? replica.store.unhashedOf(requestId) : undefined;
        const batch = unhashed ?? findBatch(replica, digest, requestId, needs);
        if (!batch) continue;
        characters += charactersOf(batch);
        if (batches.length > 0 && characters > RECORD_CHARACTERS_MAX) break;
        batches.push(batch);
      }
      if (needs.size === 0 && batches.length > 0) put(later, send("state-replica", to, { kind: "changes", batches }));
    },
    { sender: to },
  );
}

function sendParents(replica: Replica, step: Step, to: ServerName, requestId: RequestId): void {
  const work = (later: Step, needs: Needs): void => {
    const { digest, place } = replica.store.byRequest(requestId, needs)?.batch ?? {};
    if (digest && place) put(later, send("state-replica", to, { kind: "parents", digest, parents: place.parents }));
  };
  withRecords(replica, step, work, { sender: to });
}

function findBatch(
  { store, stream }: Replica,
  digest: Digest,
  requestId: RequestId | undefined,
  needs: Needs,
): Batch | undefined {
  const known = store.get(digest)?.records ?? stream.fetched.get(digest)?.batch;
  if (known || requestId === undefined) return known;
  const entry = store.byRequest(requestId, needs);
  return entry?.batch.digest === digest ? entry.batch.records : undefined;
}
