/** The operations with which the manager moves files from and to a node. Paths are relative to the node's data folder. */
import { open } from "node:fs/promises";
import { z } from "zod";
import { defineOperation } from "./operation.ts";

export const PIECE_BYTES = 512 * 1024;
export const LISTED_FILES_MAX = 5_000;

const path = z.string().min(1).max(1_024);
const offset = z.int().nonnegative();
const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length <= PIECE_BYTES);
const repeatable = { isRepeatable: true };

/** `size` is that of the whole file. */
export const pieceSchema = z.object({ bytes, size: offset });
export type Piece = z.infer<typeof pieceSchema>;

export const readPiece = defineOperation("file.read", z.object({ path, offset }), pieceSchema, repeatable);

/** Writes to a draft. The last piece carries the whole file's SHA-256, and puts the file in place if it matches. */
export const writePiece = defineOperation(
  "file.write",
  z.object({ path, offset, bytes, sha256: z.string().length(64).nullable() }),
  z.null(),
);

export const listFiles = defineOperation(
  "file.list",
  z.object({ path }),
  z.array(z.object({ path, bytes: offset })).max(LISTED_FILES_MAX),
  repeatable,
);

export const removePath = defineOperation("file.remove", z.object({ path }), z.null());

export async function pieceOf(file: string, position: number, flags: string | number = "r"): Promise<Piece> {
  const handle = await open(file, flags);
  try {
    const stat = await handle.stat();
    if (!stat.isFile()) throw new Error(`${file} is not a file`);
    const buffer = Buffer.alloc(Math.max(0, Math.min(PIECE_BYTES, stat.size - position)));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position);
    return { bytes: buffer.subarray(0, bytesRead), size: stat.size };
  } finally {
    await handle.close();
  }
}

/** The pieces of a file, up to the size that it had at first. Throws if that exceeds `bytesMax`, or the file shrinks. */
export async function* piecesOf(
  name: string,
  read: (offset: number) => Promise<Piece>,
  { bytesMax, offset: first = 0 }: { readonly bytesMax: number; readonly offset?: number | undefined },
): AsyncGenerator<Uint8Array> {
  let piece = await read(first);
  const { size } = piece;
  if (size - first > bytesMax) throw new Error(`${name} has ${size - first} bytes, more than the limit of ${bytesMax}`);
  for (let position = first; position < size;) {
    if (piece.bytes.length < Math.min(PIECE_BYTES, size - position))
      throw new Error(`${name} shrank while it was read`);
    yield piece.bytes.subarray(0, size - position);
    position += piece.bytes.length;
    if (position < size) piece = await read(position);
  }
}
