/**
 * Repairs a corrupt record in place from another server's copy.
 *
 * The copy is not trusted. It is written only if the journal's hash chain leads through it to a later intact record (or
 * the start of the next segment), or if it matches the record's own checksum and length. A run of records whose headers
 * are also lost can only be verified together, so a bounded number of candidates is kept until each record has one.
 */
import { join } from "node:path";
import { encodeArchive } from "./archive-format.ts";
import { type JournalDisk, writeFully } from "./disk.ts";
import { publishFile } from "./publish-file.ts";
import type { SegmentKind } from "./segments/segment-catalogue.ts";
import {
  decodeRecord,
  encodeRecord,
  nextChain,
  RECORD_HEADER_BYTES,
  recordBytes,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  storedChain,
} from "./segments/segment-format.ts";
import { fileNameOf, loadSegmentFile } from "./segments/segment-load.ts";
import { type ScannedRecord, type SegmentClosing, scanRecords } from "./segments/segment-scan.ts";

const PENDING_BYTES_MAX = 16 * 1024 * 1024;

export interface RepairPlace {
  readonly segmentNumber: number;
  readonly kind: SegmentKind;
  readonly firstRecord: number;
  /** The end of the segment's written records. */
  readonly closing: SegmentClosing;
}

/** Candidates for records that cannot be verified individually, by record number. */
export class RepairCandidates {
  readonly #payloads = new Map<number, Uint8Array>();
  #bytes = 0;

  get(record: number): Uint8Array | undefined {
    return this.#payloads.get(record);
  }

