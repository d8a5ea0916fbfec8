/**
 * Serialises and restores a replica's state (`CheckpointedCore` in `core.ts`). Verified versions are in the store;
 * chains, pending changes and the rest are here, in a canonical encoding. Caches, held changes and read confirmations are
 * omitted, because a restart loses them anyway. The bytes come from this replica's own checksummed store, so a mismatch
 * means a bug or another program version, and restoring throws.
 */
import {
  assert,
  type Batch,
  ByteReader,
  ByteWriter,
  type Digest,
  readStoredBatch,
  type RequestId,
  writeStoredBatch,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Checkpoint, RecordNumber } from "../../core.ts";
import { summarize } from "../../digests.ts";
import { MemoryRows } from "../../store/row-store.ts";
import { StateChecksum } from "../../store/state-checksum.ts";
import type { Replica } from "../context.ts";
import type { FetchedBatch } from "../decisions/fetched-changes.ts";
import type { ClusterState, ClusterTable, EpochDescription } from "../storage/clusters.ts";
import { type BatchPlace, storedBatch } from "../storage/stored-batch.ts";

const FORMAT = "redoubt state replica checkpoint 8";
/** No checkpoint is taken while pending changes exceed this size. */
const UNDECIDED_BYTES_MAX = 32 * 1024 * 1024;
const LIST_MAX = 1_000_000;

/** Undefined while the pending changes are too large, and while a snapshot is about to replace the state. */
export function takeCheckpoint(replica: Replica): Checkpoint | undefined {
  const { store, journal, horizon } = replica;
  if (store.undecidedBytes > UNDECIDED_BYTES_MAX || horizon.isInstalling) return undefined;
  const writer = new ByteWriter(64 * 1024).text(FORMAT).integer(journal.next);
  writeClusters(writer, store.clusters);
  writeChanges(writer, replica);
  writeStream(writer, replica);
  writer.list([...store.verifiedDigests.keys()], (digest) => writer.digest(digest));
  store.ended.save(writer);
  writeMarks(writer, replica);
  const { generation, size, checksum } = store.objects.verified;
  writer.integer(generation).integer(size).digest(checksum.digest);
  for (const { digest, place } of store.undecided()) if (place?.isCleared) writer.digest(digest);
  const lastGeneration = new ByteWriter(8).integer(store.lastGeneration).finish();
  return { through: journal.next, parts: [writer.finish(), lastGeneration, replica.erasures.save()] };
}

/** Restores into a fresh replica. Throws if the bytes are not a checkpoint of this version. */
export function restoreCheckpoint(replica: Replica, parts: readonly Uint8Array[], through: RecordNumber): void {
  const { store, journal } = replica;
  const reader = new ByteReader(parts[0] ?? new Uint8Array());
  assert(reader.text() === FORMAT, "a checkpoint of this version");
  assert(reader.integer() === through, "a checkpoint says itself which records it stands for");
  readClusters(reader, replica);
  const undecided = reader.list(() => readChange(reader, replica), LIST_MAX);
  const fetched = reader.list(() => readChange(reader, replica), LIST_MAX);
  readStream(reader, replica);
  for (const digest of reader.list(() => reader.digest() as Digest, LIST_MAX)) store.verifiedDigests.add(digest);
  store.ended.restore(reader);
  readMarks(reader, replica);
  const verified = store.stateOf(reader.integer());
  verified.load(reader.integer());
  verified.checksum = new StateChecksum(reader.digest() as Digest);
  const cleared = new Set<string>();
  while (reader.offset < (parts[0]?.length ?? 0)) cleared.add(reader.digest());
  store.objects.restore(verified);
  store.lastGeneration = new ByteReader(parts[1] ?? new Uint8Array()).integer();
  replica.erasures.restore(parts[2]);
  for (const { batch, summary, place } of undecided)
    store.insert(storedBatch(batch, summary, place && { ...place, isCleared: cleared.has(summary.digest) }));
  for (const each of fetched) replica.stream.fetched.set(each.summary.digest, each);
  journal.next = through;
}

type SavedState = Checkpoint & { readonly rows: MemoryRows };

/**
 * Whether two checkpoints hold the same state. Rows of a snapshot that was never installed are not in the journal, and
 * neither are the pages of local indexes, which depend on when they were built.
 */
export function isSameState(one: SavedState, other: SavedState): boolean {
  const isSamePart = (index: number): boolean =>
    isSameBytes(one.parts[index] as Uint8Array, other.parts[index] as Uint8Array);
  return isSamePart(0) && (!isSamePart(1) || journalled(one.rows).equals(journalled(other.rows)));
}

const journalled = ({ rows }: MemoryRows): MemoryRows =>
  new MemoryRows([...rows].filter(([key]) => !/^\d+x/.test(key)));

const isSameBytes = (one: Uint8Array, other: Uint8Array): boolean =>
  one.length === other.length && one.every((byte, index) => byte === other[index]);

