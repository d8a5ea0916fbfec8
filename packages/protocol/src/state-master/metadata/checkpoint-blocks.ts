/**
 * Serialises plain data, including maps and sets, for checkpoints and snapshots. Blocks of any length are split into
 * parts that fit a message or a record. Integrity is checked by the underlying file or link.
 */
import { fromBase64, fromUtf8, toBase64, utf8 } from "@redoubt/shared";

export const PART_BYTES_MAX = 256 * 1024;
const FORMAT = 1;

/** Splits blocks into parts of at most {@link PART_BYTES_MAX}. The first part describes how to reassemble them. */
export function packBlocks(blocks: readonly Uint8Array[]): Uint8Array[] {
  const parts: Uint8Array[] = [utf8(JSON.stringify([FORMAT, ...blocks.map((block) => block.length)]))];
  for (const block of blocks) {
    for (let at = 0; at < block.length; at += PART_BYTES_MAX) parts.push(block.subarray(at, at + PART_BYTES_MAX));
  }
  return parts;
}

/** Throws on parts that were not made by {@link packBlocks} of this format. */
export function unpackBlocks(parts: readonly Uint8Array[]): Uint8Array[] {
  const [format, ...lengths] = JSON.parse(fromUtf8(parts[0] ?? new Uint8Array())) as number[];
  if (format !== FORMAT) throw new RangeError(`checkpoint of format ${format}, expected ${FORMAT}`);
  let next = 1;
  return lengths.map((length) => {
    const block = new Uint8Array(length);
    for (let at = 0; at < length; ) {
      const part = parts[next++];
      if (!part || at + part.length > length) throw new RangeError("checkpoint parts do not fit their lengths");
      block.set(part, at);
      at += part.length;
    }
    return block;
  });
}

/** Serialises objects, arrays, strings, numbers, Maps, Sets and byte arrays. */
export const packJson = (value: unknown): Uint8Array =>
  utf8(
    JSON.stringify(value, function (this: Record<string, unknown>, key, item: unknown) {
      if (typeof item !== "object") return item;
      // A Buffer has been through its own `toJSON` by now.
      const original = this[key];
      if (original instanceof Uint8Array) return { $bytes: toBase64(original) };
      if (item instanceof Map) return { $map: [...item] };
      return item instanceof Set ? { $set: [...item] } : item;
    }),
  );

/** Like {@link packJson} for plain JSON, and several times faster. A master checkpoints in one step. */
export const packPlainJson = (value: unknown): Uint8Array => utf8(JSON.stringify(value));

export const unpackJson = (block: Uint8Array): unknown =>
  JSON.parse(fromUtf8(block), (_key, item: unknown) => {
    if (typeof item !== "object" || item === null) return item;
    if ("$bytes" in item) return fromBase64(item.$bytes as string);
    if ("$map" in item) return new Map(item.$map as [unknown, unknown][]);
    return "$set" in item ? new Set(item.$set as unknown[]) : item;
  });

export const bytesOf = (numbers: Float64Array): Uint8Array =>
  new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.byteLength);

/** The inverse of {@link bytesOf}, on a machine with the same byte order. */
export const numbersOf = (bytes: Uint8Array): Float64Array => new Float64Array(bytes.slice().buffer);
