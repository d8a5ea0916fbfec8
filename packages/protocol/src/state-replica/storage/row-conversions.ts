/**
 * Converts between the three encodings of a version by moving their fields. A snapshot or an export does this for every
 * object, and decoding the digests and the value would take most of its time.
 *
 *   row (verified-state.ts)         number, has parent, [parent], epoch, record, request ID, value, C2, start of C1
 *   snapshot (snapshot-format.ts)   name, number, epoch, parent, value, request ID, execution server, C2
 *   input of C1 (digests.ts)        "C1", name, number, epoch, parent, request ID, value
 */
import {
  ByteReader,
  ByteWriter,
  type Digest,
  DIGEST_BYTES,
  fromUtf8,
  numberInDigest,
  readErased,
} from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { hashWritten } from "../../hashing.ts";
import type { EncodedVersion } from "./snapshot-format.ts";

const [INTEGER, LENGTH] = [8, 4];
const PARENT = 2 * INTEGER + DIGEST_BYTES;
/** Begins the marker of an erased value. */
const SPACE = 0x20;
const NO_PARENT = new Uint8Array(PARENT);
/** C2 and the start of C1. */
const ROW_END = DIGEST_BYTES + 4;
const ROW_BYTES_MIN = 3 * INTEGER + 1 + DIGEST_BYTES + LENGTH + ROW_END;

/** C1 is computed whenever a row is read, so the row needs only enough of it to compare. */
export const prefixOfC1 = (c1: Digest): number => numberInDigest(c1, 0, 8);

const writerFor = (object: string, row: Uint8Array): ByteWriter => new ByteWriter(64 + 3 * object.length + row.length);

/** Writes number, epoch and parent, and returns where the row's request ID begins. */
function writeNumbers(writer: ByteWriter, row: Uint8Array): number {
  const hasParent = row[INTEGER] === 1;
  const epoch = INTEGER + 1 + (hasParent ? PARENT : 0);
  writer.copy(row, 0, INTEGER).copy(row, epoch, INTEGER);
  if (hasParent) writer.copy(row, INTEGER + 1, PARENT);
  else writer.raw(NO_PARENT);
  return epoch + 2 * INTEGER;
}

/** The version names no execution server, and each byte of its value counts as a character. */
export function snapshotVersionOf(object: string, row: Uint8Array): EncodedVersion {
  const writer = writerFor(object, row).text(object);
  const requestId = writeNumbers(writer, row);
  const [start, c2] = [requestId + DIGEST_BYTES + LENGTH, row.length - ROW_END];
  const value = new Uint8Array(row.buffer, row.byteOffset + start, c2 - start);
  writer.bytes(value).copy(row, requestId, DIGEST_BYTES).text("").copy(row, c2, DIGEST_BYTES);
  return { object, characters: object.length + value.length, encoded: writer.finish() };
}

/** Undefined if the row is too short to be one. */
export function c1InputOf(object: string, row: Uint8Array): Uint8Array | undefined {
  if (row.length < ROW_BYTES_MIN + (row[INTEGER] === 1 ? PARENT : 0)) return undefined;
  const writer = writerFor(object, row).text("C1").text(object);
  const requestId = writeNumbers(writer, row);
  return writer.copy(row, requestId, row.length - ROW_END - requestId).finish();
}

/** A version of a snapshot, as a row. */
export class LoadedVersion {
  readonly object: string;
  readonly row: Uint8Array;
  readonly #valueBytes: number;

  constructor(object: string, row: Uint8Array, valueBytes: number) {
    this.object = object;
    this.row = row;
    this.#valueBytes = valueBytes;
  }

  get c2At(): number {
    return this.row.length - ROW_END;
  }

  /** Decodes the value. */
  get bytes(): string {
    return fromUtf8(this.row.subarray(this.c2At - this.#valueBytes, this.c2At));
  }
}

function isZero(bytes: Uint8Array, from: number, length: number): boolean {
  for (let at = from; at < from + length; at++) if (bytes[at] !== 0) return false;
  return true;
}

/**
 * The part must be intact. The rows name record 0, which is before every snapshot's base, so the history of these objects
 * is looked up in the snapshot.
 */
export function rowsOfPart(hasher: Hasher, part: Uint8Array): LoadedVersion[] {
  const reader = new ByteReader(part);
  return reader.list(() => {
    const start = reader.offset;
    const object = reader.text();
    const number = reader.offset;
    const parent = number + 2 * INTEGER;
    reader.skip(2 * INTEGER + PARENT);
    const value = reader.bytes();
    const requestId = reader.offset;
    reader.skip(DIGEST_BYTES);
    reader.skip(reader.u32() + DIGEST_BYTES);
    const input = new ByteWriter(reader.offset - start, "brief").text("C1").copy(part, start, parent + PARENT - start);
    const erased = value[0] === SPACE ? readErased(fromUtf8(value)) : undefined;
    const c1 = erased?.digest ?? hashWritten(hasher, input.copy(part, requestId, DIGEST_BYTES).bytes(value));
    const row = new ByteWriter(ROW_BYTES_MIN + PARENT + value.length).copy(part, number, INTEGER);
    if (isZero(part, parent, PARENT)) row.u8(0);
    else row.u8(1).copy(part, parent, PARENT);
    row.copy(part, number + INTEGER, INTEGER).integer(0);
    row.copy(part, requestId, DIGEST_BYTES).bytes(value);
    row.copy(part, reader.offset - DIGEST_BYTES, DIGEST_BYTES).u32(prefixOfC1(c1));
    return new LoadedVersion(object, row.finish(), value.length);
  }, part.length);
}
