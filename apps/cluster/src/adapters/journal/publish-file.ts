/**
 * Atomic file creation: write a temporary file next to the target, sync it, then rename it. A crash leaves the
 * temporary file, which is removed when the folder is next opened.
 */
import { join } from "node:path";
import { type JournalDisk, writeFully } from "./disk.ts";

const PIECE_BYTES = 1_048_576;

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** Rejects with system errors, and then leaves no temporary file. */
export async function publishFile(disk: JournalDisk, directory: string, name: string, pieces: Pieces): Promise<void> {
  const draft = join(directory, `${name}.draft`);
  await disk.remove(draft);
  const descriptor = await disk.open(draft, "wx+");
  let isOpen = true;
  try {
    let position = 0;
    for await (const piece of inPieces(pieces)) {
      await writeFully(disk, descriptor, piece, piece.length, position);
      position += piece.length;
    }
    await disk.dataSync(descriptor);
    isOpen = false;
    await disk.close(descriptor);
    await disk.rename(draft, join(directory, name));
    await disk.syncDirectory(directory);
  } catch (error) {
    if (isOpen) await disk.close(descriptor);
    await disk.remove(draft).catch(() => undefined);
    throw error;
  }
}

/** Regroups the bytes into chunks of equal size, because a write costs more than copying small buffers together. */
async function* inPieces(sources: Pieces): AsyncGenerator<Uint8Array> {
  const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  let used = 0;
  for await (const bytes of sources) {
    for (let from = 0; from < bytes.length;) {
      const taken = bytes.subarray(from, from + PIECE_BYTES - used);
      piece.set(taken, used);
      used += taken.length;
      from += taken.length;
      if (used < PIECE_BYTES) continue;
      yield piece;
      used = 0;
    }
  }
  if (used > 0) yield piece.subarray(0, used);
}
