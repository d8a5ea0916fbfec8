/** Base64 without padding, for bytes inside JSON. The cores cannot use Buffer, and Node.js 20 has no `Uint8Array.toBase64`. */
import { fromUtf8, utf8 } from "./bytes.ts";

const CODE_OF = utf8("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
const DIGIT_OF = new Uint8Array(128);
for (const [digit, code] of CODE_OF.entries()) DIGIT_OF[code] = digit;

export function toBase64(bytes: Uint8Array): string {
  const codes = new Uint8Array(Math.ceil((bytes.length * 4) / 3));
  for (let from = 0, to = 0; from < bytes.length; from += 3) {
    const bits = ((bytes[from] ?? 0) << 16) | ((bytes[from + 1] ?? 0) << 8) | (bytes[from + 2] ?? 0);
    for (let shift = 18; shift >= 0 && to < codes.length; shift -= 6)
      codes[to++] = CODE_OF[(bits >>> shift) & 63] as number;
  }
  return fromUtf8(codes);
}

/** The inverse of {@link toBase64}. It does not validate the text. */
export function fromBase64(text: string): Uint8Array {
  const bytes = new Uint8Array(Math.floor((text.length * 3) / 4));
  for (let from = 0, to = 0; from < text.length; ) {
    let bits = 0;
    for (let count = 0; count < 4; count++)
      bits = (bits << 6) | (from < text.length ? (DIGIT_OF[text.charCodeAt(from++)] ?? 0) : 0);
    for (let shift = 16; shift >= 0 && to < bytes.length; shift -= 8) bytes[to++] = bits >>> shift;
  }
  return bytes;
}
