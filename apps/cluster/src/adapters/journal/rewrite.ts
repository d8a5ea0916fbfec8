/**
 * Replaces records of a closed segment, for an erasure. The new file takes the old one's place atomically, once it has
 * been scanned like any other. Every record keeps its number and its chain value, so no other file changes.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { encodeArchive } from "./archive-format.ts";
import type { JournalDisk } from "./disk.ts";
import { publishFile } from "./publish-file.ts";
import type { SegmentEntry } from "./segments/segment-catalogue.ts";
import {
  CHAIN_BYTES,
  encodeRecord,
  encodeSegmentHeader,
  keepChain,
  linkOf,
  recordBytes,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  storedChain,
  storedLink,
  UNCHECKED_LINK,
} from "./segments/segment-format.ts";
import { fileNameOf, JournalDamagedError, loadSegmentFile } from "./segments/segment-load.ts";
import { type ScannedRecord, type SegmentClosing, scanRecords } from "./segments/segment-scan.ts";

/** Requests get a turn after this much work. */
const TURN_BYTES = 256 * 1024;

/** New payloads by record number. Null only names a corrupt record. */
export type Replacements = ReadonlyMap<number, Uint8Array | null>;

interface Planned extends ScannedRecord {
  /** Undefined for a record that stays corrupt. Its bytes become zeros, and its room is kept for a repair. */
  readonly written: Uint8Array | undefined;
  readonly size: number;
}

async function scan(bytes: Buffer, header: SegmentHeader, closing: SegmentClosing): Promise<ScannedRecord[]> {
  const records: ScannedRecord[] = [];
  let scanned = 0;
  for (const record of scanRecords(bytes, header, closing)) {
    records.push(record);
    scanned += record.payload?.length ?? 0;
    if (scanned < TURN_BYTES) continue;
    scanned = 0;
    await nextTurn();
  }
  return records;
}

/** Undefined if a replacement is one of several corrupt records in a row, which cannot be told apart. */
function plan(records: readonly ScannedRecord[], first: number, replacements: Replacements): Planned[] | undefined {
  const planned: Planned[] = [];
  let next: number | undefined;
  for (const record of records.toReversed()) {
    const { index, offset, payload } = record;
    const written = replacements.get(first + index) ?? payload;
    const follower = records[index + 1];
    if (written && (offset === undefined || (!payload && follower && follower.offset === undefined))) return undefined;
    const gap = offset === undefined ? 0 : (next ?? offset) - offset;
    planned.push({ ...record, written, size: written ? recordBytes(written.length) : gap });
    next = offset ?? next;
  }
  return planned.reverse();
}

/** @returns where each record begins */
async function layOut(
  target: Buffer,
  { header, bytes, closing }: { header: SegmentHeader; bytes: Buffer; closing: SegmentClosing },
  planned: readonly Planned[],
): Promise<number[]> {
  const offsets: number[] = [];
  let before: Uint8Array | undefined = header.startChain;
  let offset = SEGMENT_HEADER_BYTES;
  for (const { index, offset: from = 0, payload, written, size } of planned) {
    offsets.push(offset);
    const chain: Buffer = Buffer.from(before ?? Buffer.alloc(CHAIN_BYTES));
    if (written) {
      encodeRecord(target, offset, written, { salt: header.salt, offset, index, durableThrough: offset }, chain);
      const kept: Uint8Array = payload
        ? storedChain(bytes, from)
        : index + 1 === closing.records
          ? closing.chain
          : chain;
      const unchecked = written === payload ? storedLink(bytes, from) : UNCHECKED_LINK;
      if (!before || !chain.equals(kept)) keepChain(target, offset, kept, before ? linkOf(chain) : unchecked);
      before = kept;
    } else before = undefined;
    if ((offset % TURN_BYTES) + size >= TURN_BYTES) await nextTurn();
    offset += size;
  }
  return offsets;
}

/** Updates the entry. Throws JournalDamagedError and system errors, and then the old file is still in place. */
export async function rewriteSegment(
  disk: JournalDisk,
  directory: string,
  { entry, closing }: { readonly entry: SegmentEntry; readonly closing: SegmentClosing },
  replacements: Replacements,
): Promise<void> {
  const file = { segmentNumber: entry.header.segmentNumber, kind: entry.kind };
  const name = fileNameOf(file);
  const { header, bytes } = await loadSegmentFile(disk, directory, file);
  if (
    [...replacements.keys()].some(
      (number) => number < header.firstRecord || number >= header.firstRecord + closing.records,
    )
  )
    throw new RangeError(`the records are not all in ${name}`);
  const planned = plan(await scan(bytes, header, closing), header.firstRecord, replacements);
  if (!planned) throw new JournalDamagedError(name, 0, "several records in a row are corrupt");
  const usedBytes = planned.reduce((sum, { size }) => sum + size, SEGMENT_HEADER_BYTES);
  const grown = { ...header, segmentBytes: Math.max(header.segmentBytes, usedBytes) };
  const target = Buffer.alloc(grown.segmentBytes);
  target.set(encodeSegmentHeader(grown));
  const offsets = await layOut(target, { header, bytes, closing }, planned);
  const wrong = (await scan(target, grown, closing)).find(({ index, payload }) => !payload && planned[index]?.written);
  if (wrong) throw new JournalDamagedError(name, wrong.offset ?? 0, "the rewritten segment cannot be read");
  const content = file.kind === "archive" ? await encodeArchive(target, offsets, usedBytes) : target;
  await publishFile(disk, directory, name, [content]);
  entry.header = grown;
  entry.usedBytes = usedBytes;
}
