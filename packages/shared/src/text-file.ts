/** Decodes files that users supply. Windows tools write a byte-order mark, and PowerShell's `>` writes UTF-16. */

/** The text without its byte-order mark. UTF-8 unless the mark says UTF-16. */
export function decodeTextFile(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return new TextDecoder("utf-16le").decode(bytes);
  if (first === 0xfe && second === 0xff) return new TextDecoder("utf-16be").decode(bytes);
  return new TextDecoder().decode(bytes);
}
