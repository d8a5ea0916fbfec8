/**
 * Encodes journal records and control messages. Change records use the same binary layout as on the wire, so a replica
 * can journal what it received. Everything else is msgpack. The first byte identifies the format.
 */
import {
  ByteReader,
  ByteWriter,
  type ChangeRecord,
  LIMITS,
  type RequestId,
  readRecord,
  readRequestId,
  writeRecord,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { Packr, RESERVE_START_SPACE } from "msgpackr";

export interface RecordCodec {
  readonly encode: (record: unknown) => Uint8Array;
  /** Throws on an unknown record. The journal's checksum matched, so the cause is a bug or another version. */
  readonly decode: (payload: Uint8Array) => unknown;
}

const GENERAL = 0;
const CHANGE = 1;

/** `mapsAsObjects` and no record extension, so that decoding is stateless. */
const packr = new Packr({ useRecords: false, mapsAsObjects: true, int64AsType: "number" });

/** Change records in a replica's journal: accepted from an execution server, or fetched from another member. */
const CHANGE_KINDS = ["accepted", "fetched"] as const;

interface JournalledChange {
  readonly kind: (typeof CHANGE_KINDS)[number];
  readonly record: ChangeRecord;
  readonly parents: readonly (RequestId | null)[];
}

const isChange = (record: unknown): record is JournalledChange =>
  typeof record === "object" &&
  record !== null &&
  "record" in record &&
  CHANGE_KINDS.includes((record as JournalledChange).kind);

function readParent(reader: ByteReader): RequestId | null {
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
      const writer = new ByteWriter(1024).u8(CHANGE).u8(CHANGE_KINDS.indexOf(record.kind));
      writeRecord(writer, record.record);
      writer.list(record.parents, (parent) => writer.digest(parent ?? ZERO_DIGEST));
      return writer.finish();
    }
    return packTagged(GENERAL, record);
  },
  decode(payload) {
    if (payload[0] === GENERAL) return packr.unpack(payload.subarray(1));
    const reader = new ByteReader(payload);
    if (reader.u8() !== CHANGE) throw new RangeError("journal record of an unknown kind");
    const kind = CHANGE_KINDS[reader.u8()];
    if (kind === undefined) throw new RangeError("change record of an unknown kind");
    const record = readRecord(reader);
    const parents = reader.list(() => readParent(reader), LIMITS.versionsPerChangeMax);
    reader.end();
    return { kind, record, parents };
  },
};

/** msgpack for messages of trusted senders that have no layout. */
export const packGeneral = (message: unknown): Uint8Array => packr.pack(message);
export const unpackGeneral = (bytes: Uint8Array): unknown => packr.unpack(bytes);
