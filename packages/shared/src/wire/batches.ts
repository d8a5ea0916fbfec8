/**
 * The layout of a batch, on the wire and in journals: the terms and the place in the chain once, then the entries. The
 * batch digest covers these bytes, so every batch has exactly one encoding, and the reader refuses any other.
 */
import {
  type Batch,
  type ChangeRecord,
  sizeOfEntry,
  type Ticket,
  type VersionReference,
  type VersionWrite,
} from "../change.ts";
import { ByteReader, ByteWriter, copyOf } from "../encoding/bytes.ts";
import type { ServerName } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import {
  readDigest,
  readFlag,
  readLink,
  readReference,
  readText,
  readVersion,
  writeLink,
  writeReference,
  writeVersion,
} from "./fields.ts";
import { isLegacy, LEGACY_TAG, readLegacyRecord, writeLegacyRecord } from "./legacy.ts";
import { readEntries, readRequest, readTerms, writeEntries, writeRequest, writeTerms } from "./tickets.ts";

const BATCH_TAG = 1;
const ERASED_TAG = 2;
const PROOF_MAX = 32;
const NO_ENTRIES: Ticket["entries"] = Object.freeze({});

/** A batch is hashed, journalled and sent to several members, but encoded once or not at all. */
const encoded = new WeakMap<Batch, Uint8Array>();

/** True if a write replaces the version that the read at the same position names. It then omits name and parent. */
const replaces = ({ object, parent }: VersionWrite, read: VersionReference | undefined): boolean =>
  read?.object === object && read.number === parent.number && read.epoch === parent.epoch && read.c1 === parent.c1;

function writeEntry(writer: ByteWriter, { ticket, input, reply, reads, writes }: ChangeRecord): void {
  writeRequest(writer, ticket.body).text(input).text(reply).u32(reads.length);
  for (const read of reads) writeReference(writer, read);
  writer.u32(writes.length);
  for (const [index, write] of writes.entries()) {
    if (replaces(write, reads[index])) writer.u8(1).integer(write.number).integer(write.epoch).text(write.bytes);
    else writeVersion(writer.u8(0), write);
  }
}

function readWrite(reader: ByteReader, read: VersionReference | undefined): VersionWrite {
  if (!readFlag(reader)) {
    const write = readVersion(reader);
    if (replaces(write, read)) throw new RangeError("a write repeats the version that was read");
    return write;
  }
  if (!read) throw new RangeError("a write refers to a missing read");
  return {
    object: read.object,
    number: reader.integer(),
    epoch: reader.integer(),
    parent: { number: read.number, epoch: read.epoch, c1: read.c1 },
    bytes: readText(reader, LIMITS.objectBytesMax),
  };
}

/** The batch without its tickets' HMACs. The caller must not change the bytes. */
export function encodeBatch(batch: Batch): Uint8Array {
  const known = encoded.get(batch);
  if (known) return known;
  const [first] = batch;
  const writer = new ByteWriter(batch.reduce((size, record) => size + sizeOfEntry(record), 256) * 2);
  if (first.erasure) {
    const { content, number, proof } = first.erasure;
    writer.u8(ERASED_TAG).digest(content).integer(number);
    writer.list(proof, (digest) => writer.digest(digest));
  }
  if (isLegacy(first)) writeLegacyRecord(writer.u8(LEGACY_TAG), first);
  else {
    writeTerms(writer.u8(BATCH_TAG), first.ticket.body).integer(first.serial);
    writer.list(first.links, (link) => writeLink(writer, link)).list(batch, (record) => writeEntry(writer, record));
  }
  const bytes = writer.finish();
  encoded.set(batch, bytes);
  return bytes;
}

/** `nextEntries` supplies the HMACs of one ticket after another. */
function decodeBatch(bytes: Uint8Array, nextEntries: () => Ticket["entries"]): Batch {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== BATCH_TAG) throw new RangeError("not a batch");
  const terms = readTerms(reader);
  const serial = reader.integer();
  const links = reader.list(() => readLink(reader), 1);
  const records = reader.list((): ChangeRecord => {
    const ticket = { body: readRequest(reader, terms), entries: nextEntries() };
    const input = readText(reader, LIMITS.inputBytesMax);
    const reply = readText(reader, LIMITS.replyBytesMax);
    const reads = reader.list(() => readReference(reader), LIMITS.versionsPerChangeMax);
    let index = 0;
    const writes = reader.list(() => readWrite(reader, reads[index++]), LIMITS.versionsPerChangeMax);
    return { ticket, input, reply, reads, writes, serial, links };
  }, LIMITS.batchEntriesMax);
  reader.end();
  if (!isBatch(records)) throw new RangeError("an empty batch");
  encoded.set(records, copyOf(bytes));
  return records;
}

export const isBatch = (records: readonly ChangeRecord[]): records is Batch => records.length > 0;

/** A batch as members store it and pass it on. */
export const writeStoredBatch = (writer: ByteWriter, batch: Batch): ByteWriter => writer.bytes(encodeBatch(batch));

export const readStoredBatch = (reader: ByteReader): Batch => decodeStoredBatch(reader.bytes());

/** The inverse of {@link encodeBatch}. */
export const decodeStoredBatch = (bytes: Uint8Array): Batch =>
  bytes[0] === ERASED_TAG ? decodeErased(bytes) : decodeUnerased(bytes);

function decodeErased(bytes: Uint8Array): Batch {
  const reader = new ByteReader(bytes);
  reader.u8();
  const [content, number] = [readDigest(reader), reader.integer()];
  const proof = reader.list(() => readDigest(reader), PROOF_MAX);
  const [first, ...others] = decodeUnerased(bytes.subarray(reader.offset));
  return [{ ...first, erasure: { content, number, proof } }, ...others];
}

function decodeUnerased(bytes: Uint8Array): Batch {
  if (bytes[0] !== LEGACY_TAG) return decodeBatch(bytes, () => NO_ENTRIES);
  const legacy = new ByteReader(bytes.subarray(1));
  const record = readLegacyRecord(legacy);
  legacy.end();
  return [record];
}

/** A batch as an execution server sends it, with the HMACs for `receiver`, or else for all members. */
export function writeSentBatch(writer: ByteWriter, batch: Batch, receiver?: ServerName): void {
  writeStoredBatch(writer, batch);
  for (const { ticket } of batch) writeEntries(writer, ticket, receiver);
}

export const readSentBatch = (reader: ByteReader): Batch => decodeBatch(reader.bytes(), () => readEntries(reader));
