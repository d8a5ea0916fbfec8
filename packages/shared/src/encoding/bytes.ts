/**
 * Canonical byte encoding: every field length-prefixed (the ‖ of PROTOCOL.md), numbers as 8-byte big-endian integers,
 * digests as 32 raw bytes. Used for everything that is hashed and for the hand-laid frames of the request path.
 */
import { DIGEST_BYTES, digestAt, putDigest } from "./hexadecimal.ts";

const textEncoder = new TextEncoder();
/** A byte order mark is a character like any other: were it dropped, a text would become another each time it is written and read. */
const textDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Small writers take their room from a common block, because an array of its own costs more than what is written into it. Bytes that
 * {@link ByteWriter.finish} gave stay what they are, unless they are given back.
 */
const BLOCK_BYTES = 65_536;
const SMALL_BYTES_MAX = 4_096;
/** Texts up to this many characters are written one by one, which for them is faster than the encoder. */
const SHORT_TEXT = 80;

interface Block {
  readonly bytes: Uint8Array;
  readonly buffer: ArrayBuffer;
  readonly view: DataView;
  /** Everything from here on is free. */
  used: number;
}

function newBlock(size: number): Block {
  const bytes = new Uint8Array(size);
  return { bytes, buffer: bytes.buffer, view: new DataView(bytes.buffer), used: 0 };
}

let common = newBlock(BLOCK_BYTES);

/** One with so much room. */
function blockFor(capacity: number): Block {
  if (capacity > SMALL_BYTES_MAX) return newBlock(capacity);
  if (common.used + capacity > BLOCK_BYTES) common = newBlock(BLOCK_BYTES);
  return common;
}

export class ByteWriter {
  #block: Block;
  #bytes: Uint8Array;
  #view: DataView;
  /** Where in the block this writer's room starts, the next byte goes, and its room ends. */
  #start: number;
  #at: number;
  #end: number;

  constructor(capacity = 1024) {
    this.#block = blockFor(capacity);
    this.#bytes = this.#block.bytes;
    this.#view = this.#block.view;
    this.#start = this.#block.used;
    this.#at = this.#start;
    this.#end = this.#start + capacity;
    this.#block.used = this.#end;
  }

  /** Takes room for `bytes` more and says where it is. */
  #room(bytes: number): number {
    if (this.#at + bytes > this.#end) this.#grow(bytes);
    const at = this.#at;
    this.#at = at + bytes;
    return at;
  }

  /** Into the room behind it where that is free; else it moves. */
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
    const at = this.#room(1);
    this.#bytes[at] = value;
    return this;
  }

  u32(value: number): this {
    const at = this.#room(4);
    this.#view.setUint32(at, value);
    return this;
  }

  /** Non-negative safe integer as 8 bytes. */
  integer(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a non-negative safe integer: ${value}`);
    const at = this.#room(8);
    this.#view.setUint32(at, Math.floor(value / 0x1_0000_0000));
    this.#view.setUint32(at + 4, value >>> 0);
    return this;
  }

  text(value: string): this {
    const at = this.#room(4 + value.length * 3);
    const written = this.#writeShort(value, at + 4) ?? this.#encode(value, at + 4);
    this.#view.setUint32(at, written);
    this.#at = at + 4 + written;
    return this;
  }

  /** Undefined for a text that is long or has characters beyond ASCII; what is written then counts for nothing. */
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

  /** Without a length: what another writer has written. */
  raw(value: Uint8Array): this {
    const at = this.#room(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** 64 hexadecimal digits as 32 raw bytes, without a length. */
  digest(value: string): this {
    const at = this.#room(DIGEST_BYTES);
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
    // The rest of the room goes back, if nobody has taken any behind it.
    if (this.#block.used === this.#end) this.#block.used = this.#at;
    this.#end = this.#at;
    return new Uint8Array(this.#block.buffer, this.#start, this.#at - this.#start);
  }

  /** After {@link finish}: nobody needs those bytes any more, and the next writer may have their room. */
  giveBack(): void {
    if (this.#block.used === this.#at) this.#block.used = this.#start;
  }
}

/**
 * The newest short texts that were read, by a hash of their bytes: names of servers, operations and versions come again in every
 * message, dozens of times a request. Only texts within ASCII, whose characters are their bytes.
 */
const KNOWN_TEXTS = 4_096;
const knownTexts: string[] = new Array(KNOWN_TEXTS).fill("");

function isTextAt(text: string, bytes: Uint8Array, at: number): boolean {
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) !== bytes[at + index]) return false;
  return true;
}

/** Throws a TypeError on bytes that are no UTF-8. */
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
    // Apart, so that a small number is not kept as a floating-point one, in memory of its own.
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
    // One that grows has room for seventeen, and most have two items.
    const items = new Array<Item>(count);
    for (let index = 0; index < count; index++) items[index] = read();
    return items;
  }

  end(): void {
    if (this.#at !== this.#buffer.length) throw new RangeError("trailing bytes");
  }
}

/** UTF-8 bytes of a text. */
export const utf8 = (text: string): Uint8Array => textEncoder.encode(text);

/** Text of UTF-8 bytes. Throws a TypeError on bytes that are none. */
export const fromUtf8 = (bytes: Uint8Array): string => textDecoder.decode(bytes);
