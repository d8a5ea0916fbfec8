/**
 * The framing of a link: a little-endian u32 length, followed by that many bytes.
 *
 * The decoder accepts chunks of any size. A frame within one chunk is returned as a view. A frame that spans chunks is
 * copied once into its own buffer. Memory is allocated only as bytes arrive, so a peer cannot exhaust it by claiming a
 * large length.
 */

export const FRAME_HEADER_BYTES = 4;
export const DEFAULT_FRAME_BYTES_MAX = 4 * 1024 * 1024;
const FIRST_ALLOCATION_BYTES = 65_536;

/** A protocol violation, which no honest peer commits. */
export type FrameViolation = "frame is empty" | "frame exceeds the limit";

export class FrameDecoder {
  readonly #frameBytesMax: number;
  readonly #onFrame: (frame: Buffer) => void;
  readonly #header = Buffer.alloc(FRAME_HEADER_BYTES);
  #headerBytes = 0;
  /** The frame being collected, growing towards #frameBytes. */
  #partial: Buffer | undefined;
  #partialBytes = 0;
  #frameBytes = 0;
  #violation: FrameViolation | undefined;

  constructor(frameBytesMax: number, onFrame: (frame: Buffer) => void) {
    this.#frameBytesMax = frameBytesMax;
    this.#onFrame = onFrame;
  }

  /** Once there is one, all further bytes are ignored. */
  get violation(): FrameViolation | undefined {
    return this.#violation;
  }

  /** Decodes from this offset of a chunk, and calls onFrame at most once. Returns the offset at which to continue. */
  read(piece: Buffer, at: number): number {
    if (this.#violation !== undefined) return piece.length;
    return this.#partial === undefined ? this.#startFrame(piece, at) : this.#continueFrame(piece, at);
  }

  /** Reads a header, and its frame if that is complete. Returns the offset up to which the chunk is consumed. */
  #startFrame(piece: Buffer, start: number): number {
    let at = start;
    let frameBytes: number;
    if (this.#headerBytes === 0 && piece.length - at >= FRAME_HEADER_BYTES) {
      frameBytes = piece.readUInt32LE(at);
      at += FRAME_HEADER_BYTES;
    } else {
      const taken = piece.copy(this.#header, this.#headerBytes, at, at + FRAME_HEADER_BYTES - this.#headerBytes);
      this.#headerBytes += taken;
      at += taken;
      if (this.#headerBytes < FRAME_HEADER_BYTES) return at;
      frameBytes = this.#header.readUInt32LE(0);
      this.#headerBytes = 0;
    }
    if (frameBytes === 0 || frameBytes > this.#frameBytesMax) {
      this.#violation = frameBytes === 0 ? "frame is empty" : "frame exceeds the limit";
      return at;
    }
    const end = at + frameBytes;
    if (end <= piece.length) {
      this.#onFrame(piece.subarray(at, end));
      return end;
    }
    this.#frameBytes = frameBytes;
    this.#partialBytes = 0;
    this.#partial = Buffer.allocUnsafeSlow(Math.min(frameBytes, FIRST_ALLOCATION_BYTES));
    return at;
  }

  #continueFrame(piece: Buffer, at: number): number {
    let partial = this.#partial as Buffer;
    const end = Math.min(piece.length, at + this.#frameBytes - this.#partialBytes);
    const needed = this.#partialBytes + end - at;
    if (needed > partial.length) {
      // Doubling keeps the cost of copying proportional to the bytes received.
      const grown = Buffer.allocUnsafeSlow(Math.min(this.#frameBytes, Math.max(needed, partial.length * 2)));
      partial.copy(grown, 0, 0, this.#partialBytes);
      partial = grown;
      this.#partial = grown;
    }
    piece.copy(partial, this.#partialBytes, at, end);
    this.#partialBytes = needed;
    if (needed === this.#frameBytes) {
      this.#partial = undefined;
      this.#onFrame(partial);
    }
    return end;
  }
}
