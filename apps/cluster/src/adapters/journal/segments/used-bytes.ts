/** Measures closed segments at a start. With retention on, segments are closed before they are full. */
import { open } from "node:fs/promises";
import { join } from "node:path";
import type { SegmentCatalogue, SegmentEntry } from "./segment-catalogue.ts";
import { SEGMENT_HEADER_BYTES } from "./segment-format.ts";
import { fileNameOf } from "./segment-load.ts";

const PROBE_BYTES = 4_096;
/** See archive-format.ts. */
const ARCHIVE_USED_AT = SEGMENT_HEADER_BYTES + 12;

/** The size is an estimate, for limits and reports. An unreadable segment counts as full. */
export async function measureSegments(directory: string, catalogue: SegmentCatalogue): Promise<void> {
  for (const entry of catalogue.entries.slice(0, -1))
    entry.usedBytes = await usedBytesOf(directory, entry).catch(() => entry.header.segmentBytes);
}

async function usedBytesOf(directory: string, { header, kind }: SegmentEntry): Promise<number> {
  const file = await open(join(directory, fileNameOf({ segmentNumber: header.segmentNumber, kind })), "r");
  const read = async (position: number): Promise<Buffer> =>
    (await file.read(Buffer.alloc(PROBE_BYTES), 0, PROBE_BYTES, position)).buffer;
  try {
    if (kind === "archive") return Math.min(header.segmentBytes, (await read(0)).readUInt32LE(ARCHIVE_USED_AT));
    // A binary search for the first block of zeros.
    let [low, high] = [1, Math.ceil(header.segmentBytes / PROBE_BYTES)];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((await read(middle * PROBE_BYTES)).some((byte) => byte !== 0)) low = middle + 1;
      else high = middle;
    }
    return Math.min(header.segmentBytes, low * PROBE_BYTES);
  } finally {
    await file.close();
  }
}
