/** Decodes files that users supply. Windows tools write a byte-order mark, and PowerShell's `>` writes UTF-16. */

const encodingOf = ([first, second]: Uint8Array): string =>
  first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";

/** The text without its byte-order mark. UTF-8 unless the mark says UTF-16. */
export const decodeTextFile = (bytes: Uint8Array): string => new TextDecoder(encodingOf(bytes)).decode(bytes);

/** Parses JSON that a person may have edited. It throws for another encoding, which would change the file's text. */
export function parseJsonFile(bytes: Uint8Array): unknown {
  let text: string;
  try {
    text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    throw new Error("the file's encoding is unknown; save it as UTF-8");
  }
  return JSON.parse(text);
}
