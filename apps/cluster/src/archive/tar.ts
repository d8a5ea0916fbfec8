/**
 * Tar headers, so that `tar` can open an archive too. Only regular files are supported, and their names may contain only letters,
 * digits, ".", "-", "_" and "/". No part of a name starts with a dot, so an entry cannot point outside its folder.
 */

export const BLOCK_BYTES = 512;
const NAME_BYTES = 100;
const PREFIX_BYTES = 155;
const NAME = /^(?!\.)[A-Za-z0-9._-]+(\/(?!\.)[A-Za-z0-9._-]+)*$/;
export const ENTRY_BYTES_MAX = 0o77777777777;

export interface TarEntry {
  readonly name: string;
  readonly size: number;
}

export const fitsInArchive = (name: string): boolean => NAME.test(name) && name.length <= NAME_BYTES;

/** The padding from the end of a file to the next block. */
export const paddingOf = (size: number): number => (BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES;

function checksumOf(header: Buffer): number {
  let sum = 0;
  for (const [at, byte] of header.entries()) sum += at >= 148 && at < 156 ? 0x20 : byte;
  return sum;
}

/** Throws RangeError for a name or size that does not fit. */
export function encodeTarHeader({ name, size }: TarEntry, modifiedAtMs: number): Buffer {
  const slash = name.length > NAME_BYTES ? name.indexOf("/", name.length - NAME_BYTES - 1) : -1;
  const prefix = name.slice(0, Math.max(slash, 0));
  const rest = name.slice(slash + 1);
  if (!NAME.test(name) || rest.length > NAME_BYTES || prefix.length > PREFIX_BYTES || !(size <= ENTRY_BYTES_MAX))
    throw new RangeError(`${JSON.stringify(name)}, ${size} bytes, does not fit into a tar archive`);
  const header = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, at: number, digits: number): void =>
    void header.write(value.toString(8).padStart(digits, "0"), at, "latin1");
  header.write(rest, 0, "latin1");
  octal(0o600, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  octal(size, 124, 11);
  octal(Math.floor(modifiedAtMs / 1000), 136, 11);
  header.write("0", 156, "latin1");
  header.write("ustar\u000000", 257, "latin1");
  header.write(prefix, 345, "latin1");
  octal(checksumOf(header), 148, 6);
  header.writeUInt8(0x20, 155);
  return header;
}

/** Undefined unless it is a valid header of a regular file with an allowed name. */
export function decodeTarHeader(header: Buffer): TarEntry | undefined {
  const text = (at: number, length: number): string => header.toString("latin1", at, at + length).replace(/\0.*$/s, "");
  const isWhole = header.length === BLOCK_BYTES && Number.parseInt(text(148, 8), 8) === checksumOf(header);
  if (!isWhole || text(156, 1) !== "0") return undefined;
  const prefix = text(345, PREFIX_BYTES);
  const name = prefix === "" ? text(0, NAME_BYTES) : `${prefix}/${text(0, NAME_BYTES)}`;
  const size = Number.parseInt(text(124, 12), 8);
  return NAME.test(name) && size >= 0 ? { name, size } : undefined;
}
