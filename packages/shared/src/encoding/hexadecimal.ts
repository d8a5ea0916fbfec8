/** Digests between their two forms: 64 lower-case hexadecimal digits in the cores, 32 bytes in frames, journals and tables. */
export const DIGEST_BYTES = 32;

const CODE_OF = Array.from("0123456789abcdef", (digit) => digit.charCodeAt(0));
const NO_DIGIT = 0xff;
/** By code of the character. A table, because a processor cannot guess whether the next digit of a digest is a letter. */
const DIGIT_OF = new Uint8Array(0x1_0000).fill(NO_DIGIT);
for (const [digit, code] of CODE_OF.entries()) DIGIT_OF[code] = digit;
/** Used again for every digest that is read. */
const DIGEST_CODES: number[] = Array.from({ length: 2 * DIGEST_BYTES }, () => 0);

const digitAt = (text: string, index: number): number => DIGIT_OF[text.charCodeAt(index)] as number;

export function isDigestText(text: string): boolean {
  if (text.length !== 2 * DIGEST_BYTES) return false;
  let digits = 0;
  for (let index = 0; index < 2 * DIGEST_BYTES; index++) digits |= digitAt(text, index);
  return digits < 16;
}

/** Writes its 32 bytes from `at` on. False for a text that is no digest: what was written then means nothing. */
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
  for (let index = 0; index < DIGEST_BYTES; index++) {
    const byte = bytes[at + index] as number;
    DIGEST_CODES[index * 2] = CODE_OF[byte >>> 4] as number;
    DIGEST_CODES[index * 2 + 1] = CODE_OF[byte & 15] as number;
  }
  // In one piece: a text put together bit by bit stays a tree of its pieces until somebody reads it.
  return String.fromCharCode.apply(undefined, DIGEST_CODES);
}

/** The number that so many digits of a digest make, from one on; 13 at most. */
export function numberInDigest(digest: string, from: number, digits: number): number {
  let number = 0;
  for (let index = from; index < from + digits; index++) number = number * 16 + (digitAt(digest, index) & 15);
  return number;
}
