/** Reads a stream in portions of a given size. */
export class ByteReader {
  readonly #source: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** The next `size` bytes in pieces; fewer only at the end of the stream. */
  async *take(size: number): AsyncGenerator<Buffer, void> {
    for (let missing = size; missing > 0;) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done) return;
        this.#rest = next.value;
      }
      const piece = this.#rest.subarray(0, missing);
      this.#rest = this.#rest.subarray(piece.length);
      missing -= piece.length;
      yield Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    }
  }

  read(size: number): Promise<Buffer> {
    return collect(this.take(size));
  }

  /** @returns the part of the buffer that was filled */
  async readInto(buffer: Buffer): Promise<Buffer> {
    let filled = 0;
    for await (const piece of this.take(buffer.length)) filled += piece.copy(buffer, filled);
    return buffer.subarray(0, filled);
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }
}

export async function collect(pieces: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const piece of pieces) all.push(piece);
  return Buffer.concat(all);
}
