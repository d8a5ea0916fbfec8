/**
 * Collects committed transactions into batches, links each batch into the epoch's chain and sends it (docs/internals/protocol.md §3).
 * One write batch and one read batch may be open. The reads leave first, so they must not have seen the open writes.
 */
import {
  assert,
  type ChangeRecord,
  haveSameTerms,
  isBatch,
  LIMITS,
  sizeOfEntry,
  type TicketBody,
} from "@redoubt/shared";
import { summarize } from "../digests.ts";
import type { CommittedEntry, Engine, Execution, OpenBatch, Step } from "./engine.ts";

/**
 * A batch waits for requests that are still running or fetching about as long as the replicas take to acknowledge one. So a slow
 * request delays the others little, and busy replicas get fewer batches.
 */
const OPEN_MIN_MS = 15;
const OPEN_MAX_MS = 100;
const OPEN_SHARE = 1.5;

export function addToBatch(engine: Engine, step: Step, entry: CommittedEntry, isAlone: boolean): void {
  const { body } = entry.ticket;
  const { open } = engine;
  const size = sizeOfEntry(entry);
  const kind = body.readOnly ? "reads" : "writes";
  const close = body.readOnly ? closeReads : closeBatches;
  if (body.readOnly && open.writes && hasSeen(entry, open.writes)) closeBatches(engine, step);
  const current = open[kind];
  if (current && (isAlone || !hasCapacityFor(current, body, size))) close(engine, step);

  open[kind] ??= {
    terms: body,
    entries: [],
    requests: new Set(),
    written: new Set(),
    size: 0,
    closeAt: step.now + Math.min(OPEN_MAX_MS, Math.max(OPEN_MIN_MS, OPEN_SHARE * engine.outgoing.acknowledgedMs)),
  };
  const batch = open[kind];
  batch.entries.push(entry);
  batch.requests.add(body.requestId);
  batch.size += size;
  for (const { object } of entry.writes) batch.written.add(object);
  if (isAlone || body.profile === "basic" || batch.entries.length === LIMITS.batchEntriesMax) close(engine, step);
}

const hasCapacityFor = (batch: OpenBatch, body: TicketBody, size: number): boolean =>
  batch.size + size <= LIMITS.batchBytesMax && haveSameTerms(batch.terms, body) && !batch.requests.has(body.requestId);

const hasSeen = ({ reads }: CommittedEntry, { written }: OpenBatch): boolean =>
  reads.some(({ object }) => written.has(object));

/** Requests that create linked objects fetch their absence first, and would otherwise each travel in a batch of their own. */
function isMoreComing({ running, fetching }: Engine): boolean {
  const [oldest] = fetching.values();
  return running.size > 0 || (oldest?.data !== undefined && !oldest.shadow);
}

/** Replicas serve only what their own versions lead to, so they must get the writes that a scope rests on before its fetch. */
export function closeBeforeFetch(engine: Engine, step: Step, { data, outcome, shadow, objects }: Execution): void {
  const written = data && !outcome && !shadow ? engine.open.writes?.written : undefined;
  if (written && objects.some((object) => written.has(object))) closeBatches(engine, step);
}

/** Call at the end of a step. Age counts only at a tick, so that results which arrived together stay together. */
export function closeDueBatches(engine: Engine, step: Step, isTick: boolean): void {
  const dueAt = batchesDueAt(engine);
  if (dueAt !== undefined && (!isMoreComing(engine) || (isTick && step.now >= dueAt))) closeBatches(engine, step);
}

export function batchesDueAt({ open: { reads, writes } }: Engine): number | undefined {
  return reads && writes ? Math.min(reads.closeAt, writes.closeAt) : (reads ?? writes)?.closeAt;
}

function closeReads(engine: Engine, step: Step): void {
  const { reads } = engine.open;
  engine.open.reads = undefined;
  if (reads) multicast(engine, step, reads);
}

export function closeBatches(engine: Engine, step: Step): void {
  closeReads(engine, step);
  const { writes } = engine.open;
  engine.open.writes = undefined;
  if (writes) multicast(engine, step, writes);
}

function multicast(engine: Engine, step: Step, { terms, entries }: OpenBatch): void {
  const { cache } = engine;
  assert(cache.tip !== undefined, "open batches are closed before the tip is forgotten");
  const links = [{ cluster: terms.home, epoch: cache.epoch, predecessorSerial: cache.lastSerial, follows: cache.tip }];
  const serial = ++cache.lastSerial;
  const batch = entries.map(
    ({ ticket, input, reply, reads, writes }): ChangeRecord => ({ ticket, input, reply, reads, writes, serial, links }),
  );
  assert(isBatch(batch), "a batch is opened with its first entry");
  const { digest } = summarize(
    engine.dependencies.hasher,
    batch,
    entries.map(({ manifest }) => manifest),
  );
  if (!terms.readOnly) cache.tip = digest;
  for (const { handled } of entries) handled.digest = digest;
  engine.outgoing.multicast(engine, step, batch, digest);
}
