/** Converts digests between 64 lower-case hexadecimal digits (cores) and 32 bytes (frames, journals, tables). */
export const DIGEST_BYTES = 32;

const CODE_OF = Array.from("0123456789abcdef", (digit) => digit.charCodeAt(0));
const NO_DIGIT = 0xff;
/** Indexed by character code. A lookup table avoids an unpredictable branch between digits and letters. */
const DIGIT_OF = new Uint8Array(0x1_0000).fill(NO_DIGIT);
for (const [digit, code] of CODE_OF.entries()) DIGIT_OF[code] = digit;
/** Scratch buffer, reused for every digest read. */
const DIGEST_CODES: number[] = Array.from({ length: 2 * DIGEST_BYTES }, () => 0);

/** Every new object names it as its parent, so all share one string. */
export const ZERO_DIGITS: string = "0".repeat(2 * DIGEST_BYTES);

const digitAt = (text: string, index: number): number => DIGIT_OF[text.charCodeAt(index)] as number;

export function isDigestText(text: string): boolean {
  if (text.length !== 2 * DIGEST_BYTES) return false;
  let digits = 0;
  for (let index = 0; index < 2 * DIGEST_BYTES; index++) digits |= digitAt(text, index);
  return digits < 16;
}

/** Writes the digest's 32 bytes at `at`. Returns false for an invalid digest, leaving garbage there. */
export function putDigest(bytes: Uint8Array, at: number, digest: string): boolean {
  if (digest.length !== 2 * DIGEST_BYTES) return false;
  let digits = 0;
  for (let index = 0; index < DIGEST_BYTES; index++) {
    const high = digitAt(digest, index * 2);
    const low = digitAt(digest, index * 2 + 1);
    digits |= high | low;
    bytes[at + index] = (high << 4) | low;
  }
  return digits < 16;
}

/** The 32 bytes from `at` on as 64 hexadecimal digits. */
export function digestAt(bytes: Uint8Array, at: number): string {
  let zeros = 0;
  while (zeros < DIGEST_BYTES && bytes[at + zeros] === 0) zeros++;
  if (zeros === DIGEST_BYTES) return ZERO_DIGITS;
  for (let index = 0; index < DIGEST_BYTES; index++) {
    const byte = bytes[at + index] as number;
    DIGEST_CODES[index * 2] = CODE_OF[byte >>> 4] as number;
    DIGEST_CODES[index * 2 + 1] = CODE_OF[byte & 15] as number;
  }
  // Built in one call: concatenation would leave a rope that must be flattened on first use.
  return String.fromCharCode.apply(undefined, DIGEST_CODES);
}

/** Parses `digits` hexadecimal digits (at most 13) of a digest, starting at `from`. */
export function numberInDigest(digest: string, from: number, digits: number): number {
  let number = 0;
  for (let index = from; index < from + digits; index++) number = number * 16 + (digitAt(digest, index) & 15);
  return number;
}
