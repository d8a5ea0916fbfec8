/**
 * Scans one segment record by record, skipping corruption.
 *
 * A corrupt record is reported by its index. The next intact record is found by the segment's salt, and its index shows
 * how many were skipped. Only at the end of the open segment can bad bytes be a torn write instead. There the scan
 * stops, unless a later record proves that those bytes were once durable.
 */
import {
  decodeRecord,
  followsChain,
  recordBytes,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  storedChain,
  storedDurableThrough,
  storedIndex,
} from "./segment-format.ts";

export interface ScannedRecord {
  /** How many records of the segment come before it. */
  readonly index: number;
  /** Its start offset; undefined for a corrupt record that cannot be located. */
  readonly offset: number | undefined;
  /** A view into the segment's memory; undefined: damaged. */
  readonly payload: Buffer | undefined;
}

/** The result of scanning a segment. */
export interface SegmentEnd {
  /** Where the next record would start. */
  readonly offset: number;
  /** The chain value there. */
  readonly chain: Buffer;
  /** Records of the segment, damaged ones included. */
  readonly records: number;
  /** A torn write: there are bad bytes at `offset`, and no proof that they were ever durable. */
  readonly isTorn: boolean;
}

/** The end state of a closed segment, according to the next segment's header. */
export interface SegmentClosing {
  readonly records: number;
  readonly chain: Uint8Array;
}

/**
 * Scans a segment in memory. With `closing`, nothing is treated as a torn write, and records missing at the end are
 * reported as corrupt.
 */
export function* scanRecords(
  bytes: Buffer,
  header: SegmentHeader,
  closing: SegmentClosing | undefined,
): Generator<ScannedRecord, SegmentEnd> {
  const recordsExpected = closing?.records;
  const chain: Buffer = Buffer.from(header.startChain);
  let isChainKnown = true;
  let offset = SEGMENT_HEADER_BYTES;
  let index = 0;
  while (index !== recordsExpected) {
    const payload = intactRecord(bytes, header, offset, index);
    if (payload !== undefined) {
      let follows = !isChainKnown || followsChain(bytes, offset, payload.length, chain);
      storedChain(bytes, offset).copy(chain);
      if (index + 1 === recordsExpected) follows &&= chain.equals(closing?.chain ?? chain);
      isChainKnown = true;
      yield { index, offset, payload: follows ? payload : undefined };
      index++;
      offset += recordBytes(payload.length);
      continue;
    }
    if (recordsExpected === undefined && isZero(bytes, offset)) return { offset, chain, records: index, isTorn: false };
    const found = findIntactBehind(bytes, header, offset, index, recordsExpected);
    if (found === undefined && recordsExpected === undefined) return { offset, chain, records: index, isTorn: true };
    const through = found === undefined ? (recordsExpected as number) : found.index;
    for (let lost = index; lost < through; lost++) {
      yield { index: lost, offset: lost === index ? offset : undefined, payload: undefined };
    }
    index = through;
    offset = found?.offset ?? bytes.length;
    isChainKnown = false;
  }
  return { offset, chain, records: index, isTorn: false };
}

function intactRecord(bytes: Buffer, header: SegmentHeader, offset: number, index: number): Buffer | undefined {
  const payload = decodeRecord(bytes, offset, offset, header.salt);
  return payload !== undefined && storedIndex(bytes, offset) === index ? payload : undefined;
}

interface FoundRecord {
  readonly offset: number;
  readonly index: number;
}

/**
 * The first intact record after a bad one at `damagedOffset`. In the open segment it counts only if it, or a later
 * record, was written after the bad one had become durable.
 */
function findIntactBehind(
  bytes: Buffer,
  header: SegmentHeader,
  damagedOffset: number,
  damagedIndex: number,
  recordsExpected: number | undefined,
): FoundRecord | undefined {
  const needle = Buffer.alloc(4);
  needle.writeUInt32LE(header.salt);
  let first: FoundRecord | undefined;
  for (let found = bytes.indexOf(needle, damagedOffset + 1); found !== -1; found = bytes.indexOf(needle, found + 1)) {
    const offset = found - 12;
    if (offset <= damagedOffset || offset % 8 !== 0) continue;
    if (decodeRecord(bytes, offset, offset, header.salt) === undefined) continue;
    const index = storedIndex(bytes, offset);
    // The gap can hold at most as many records as fit at the minimum record size.
    const indexMax = damagedIndex + (offset - damagedOffset) / recordBytes(1);
    if (index <= damagedIndex || index > indexMax) continue;
    if (recordsExpected !== undefined && index >= recordsExpected) continue;
    first ??= { offset, index };
    if (recordsExpected !== undefined || storedDurableThrough(bytes, offset) > damagedOffset) return first;
  }
  return undefined;
}

const ZEROS = Buffer.alloc(65_536);

function isZero(bytes: Buffer, from: number): boolean {
  for (let at = from; at < bytes.length; at += ZEROS.length) {
    const end = Math.min(bytes.length, at + ZEROS.length);
    if (bytes.compare(ZEROS, 0, end - at, at, end) !== 0) return false;
  }
  return true;
}