function writeEpoch(writer: ByteWriter, { epoch, holder, members, faultsTolerated, wanted }: EpochDescription): void {
  writer.integer(epoch).text(holder).integer(faultsTolerated);
  writer.list(members, (member) => writer.text(member));
  writer.list(wanted ?? members, (member) => writer.text(member));
}

function readEpoch(reader: ByteReader): EpochDescription {
  const [epoch, holder, faultsTolerated] = [reader.integer(), reader.text(), reader.integer()];
  const members = reader.list(() => reader.text(), LIST_MAX);
  return { epoch, holder, faultsTolerated, members, wanted: reader.list(() => reader.text(), LIST_MAX) };
}

/** False for a cluster whose state was only created by a lookup. */
const isTouched = ({ opened, promised }: ClusterState): boolean => opened.epoch > 0 || promised > 0;

/** Epochs are shared by many clusters: each is written once. */
function writeClusters(writer: ByteWriter, table: ClusterTable): void {
  const clusters = [...table.all()].filter(isTouched).sort((one, other) => one.cluster - other.cluster);
  const epochs = [...new Set(clusters.flatMap(({ opened, installed }) => [opened, installed]))];
  const numbers = new Map(epochs.map((epoch, number) => [epoch, number]));
  writer.list(epochs, (epoch) => writeEpoch(writer, epoch));
  writer.list(clusters, ({ cluster, opened, installed, promised, verifiedHead }) => {
    writer
      .integer(cluster)
      .u32(numbers.get(opened) ?? 0)
      .u32(numbers.get(installed) ?? 0);
    writer.integer(promised).digest(verifiedHead);
  });
}

function readClusters(reader: ByteReader, { store }: Replica): void {
  const epochs = reader.list(() => readEpoch(reader), LIST_MAX);
  reader.list(() => {
    const state = store.clusters.get(reader.integer());
    const [opened, installed] = [epochs[reader.u32()], epochs[reader.u32()]];
    assert(opened && installed, "an epoch of the list");
    Object.assign(state, { opened, installed, promised: reader.integer(), verifiedHead: reader.digest() as Digest });
  }, LIST_MAX);
}

/** Undecided changes in the order of acceptance, which is a possible order of insertion; then fetched ones. */
function writeChanges(writer: ByteWriter, { store, stream }: Replica): void {
  writer.list([...store.undecided()], ({ records, place }) => writeChange(writer, records, place));
  const placed = [...stream.fetched.values()].filter(({ place }) => place !== undefined);
  placed.sort((one, other) => (one.place?.number ?? 0) - (other.place?.number ?? 0));
  writer.list(placed, ({ batch, place }) => writeChange(writer, batch, place));
}

function writeChange(writer: ByteWriter, batch: Batch, place: BatchPlace | undefined): void {
  assert(place, "a journalled change has a place");
  writeStoredBatch(writer.integer(place.number), batch);
  writer.list(place.parents, (parent) => writer.digest(parent ?? ZERO_DIGEST));
}

function readChange(reader: ByteReader, { hasher }: Replica): FetchedBatch {
  const number = reader.integer();
  const batch = readStoredBatch(reader);
  const parents = reader.list(() => {
    const parent = reader.digest();
    return parent === ZERO_DIGEST ? null : (parent as string as RequestId);
  }, LIST_MAX);
  return { batch, summary: summarize(hasher, batch), place: { number, parents } };
}

function writeStream(writer: ByteWriter, { stream, regulator, journal }: Replica): void {
  const { server, epoch } = regulator.decided;
  writer.list(journal.abandoned, ({ from, through }) => writer.integer(from).integer(through));
  writer.text(journal.identity).integer(stream.journalledThrough).text(server).integer(epoch);
  writer.list([...stream.peers], (peer) => writer.text(peer));
}

function readStream(reader: ByteReader, { stream, regulator, journal }: Replica): void {
  journal.abandoned = reader.list(() => ({ from: reader.integer(), through: reader.integer() }), LIST_MAX);
  journal.identity = reader.text();
  stream.journalledThrough = reader.integer();
  stream.appliedThrough = stream.journalledThrough;
  stream.coveredThrough = stream.journalledThrough;
  stream.lastDeletionSlot = stream.journalledThrough;
  regulator.decided = { server: reader.text(), epoch: reader.integer() };
  regulator.server = regulator.decided.server;
  regulator.epoch = regulator.decided.epoch;
  for (const peer of reader.list(() => reader.text(), LIST_MAX)) stream.peers.add(peer);
}

function writeMarks(writer: ByteWriter, { horizon }: Replica): void {
  writer.list([...horizon.marks], ([slot, { from, through, pending }]) => {
    writer.integer(slot).integer(from).integer(through);
    writer.list(pending, (number) => writer.integer(number));
  });
}

function readMarks(reader: ByteReader, { horizon }: Replica): void {
  reader.list(() => {
    const [slot, from, through] = [reader.integer(), reader.integer(), reader.integer()];
    horizon.marks.set(slot, { from, through, pending: reader.list(() => reader.integer(), LIST_MAX) });
  }, LIST_MAX);
}
