/**
 * Serialises plain data, including maps and sets, for checkpoints and snapshots. Blocks of any length are split into
 * parts that fit a message or a record. Integrity is checked by the underlying file or link.
 */
import { ByteWriter, fromUtf8, utf8 } from "@redoubt/shared";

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
    for (let at = 0; at < length;) {
      const part = parts[next++];
      if (!part || at + part.length > length) throw new RangeError("checkpoint parts do not fit their lengths");
      block.set(part, at);
      at += part.length;
    }
    return block;
  });
}

/** True if `parts` has all the parts that {@link packBlocks} made. */
export function hasAllBlocks(parts: readonly Uint8Array[]): boolean {
  if (!parts[0]) return false;
  const [, ...lengths] = JSON.parse(fromUtf8(parts[0])) as number[];
  return parts.length >= lengths.reduce((count, length) => count + Math.ceil(length / PART_BYTES_MAX), 1);
}

/** Serialises objects, arrays, strings, numbers, Maps, Sets and byte arrays. */
export const packJson = (
  value: unknown,
  packBytes: (bytes: Uint8Array) => unknown = (bytes) => bytes.toBase64({ omitPadding: true }),
): Uint8Array =>
  utf8(
    JSON.stringify(value, (_key, item: unknown) => {
      if (typeof item !== "object" || item === null) return item;
      if (item instanceof Uint8Array) return { $bytes: packBytes(item) };
      if (item instanceof Map) return { $map: [...item] };
      return item instanceof Set ? { $set: [...item] } : withoutBuffers(item as Record<string, unknown>);
    }),
  );

/** Replaces Buffers with plain views, because `toJSON` would first turn each into an array of numbers. */
function withoutBuffers(item: Record<string, unknown>): object {
  let copy: Record<string, unknown> | undefined;
  for (const key of Object.keys(item)) {
    const field = item[key];
    if (!(field instanceof Uint8Array)) continue;
    copy ??= Object.assign(Array.isArray(item) ? [] : {}, item);
    copy[key] = new Uint8Array(field.buffer, field.byteOffset, field.length);
  }
  return copy ?? item;
}

/** Like {@link packJson}, with the byte arrays in a second block instead of in Base64. */
export function packWithBytes(value: unknown): [json: Uint8Array, bytes: Uint8Array] {
  const writer = new ByteWriter();
  let end = 0;
  const json = packJson(value, (bytes) => {
    writer.raw(bytes);
    end += bytes.length;
    return [end - bytes.length, end];
  });
  return [json, writer.finish()];
}

export const unpackJson = (block: Uint8Array, bytes?: Uint8Array): unknown =>
  JSON.parse(fromUtf8(block), (_key, item: unknown) => {
    if (typeof item !== "object" || item === null) return item;
    if ("$bytes" in item)
      return bytes ? bytes.slice(...(item.$bytes as [number, number])) : Uint8Array.fromBase64(item.$bytes as string);
    if ("$map" in item) return new Map(item.$map as [unknown, unknown][]);
    return "$set" in item ? new Set(item.$set as unknown[]) : item;
  });
