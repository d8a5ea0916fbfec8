/**
 * Encodes journal records and control messages. Batches use the same binary layout as on the wire, so a replica
 * can journal what it received. Everything else is msgpack. The first byte identifies the format.
 */
import {
  type Batch,
  ByteReader,
  ByteWriter,
  DIGEST_BYTES,
  encodeBatch,
  isLegacy,
  LIMITS,
  readLegacyRecord,
  readRequestId,
  readStoredBatch,
  type RequestId,
  writeLegacyRecord,
  writeStoredBatch,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { Packr, RESERVE_START_SPACE } from "msgpackr";

export interface RecordCodec {
  readonly encode: (record: unknown) => Uint8Array;
  /** Throws on an unknown record. The journal's checksum matched, so the cause is a bug or another version. */
  readonly decode: (payload: Uint8Array) => unknown;
}

const GENERAL = 0;
/** A single change, from before batches. */
const LEGACY_CHANGE = 1;
const BATCH = 2;

/** `mapsAsObjects` and no record extension, so that decoding is stateless. */
const packr = new Packr({ useRecords: false, mapsAsObjects: true, int64AsType: "number" });

/** Batches in a replica's journal: accepted from an execution server, or fetched from another member. */
const CHANGE_KINDS = ["accepted", "fetched"] as const;
/** Added to the number of the kind. */
const CLEARED = 0x80;

interface JournalledChange {
  readonly kind: (typeof CHANGE_KINDS)[number];
  readonly batch: Batch;
  readonly parents: readonly (RequestId | null)[];
  readonly isCleared?: true;
}

const isChange = (record: unknown): record is JournalledChange =>
  typeof record === "object" &&
  record !== null &&
  "batch" in record &&
  CHANGE_KINDS.includes((record as JournalledChange).kind);

function readWriter(reader: ByteReader): RequestId | null {
  const requestId = readRequestId(reader);
  return requestId === (ZERO_DIGEST as string) ? null : requestId;
}

/** A tag byte followed by msgpack, without a copy. */
export function packTagged(tag: number, value: unknown): Uint8Array {
  const bytes = packr.pack(value, RESERVE_START_SPACE | 1);
  bytes[0] = tag;
  return bytes;
}

export const recordCodec: RecordCodec = {
  encode(record) {
    if (isChange(record)) {
      const { batch } = record;
      // A repair must reproduce the bytes that were journalled.
      const isOld = isLegacy(batch[0]) && !batch[0].erasure;
      const writer = new ByteWriter(16 + encodeBatch(batch).length + DIGEST_BYTES * record.parents.length);
      writer.u8(isOld ? LEGACY_CHANGE : BATCH).u8(CHANGE_KINDS.indexOf(record.kind) | (record.isCleared ? CLEARED : 0));
      if (isOld) writeLegacyRecord(writer, batch[0]);
      else writeStoredBatch(writer, batch);
      writer.list(record.parents, (parent) => writer.digest(parent ?? ZERO_DIGEST));
      return writer.finish();
    }
    return packTagged(GENERAL, record);
  },
  decode(payload) {
    if (payload[0] === GENERAL) return packr.unpack(payload.subarray(1));
    const reader = new ByteReader(payload);
    const tag = reader.u8();
    if (tag !== BATCH && tag !== LEGACY_CHANGE) throw new RangeError("journal record of an unknown kind");
    const form = reader.u8();
    const kind = CHANGE_KINDS[form & ~CLEARED];
    if (kind === undefined) throw new RangeError("change record of an unknown kind");
    const batch = tag === BATCH ? readStoredBatch(reader) : [readLegacyRecord(reader)];
    const parents = reader.list(() => readWriter(reader), batch.length * LIMITS.versionsPerChangeMax);
    reader.end();
    return form & CLEARED ? { kind, batch, parents, isCleared: true } : { kind, batch, parents };
  },
};

/** msgpack for messages of trusted senders that have no layout. */
export const packGeneral = (message: unknown): Uint8Array => packr.pack(message);
export const unpackGeneral = (bytes: Uint8Array): unknown => packr.unpack(bytes);
