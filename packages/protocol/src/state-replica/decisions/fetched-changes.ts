/**
 * Fetches changes that the decision stream names but this replica never received. It asks the other replicas one at a
 * time, checks each change against its digest, and journals it when its slot is applied. It also serves such requests
 * from others, by request ID and from disk if necessary.
 */
import {
  assert,
  type ChangeName,
  type ChangeRecord,
  type ChangeSummary,
  type Digest,
  type FetchChangesMessage,
  LIMITS,
  type RequestId,
  type ServerName,
  type SlotDecisions,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { digestChange, summarize } from "../../digests.ts";
import { findRecordFlaw, hasRightInput } from "../../well-formed.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { type ChangeEntry, type ChangePlace, newEntry } from "../storage/change-entry.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { namedChanges } from "./apply-slot.ts";
import { deadSurvivors } from "./superseded.ts";

const FETCH_RETRY_MS = 100;
/**
 * Retry interval for a full-size fetch. It is served from disk, and asking a second member would duplicate the work.
 */
const FULL_FETCH_RETRY_MS = 500;
const FETCH_DIGESTS_MAX = 128;
/** Records read from the disk for one answer; the rest is asked for again. */
const COLD_PER_ANSWER_MAX = 32;
const RECORD_CHARACTERS_MAX = LIMITS.changeBytesMax / 3;

/** `place` is set if the change was journalled before a crash and its slot was not. */
export interface FetchedChange {
  readonly record: ChangeRecord;
  readonly summary: ChangeSummary;
  readonly place: ChangePlace | undefined;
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
    else stream.fetched.set(digest, { record: examined.record, summary: examined.summary, place: undefined });
  }
  if (missing.length === 0) return missing;
  const dead = deadSurvivors(slot, stream.slots.items());
  return missing.filter(({ digest }) => !dead.has(digest));
}

/** Journals the change, unless that was done with the same parents before a crash. */
export function placeFetched(replica: Replica, step: Step, digest: Digest, fetched: FetchedChange): ChangeEntry {
  const { record, summary, place } = fetched;
  const parents = replica.store.parentsOf(record);
  if (place && isSame(place.parents, parents)) return newEntry(digest, record, summary, place);
  const number = journal(replica, step, { kind: "fetched", record, parents }, "synced");
  return newEntry(digest, record, summary, { number, parents });
}

/** Like {@link placeFetched}, during replay. */
export function placeReplayed(digest: Digest, { record, summary, place }: FetchedChange): ChangeEntry {
  assert(place, "a fetched change is journalled before the slot that needs it");
  return newEntry(digest, record, summary, place);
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
    for (const { digest, requestId } of collectMissing(replica, slot)) wanted.set(digest, requestId);
    if (wanted.size >= FETCH_DIGESTS_MAX) break;
  }
  stream.wanted = wanted;
  stream.fetchAt = step.now + (wanted.size >= FETCH_DIGESTS_MAX ? FULL_FETCH_RETRY_MS : FETCH_RETRY_MS);
  const peers = [...stream.peers];
  const peer = peers[stream.peerTurn++ % Math.max(1, peers.length)];
  const digests = [...wanted.keys()].slice(0, FETCH_DIGESTS_MAX);
  const requestIds = [...wanted.values()].slice(0, FETCH_DIGESTS_MAX);
  if (peer !== undefined) put(step, send("state-replica", peer, { kind: "fetchChanges", digests, requestIds }));
}

/** Keeps the changes from another member whose digests were requested. Returns true if there were any. */
export function keepWanted(replica: Replica, step: Step, records: readonly ChangeRecord[]): boolean {
  const { stream, hasher } = replica;
  let changes = 0;
  let characters = 0;
  for (const record of records.slice(0, FETCH_DIGESTS_MAX)) {
    if (stream.wanted.size === 0 || findRecordFlaw(record) || !hasRightInput(hasher, record)) continue;
    const summary = summarize(hasher, record);
    const digest = digestChange(hasher, summary);
    if (!stream.wanted.delete(digest)) continue;
    stream.fetched.set(digest, { record, summary, place: undefined });
    changes += 1;
    characters += charactersOf(record);
  }
  if (changes > 0) replica.transfer.received(characters, changes, step.now);
  return changes > 0;
}

/** Rough size of a record in a message. */
const charactersOf = ({ writes, input, reply }: ChangeRecord): number =>
  writes.reduce((sum, write) => sum + write.bytes.length + 256, 2_048) + input.length + reply.length;

/** Answers another member's `fetchChanges` with as much as fits into a message. */
export function sendChanges(replica: Replica, step: Step, to: ServerName, message: FetchChangesMessage): void {
  const { digests, requestIds } = message;
  withRecords(
    replica,
    step,
    (later, needs) => {
      const records: ChangeRecord[] = [];
      let characters = 0;
      for (const [index, digest] of digests.slice(0, FETCH_DIGESTS_MAX).entries()) {
        if (needs.size >= COLD_PER_ANSWER_MAX) break;
        const record = findRecord(replica, digest, requestIds?.[index], needs);
        if (!record) continue;
        characters += charactersOf(record);
        if (records.length > 0 && characters > RECORD_CHARACTERS_MAX) break;
        records.push(record);
      }
      if (needs.size === 0 && records.length > 0) put(later, send("state-replica", to, { kind: "changes", records }));
    },
    { sender: to },
  );
}

function findRecord(
  { store, stream }: Replica,
  digest: Digest,
  requestId: RequestId | undefined,
  needs: Needs,
): ChangeRecord | undefined {
  const known = store.get(digest)?.record ?? stream.fetched.get(digest)?.record;
  if (known || requestId === undefined) return known;
  const entry = store.byRequest(requestId, needs);
  return entry?.digest === digest ? entry.record : undefined;
}
