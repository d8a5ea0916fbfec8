/** A byte queue that is appended at the end and consumed from the front. Returned bytes are never overwritten. */
const NOTHING = Buffer.alloc(0);

export class ByteWindow {
  /** The backing buffer; the window spans `start` to `end`. */
  bytes: Buffer = NOTHING;
  start = 0;
  end = 0;

  get length(): number {
    return this.end - this.start;
  }

  /** Copies only when something is left in the window. */
  push(added: Buffer): void {
    const kept = this.end - this.start;
    if (kept === 0) {
      this.bytes = added;
      this.start = 0;
      this.end = added.length;
      return;
    }
    if (this.bytes.length - this.end < added.length) {
      // Double the capacity, so that bytes arriving one at a time are copied only a few times.
      const bytes = Buffer.allocUnsafeSlow(2 * (kept + added.length));
      this.bytes.copy(bytes, 0, this.start, this.end);
      this.bytes = bytes;
      this.start = 0;
      this.end = kept;
    }
    added.copy(this.bytes, this.end);
    this.end += added.length;
  }

  /** Takes the first `count` bytes, which must be there. */
  take(count: number): Buffer {
    const taken = this.bytes.subarray(this.start, this.start + count);
    this.skip(count);
    return taken;
  }

  skip(count: number): void {
    this.start += count;
    if (this.start === this.end) this.clear();
  }

  clear(): void {
    this.bytes = NOTHING;
    this.start = 0;
    this.end = 0;
  }
}