  keep(record: number, payload: Uint8Array): void {
    this.delete(record);
    this.#payloads.set(record, Uint8Array.from(payload));
    this.#bytes += payload.length;
    for (const oldest of this.#payloads.keys()) {
      if (this.#bytes <= PENDING_BYTES_MAX) break;
      this.delete(oldest);
    }
  }

  delete(record: number): void {
    this.#bytes -= this.#payloads.get(record)?.length ?? 0;
    this.#payloads.delete(record);
  }
}

interface Segment {
  readonly header: SegmentHeader;
  readonly bytes: Buffer;
  readonly records: readonly ScannedRecord[];
  readonly closing: SegmentClosing;
}

/** A range of records [from, through] to be written at `offset`. */
interface Stretch {
  readonly from: number;
  readonly through: number;
  readonly offset: number;
  readonly payloads: readonly Uint8Array[];
}

/**
 * Repairs one record. Returns true if the record on disk is now intact and equals `payload`, and false if the payload
 * is wrong or can only be verified together with its corrupt neighbours. Throws system errors.
 */
export async function repairRecord(
  disk: JournalDisk,
  directory: string,
  place: RepairPlace,
  record: number,
  payload: Uint8Array,
  candidates: RepairCandidates,
): Promise<boolean> {
  const { header, bytes } = await loadSegmentFile(disk, directory, place);
  const records = [...scanRecords(bytes, header, place.closing)];
  const segment: Segment = { header, bytes, records, closing: place.closing };
  const index = record - place.firstRecord;
  const current = records[index]?.payload;
  if (current !== undefined && Buffer.compare(current, payload) === 0) return true;
  candidates.keep(record, payload);
  const stretch = judgeAlone(segment, index, payload) ?? judgeTogether(segment, place, index, candidates);
  if (stretch === undefined) return false;
  await writeStretch(disk, directory, place, segment, stretch);
  for (let done = stretch.from; done <= stretch.through; done++) candidates.delete(place.firstRecord + done);
  return true;
}

/** Verifies one record: by its own header if only the payload is corrupt, or by the chain to the next record. */
function judgeAlone(segment: Segment, index: number, payload: Uint8Array): Stretch | undefined {
  const offset = segment.records[index]?.offset;
  if (offset === undefined) return undefined;
  const stretch = { from: index, through: index, offset, payloads: [payload] };
  return fitsOwnHeader(segment, stretch, payload) || isChained(segment, stretch) ? stretch : undefined;
}

/** An attacker could match the checksum alone, but not the chain value in the header. */
function fitsOwnHeader(segment: Segment, { from, offset }: Stretch, payload: Uint8Array): boolean {
  const { header, bytes } = segment;
  if (offset + RECORD_HEADER_BYTES > bytes.length || bytes.readUInt32LE(offset) !== payload.length) return false;
  const whole = Buffer.concat([bytes.subarray(offset, offset + RECORD_HEADER_BYTES), payload]);
  if (decodeRecord(whole, 0, offset, header.salt) === undefined) return false;
  const chain = chainBefore(segment, from);
  return chain !== undefined && nextChain(chain, payload).equals(storedChain(bytes, offset));
}

/** The chain value before a record, from the previous record's header; undefined if that cannot be located. */
function chainBefore({ header, bytes, records }: Segment, index: number): Uint8Array | undefined {
  if (index === 0) return header.startChain;
  const offset = records[index - 1]?.offset;
  return offset === undefined || offset + RECORD_HEADER_BYTES > bytes.length ? undefined : storedChain(bytes, offset);
}

/** Verifies the full run of corrupt records around this one, if each has a candidate. */
function judgeTogether(
  segment: Segment,
  place: RepairPlace,
  index: number,
  candidates: RepairCandidates,
): Stretch | undefined {
  const { records } = segment;
  const isDamaged = (at: number): boolean => records[at] !== undefined && records[at]?.payload === undefined;
  let [from, through] = [index, index];
  while (isDamaged(from - 1)) from--;
  while (isDamaged(through + 1)) through++;
  const offset = records[from]?.offset;
  if (offset === undefined) return undefined;
  const payloads: Uint8Array[] = [];
  for (let at = from; at <= through; at++) {
    const payload = candidates.get(place.firstRecord + at);
    if (payload === undefined) return undefined;
    payloads.push(payload);
  }
  const stretch = { from, through, offset, payloads };
  if (isChained(segment, stretch)) return stretch;
  // One candidate is wrong and it is unknown which, so all are requested again.
  for (let at = from; at <= through; at++) candidates.delete(place.firstRecord + at);
  return undefined;
}

/** Whether the chain leads from the preceding record through the run to what follows, and the run fits exactly. */
function isChained(segment: Segment, { from, through, offset, payloads }: Stretch): boolean {
  const { header, bytes, records, closing } = segment;
  let chain = chainBefore(segment, from);
  if (chain === undefined) return false;
  let end = offset;
  for (const payload of payloads) {
    chain = nextChain(chain, payload);
    end += recordBytes(payload.length);
  }
  if (through + 1 === closing.records) {
    return end <= header.segmentBytes && Buffer.compare(chain, closing.chain) === 0;
  }
  const next = records[through + 1]?.offset;
  const following = next === undefined ? undefined : decodeRecord(bytes, next, next, header.salt);
  if (next === undefined || following === undefined || next !== end) return false;
  return nextChain(chain, following).equals(storedChain(bytes, next));
}

async function writeStretch(
  disk: JournalDisk,
  directory: string,
  place: RepairPlace,
  segment: Segment,
  stretch: Stretch,
): Promise<void> {
  const { header } = segment;
  const chain = Buffer.from(chainBefore(segment, stretch.from) ?? header.startChain);
  const length = stretch.payloads.reduce((sum, payload) => sum + recordBytes(payload.length), 0);
  const patch = Buffer.alloc(length);
  const offsets: number[] = [];
  let at = 0;
  for (const [step, payload] of stretch.payloads.entries()) {
    const offset = stretch.offset + at;
    // Everything before it is durable. Recovery after a crash must not mistake it for a torn write.
    const recordPlace = { salt: header.salt, offset, index: stretch.from + step, durableThrough: offset };
    encodeRecord(patch, at, payload, recordPlace, chain);
    offsets.push(offset);
    at += recordBytes(payload.length);
  }
  const path = join(directory, fileNameOf(place));
  if (place.kind === "segment") {
    const descriptor = await disk.open(path, "r+");
    try {
      await writeFully(disk, descriptor, patch, length, stretch.offset);
      await disk.dataSync(descriptor);
    } finally {
      await disk.close(descriptor);
    }
    return;
  }
  await publishFile(disk, directory, fileNameOf(place), [await rearchive(segment, stretch, patch, offsets)]);
}

/** Rebuilds the archive with the repaired range. Other corrupt records are left unchanged. */
async function rearchive(segment: Segment, stretch: Stretch, patch: Buffer, offsets: number[]): Promise<Buffer> {
  const { records, bytes } = segment;
  const end = stretch.offset + patch.length;
  const whole = Buffer.alloc(Math.max(bytes.length, end));
  bytes.copy(whole, 0);
  patch.copy(whole, stretch.offset);
  const all: number[] = [];
  for (const [index, { offset }] of records.entries()) {
    const repaired = offsets[index - stretch.from];
    // A record with an unknown offset gets the previous one: its block then starts earlier and is scanned by headers.
    all.push(repaired ?? offset ?? all.at(-1) ?? SEGMENT_HEADER_BYTES);
  }
  const lastIsRepaired = stretch.through + 1 === records.length;
  return encodeArchive(whole, all, lastIsRepaired ? end : bytes.length);
}
