/**
 * Serves verified batches and old versions to the manager, which checks them against the masters' digests
 * (docs/internals/protocol.md §12). Every answer is bounded in size and in the records read for it.
 */
import {
  encodeBatch,
  HISTORY_ITEMS_MAX,
  type HistoryRead,
  type HistoryRecords,
  LIMITS,
  type ReadHistoryMessage,
  type RequestId,
  type ServerName,
  type SoughtVersion,
  type StoredVersion,
  type WantedVersion,
} from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import { summarize } from "../../digests.ts";
import type { Replica, Step } from "../context.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import type { ReplicaStore } from "../storage/store.ts";
import { versionAt } from "../storage/stored-batch.ts";

/** Batches that are read from disk at the same time. */
const WAVE = 16;
/** No further wave is read once an answer has this many bytes. */
const ENOUGH_BYTES = 1024 * 1024;
/** Records loaded for one search for versions. The manager asks again for the rest. */
const SEARCH_RECORDS_MAX = 32;
/** A character takes up to three bytes in a message. */
const VERSION_CHARACTERS_MAX = LIMITS.changeBytesMax / 3;

type Done<Result> = (step: Step, result: Result) => void;
type BatchName = HistoryRead["batches"][number];

export function sendHistory(replica: Replica, step: Step, to: ServerName, { query, read }: ReadHistoryMessage): void {
  const answer: Done<HistoryRecords> = (later, history) =>
    put(later, send("configuration-manager", to, { kind: "historyRecords", query, history }));
  if (replica.stream.appliedThrough < read.slot) answer(step, { batches: [], versions: [] });
  else if (read.newest) answer(step, { batches: [], versions: [], newest: newestOf(replica.store, read.newest) });
  else if (read.batches.length > 0)
    readBatches(replica, step, read.batches.slice(0, HISTORY_ITEMS_MAX), (later, batches) =>
      answer(later, { batches, versions: [] }),
    );
  else
    seekVersions(replica, step, read.versions.slice(0, HISTORY_ITEMS_MAX), (later, versions) =>
      answer(later, { batches: [], versions }),
    );
}

function newestOf(store: ReplicaStore, objects: readonly string[]): Uint8Array[] {
  const inputs: Uint8Array[] = [];
  let size = 0;
  for (const object of objects.slice(0, HISTORY_ITEMS_MAX)) {
    const input = store.objects.verified.c1InputOf(object) ?? new Uint8Array();
    size += input.length;
    if (size > LIMITS.changeBytesMax) break;
    inputs.push(input);
  }
  return inputs;
}

function readBatches(replica: Replica, step: Step, names: readonly BatchName[], done: Done<Uint8Array[]>): void {
  const batches: Uint8Array[] = [];
  let size = 0;
  const take = (bytes: Uint8Array | undefined): boolean => {
    if (!bytes || (batches.length > 0 && size + bytes.length > LIMITS.changeBytesMax)) return false;
    batches.push(bytes);
    size += bytes.length;
    return true;
  };
  const readWave = (now: Step): void => {
    const wave = names.slice(batches.length, batches.length + WAVE);
    const found = new Array<Uint8Array | undefined>(wave.length).fill(undefined);
    let open = wave.length;
    for (const [index, name] of wave.entries())
      readBatch(replica, now, name, (later, bytes) => {
        found[index] = bytes;
        if (--open > 0) return;
        if (found.every(take) && size < ENOUGH_BYTES && batches.length < names.length) readWave(later);
        else done(later, batches);
      });
  };
  readWave(step);
}

/** Bypasses the cache, so that a scan does not displace what requests need. */
function readBatch(replica: Replica, step: Step, name: BatchName, done: Done<Uint8Array | undefined>): void {
  const { store, reads, hasher } = replica;
  const cached = store.get(name.digest);
  const candidates = cached ? [] : store.recordsOf(name.requestId).filter((number) => !store.isDropped(number));
  const readNext = (now: Step, [number, ...others]: readonly RecordNumber[]): void => {
    if (number === undefined) {
      done(now, cached && encodeBatch(cached.records));
      return;
    }
    reads.readFresh(now, number, (later, durable) => {
      const batch = durable && "parents" in durable ? durable.batch : undefined;
      const isWanted =
        batch?.[0].ticket.body.requestId === name.requestId &&
        (candidates.length === 1 || summarize(hasher, batch).digest === name.digest);
      if (isWanted) done(later, encodeBatch(batch));
      else readNext(later, others);
    });
  };
  readNext(step, candidates);
}

interface Search {
  readonly object: string;
  readonly number: number;
  writer: RequestId | undefined;
  /** Undefined while the search goes on. */
  version?: StoredVersion | null | undefined;
}

function seekVersions(
  replica: Replica,
  step: Step,
  wanted: readonly WantedVersion[],
  done: Done<SoughtVersion[]>,
): void {
  const searches = wanted.map(({ object, number, writer }): Search => ({ object, number, writer }));
  let loaded = 0;
  const work = (later: Step, needs: Needs): void => {
    for (const search of searches) {
      if (search.version !== undefined) continue;
      const own: Needs = new Set();
      search.version = advance(replica.store, search, own);
      if (loaded + needs.size < SEARCH_RECORDS_MAX) for (const number of own) needs.add(number);
    }
    loaded += needs.size;
    if (needs.size === 0) done(later, resultsOf(replica.store, searches));
  };
  withRecords(replica, step, work, { failed: (later) => done(later, []) });
}

/** Walks back as far as the records in memory allow. Undefined if it needs more. */
function advance(store: ReplicaStore, search: Search, needs: Needs): StoredVersion | null | undefined {
  const { object, number } = search;
  const newest = store.objects.verifiedHead(object)?.stored;
  if (!newest || newest.number < number) return null;
  if (newest.number === number) return newest;
  const atHorizon = (): StoredVersion | null | undefined => {
    const found = store.atHorizon(object, needs);
    return found && (found.version?.number === number ? found.version : null);
  };
  if (search.writer === undefined) {
    const version = atHorizon();
    if (version !== null) return version;
    search.writer = newest.requestId;
  }
  for (let above = Number.POSITIVE_INFINITY; ;) {
    const entry = store.byRequest(search.writer, needs);
    if (needs.size > 0) return undefined;
    const index = entry?.record.writes.findIndex((write) => write.object === object) ?? -1;
    const version = entry && versionAt(entry, index);
    // A request ID from before the horizon may have been used again.
    if (!entry || !version || version.number < number || version.number >= above) return atHorizon();
    if (version.number === number) return version;
    const parent = entry.batch.place?.parents[entry.firstWrite + index];
    if (!parent) return atHorizon();
    search.writer = parent;
    above = version.number;
  }
}

function resultsOf(store: ReplicaStore, searches: readonly Search[]): SoughtVersion[] {
  let characters = 0;
  return searches.map(({ object, version, writer }) => {
    if (version === null) return null;
    if (!version) {
      const next = writer ?? store.objects.verifiedHead(object)?.stored.requestId;
      return next ? { writer: next } : null;
    }
    characters += object.length + version.bytes.length;
    return characters > VERSION_CHARACTERS_MAX ? { writer: version.requestId } : { version };
  });
}
