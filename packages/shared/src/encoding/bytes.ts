/**
 * Canonical byte encoding: every field length-prefixed (the ‖ of docs/internals/protocol.md), numbers as 8-byte big-endian integers,
 * digests as 32 raw bytes. Used for everything that is hashed and for the hand-laid frames of the request path.
 */
import { DIGEST_BYTES, digestAt, putDigest } from "./hexadecimal.ts";

const textEncoder = new TextEncoder();
/** Keeps a byte order mark. Dropping it would change a string on every round trip. */
const textDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Small writers allocate from a shared block, because allocating an array costs more than filling it. Bytes returned by
 * {@link ByteWriter.finish} stay unchanged until `giveBack` is called.
 */
const BLOCK_BYTES = 65_536;
const SMALL_BYTES_MAX = 4_096;
/** Strings up to this length are written character by character, which is faster than the encoder. */
const SHORT_TEXT = 80;

interface Block {
  readonly bytes: Uint8Array;
  readonly buffer: ArrayBuffer;
  readonly view: DataView;
  /** Offset of the first free byte. */
  used: number;
}

function newBlock(size: number): Block {
  const bytes = new Uint8Array(size);
  return { bytes, buffer: bytes.buffer, view: new DataView(bytes.buffer), used: 0 };
}

let common = newBlock(BLOCK_BYTES);

/** Returns a block with at least `capacity` free bytes. */
function blockFor(capacity: number): Block {
  if (capacity > SMALL_BYTES_MAX) return newBlock(capacity);
  if (common.used + capacity > BLOCK_BYTES) common = newBlock(BLOCK_BYTES);
  return common;
}

/** For large writers that are given back at once. A block of their own would cost more than hashing it. */
const SCRATCH_BYTES = 4 * BLOCK_BYTES;
let scratch: Block | undefined;

function scratchFor(capacity: number): Block {
  if (capacity <= SMALL_BYTES_MAX || capacity > SCRATCH_BYTES) return blockFor(capacity);
  if (!scratch || scratch.used + capacity > SCRATCH_BYTES) scratch = newBlock(SCRATCH_BYTES);
  return scratch;
}

export class ByteWriter {
  #block: Block;
  #bytes: Uint8Array;
  #view: DataView;
  /** Offsets in the block: start of this writer's region, next byte, and end of the region. */
  #start: number;
  #at: number;
  #end: number;

  /** @param use `brief` if {@link giveBack} follows within the same call */
  constructor(capacity = 1024, use: "kept" | "brief" = "kept") {
    this.#block = use === "brief" ? scratchFor(capacity) : blockFor(capacity);
    this.#bytes = this.#block.bytes;
    this.#view = this.#block.view;
    this.#start = this.#block.used;
    this.#at = this.#start;
    this.#end = this.#start + capacity;
    this.#block.used = this.#end;
  }

  /** Reserves `bytes` more bytes and returns their offset. */
  #reserve(bytes: number): number {
    if (this.#at + bytes > this.#end) this.#grow(bytes);
    const at = this.#at;
    this.#at = at + bytes;
    return at;
  }

