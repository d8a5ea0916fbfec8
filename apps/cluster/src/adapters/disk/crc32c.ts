/**
 * Table-driven CRC-32C (Castagnoli, polynomial 0x1EDC6F41 reflected), eight bytes per step ("slicing by 8").
 *
 * It detects accidental corruption: torn writes, flipped bits and misplaced blocks. The journal's SHA-256 chain covers
 * deliberate tampering. Node's zlib has only the older CRC-32, which detects fewer burst errors.
 */

function buildTables(): Int32Array[] {
  const tables = Array.from({ length: 8 }, () => new Int32Array(256));
  for (let byte = 0; byte < 256; byte++) {
    let remainder = byte;
    for (let bit = 0; bit < 8; bit++) remainder = remainder & 1 ? (remainder >>> 1) ^ 0x82f63b78 : remainder >>> 1;
    (tables[0] as Int32Array)[byte] = remainder;
  }
  const first = tables[0] as Int32Array;
  for (let byte = 0; byte < 256; byte++) {
    for (let step = 1; step < 8; step++) {
      const previous = (tables[step - 1] as Int32Array)[byte] as number;
      (tables[step] as Int32Array)[byte] = (first[previous & 255] as number) ^ (previous >>> 8);
    }
  }
  return tables;
}

const [T0, T1, T2, T3, T4, T5, T6, T7] = buildTables() as [
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
];

/**
 * The checksum of bytes[start, end), continuing from `seed` (0, or the checksum of what comes before).
 * An unsigned 32-bit number; crc32c of the ASCII digits 1…9 is 0xE3069283.
 */
export function crc32c(bytes: Uint8Array, start = 0, end = bytes.length, seed = 0): number {
  let crc = ~seed;
  let at = start;
  // The casts only tell the compiler what the loop bounds already guarantee; a check per byte would cost a third of the speed.
  for (const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length); at + 8 <= end; at += 8) {
    crc ^= words.getInt32(at, true);
    const next = words.getInt32(at + 4, true);
    crc =
      (T7[crc & 255] as number) ^
      (T6[(crc >>> 8) & 255] as number) ^
      (T5[(crc >>> 16) & 255] as number) ^
      (T4[crc >>> 24] as number) ^
      (T3[next & 255] as number) ^
      (T2[(next >>> 8) & 255] as number) ^
      (T1[(next >>> 16) & 255] as number) ^
      (T0[next >>> 24] as number);
  }
  for (; at < end; at++) crc = (T0[(crc ^ (bytes[at] as number)) & 255] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}