  /** Extends the region in place if the space after it is free; otherwise moves it. */
  #grow(bytes: number): void {
    const length = this.#at - this.#start;
    const capacity = Math.max((this.#end - this.#start) * 2, length + bytes);
    if (this.#block.used !== this.#end || this.#start + capacity > this.#bytes.length) {
      const block = blockFor(capacity);
      block.bytes.set(this.#bytes.subarray(this.#start, this.#at), block.used);
      this.#block = block;
      this.#bytes = block.bytes;
      this.#view = block.view;
      this.#start = block.used;
      this.#at = this.#start + length;
    }
    this.#end = this.#start + capacity;
    this.#block.used = this.#end;
  }

  u8(value: number): this {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
    return this;
  }

  u32(value: number): this {
    const at = this.#reserve(4);
    this.#view.setUint32(at, value);
    return this;
  }

  /** Non-negative safe integer as 8 bytes. */
  integer(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a non-negative safe integer: ${value}`);
    const at = this.#reserve(8);
    this.#view.setUint32(at, Math.floor(value / 0x1_0000_0000));
    this.#view.setUint32(at + 4, value >>> 0);
    return this;
  }

  text(value: string): this {
    const at = this.#reserve(4 + value.length * 3);
    const written = this.#writeShort(value, at + 4) ?? this.#encode(value, at + 4);
    this.#view.setUint32(at, written);
    this.#at = at + 4 + written;
    return this;
  }

  /** Returns undefined for a long or non-ASCII string; the caller must then ignore the bytes written. */
  #writeShort(value: string, at: number): number | undefined {
    const { length } = value;
    if (length > SHORT_TEXT) return undefined;
    const bytes = this.#bytes;
    for (let index = 0; index < length; index++) {
      const code = value.charCodeAt(index);
      if (code > 0x7f) return undefined;
      bytes[at + index] = code;
    }
    return length;
  }

  #encode(value: string, at: number): number {
    return textEncoder.encodeInto(value, this.#bytes.subarray(at, this.#end)).written;
  }

  bytes(value: Uint8Array): this {
    return this.u32(value.length).raw(value);
  }

  /** Appends already encoded bytes, without a length prefix. */
  raw(value: Uint8Array): this {
    const at = this.#reserve(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** Appends a range of already encoded bytes. A view of a short one would cost more than the loop. */
  copy(source: Uint8Array, from: number, length: number): this {
    if (from + length > source.length) throw new RangeError("truncated");
    if (length > SHORT_TEXT) return this.raw(source.subarray(from, from + length));
    const at = this.#reserve(length);
    const bytes = this.#bytes;
    for (let index = 0; index < length; index++) bytes[at + index] = source[from + index] as number;
    return this;
  }

  /** 64 hexadecimal digits as 32 raw bytes, without a length. */
  digest(value: string): this {
    const at = this.#reserve(DIGEST_BYTES);
    if (!putDigest(this.#bytes, at, value)) throw new RangeError("not a lower-case hexadecimal digest");
    return this;
  }

  list<Item>(items: readonly Item[], write: (item: Item) => void): this {
    this.u32(items.length);
    for (const item of items) write(item);
    return this;
  }

  /** What was written. Nothing may be written after it. */
  finish(): Uint8Array {
    // Release the unused part of the region, unless another writer has allocated after it.
    if (this.#block.used === this.#end) this.#block.used = this.#at;
    this.#end = this.#at;
    return new Uint8Array(this.#block.buffer, this.#start, this.#at - this.#start);
  }

  /** Call after {@link finish}, once the bytes are no longer needed, so that the next writer can reuse the space. */
  giveBack(): void {
    if (this.#block.used === this.#at) this.#block.used = this.#start;
  }
}

/**
 * Size of the cache of recently decoded short strings, indexed by a hash of their bytes. Server, operation and version
 * names recur dozens of times per request. Only ASCII is cached, because its characters equal its bytes.
 */
const KNOWN_TEXTS = 4_096;
const knownTexts: string[] = new Array(KNOWN_TEXTS).fill("");

function isTextAt(text: string, bytes: Uint8Array, at: number): boolean {
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) !== bytes[at + index]) return false;
  return true;
}

/** Throws a TypeError on invalid UTF-8. */
function textAt(bytes: Uint8Array, at: number, length: number): string {
  if (length > SHORT_TEXT) return textDecoder.decode(bytes.subarray(at, at + length));
  let hash = length;
  let all = 0;
  for (let index = at; index < at + length; index++) {
    const byte = bytes[index] as number;
    hash = Math.imul(hash ^ byte, 0x0100_0193);
    all |= byte;
  }
  if (all > 0x7f) return textDecoder.decode(bytes.subarray(at, at + length));
  const slot = (hash ^ (hash >>> 15)) & (KNOWN_TEXTS - 1);
  const known = knownTexts[slot] as string;
  if (known.length === length && isTextAt(known, bytes, at)) return known;
  const text = textDecoder.decode(bytes.subarray(at, at + length));
  knownTexts[slot] = text;
  return text;
}

/** Reads what {@link ByteWriter} wrote. Throws {@link RangeError} on anything else; callers at the edge catch it. */
export class ByteReader {
  readonly #buffer: Uint8Array;
  #at = 0;

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer;
  }

  #take(bytes: number): number {
    const at = this.#at;
    if (at + bytes > this.#buffer.length) throw new RangeError("truncated");
    this.#at = at + bytes;
    return at;
  }

  /** The number of bytes read so far. */
  get offset(): number {
    return this.#at;
  }

  skip(bytes: number): void {
    this.#take(bytes);
  }

  /** Reads the next byte only if it has this value. */
  skipIf(byte: number): boolean {
    const isNext = this.#buffer[this.#at] === byte;
    if (isNext) this.#at++;
    return isNext;
  }

  u8(): number {
    return this.#buffer[this.#take(1)] as number;
  }

  u32(): number {
    const bytes = this.#buffer;
    const at = this.#take(4);
    const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
    return (high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
  }

  integer(): number {
    const high = this.u32();
    const low = this.u32();
    // A separate path keeps small integers from becoming heap-allocated doubles.
    if (high === 0) return low;
    const value = high * 0x1_0000_0000 + low;
    if (!Number.isSafeInteger(value)) throw new RangeError("integer out of range");
    return value;
  }

  text(): string {
    const length = this.u32();
    const at = this.#take(length);
    try {
      return textAt(this.#buffer, at, length);
    } catch {
      throw new RangeError("text that is not UTF-8");
    }
  }

  bytes(): Uint8Array {
    const length = this.u32();
    const at = this.#take(length);
    return this.#buffer.subarray(at, at + length);
  }

  digest(): string {
    return digestAt(this.#buffer, this.#take(DIGEST_BYTES));
  }

  list<Item>(read: () => Item, countMax: number): Item[] {
    const count = this.u32();
    if (count > countMax) throw new RangeError(`list of ${count}, at most ${countMax} expected`);
    if (count > this.#buffer.length - this.#at) throw new RangeError("truncated");
    // Preallocated: a growing array reserves 17 slots, and most lists have two items.
    const items = new Array<Item>(count);
    for (let index = 0; index < count; index++) items[index] = read();
    return items;
  }

  end(): void {
    if (this.#at !== this.#buffer.length) throw new RangeError("trailing bytes");
  }
}

/** Encodes a string as UTF-8. */
export const utf8 = (text: string): Uint8Array => textEncoder.encode(text);

/** Decodes UTF-8. Throws a TypeError on invalid input. */
export const fromUtf8 = (bytes: Uint8Array): string => textDecoder.decode(bytes);

/** A copy that keeps no frame alive, and that stays valid when the frame's buffer is reused. */
export const copyOf = (bytes: Uint8Array): Uint8Array => new ByteWriter(bytes.length).raw(bytes).finish();
