/** Searches files for ASCII strings in several encodings, also inside the compressed formats that a cluster writes. */
import { hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { brotliDecompressSync, gunzipSync } from "node:zlib";

export type Content = { name: string; bytes: Buffer };

/**
 * The forms in which the string can appear. JSON leaves letters and digits as they are, or writes them as \u escapes.
 * @param text letters and digits
 */
function formsOf(text: string) {
  const hex = Buffer.from(text).toString("hex");
  // Inside a longer base64 string it can start at any of three positions; only whole groups are certain.
  const base64 = [0, 1, 2].flatMap((skipped) => {
    const groups = Buffer.from(text.slice(skipped, text.length - ((text.length - skipped) % 3)));
    return [groups.toString("base64"), groups.toString("base64url")];
  });
  const escaped = hex.replace(/../g, "\\u00$&");
  const forms = new Set([text, escaped, hex, hex.toUpperCase(), ...base64]);
  return [...[...forms].map((form) => Buffer.from(form)), Buffer.from(text, "utf16le")];
}

const TAR_BLOCK = 512;

function* tarEntries({ name, bytes }: Content): Generator<Content> {
  for (let at = 0; at + TAR_BLOCK <= bytes.length && bytes[at] !== 0;) {
    const field: (from: number, length: number) => string = (from, length) =>
      bytes.toString("latin1", at + from, at + from + length).replace(/\0.*$/s, "");
    const size = Number.parseInt(field(124, 12), 8);
    const start = at + TAR_BLOCK;
    yield { name: join(name, field(345, 155), field(0, 100)), bytes: bytes.subarray(start, start + size) };
    at = start + Math.ceil(size / TAR_BLOCK) * TAR_BLOCK;
  }
}

/** A compressed journal segment (apps/cluster/src/adapters/journal/archive-format.ts). */
function journalBlocks(bytes: Buffer) {
  return Array.from({ length: bytes.readUInt32LE(84) }, (_, block) => {
    const position = bytes.readUInt32LE(88 + 20 * block + 12);
    return brotliDecompressSync(bytes.subarray(position, position + bytes.readUInt32LE(88 + 20 * block + 16)));
  });
}

/** Compressed slots in a backup's rows (packages/database/src/master/stored-payload.ts). */
function slotPayloads(bytes: Buffer) {
  const columns = [...bytes.toString("latin1").matchAll(/\\xc1([0-9a-f]{64})([0-9a-f]{74,})/g)];
  return columns.flatMap(([, checksum, hex = ""]) => {
    const rest = Buffer.from(hex, "hex");
    // Other columns begin with the same byte by chance.
    return hash("sha256", rest) === checksum ? [brotliDecompressSync(rest.subarray(36))] : [];
  });
}

function varintAt(bytes: Buffer, from: number): [value: number, next: number] {
  for (let value = 0, at = from; ; at++) {
    value += (bytes.readUInt8(at) & 127) * 128 ** (at - from);
    if (bytes.readUInt8(at) < 128) return [value, at + 1];
  }
}

function unsnappy(bytes: Buffer): Buffer {
  let [size, at] = varintAt(bytes, 0);
  const plain = Buffer.alloc(size);
  for (let end = 0; at < bytes.length;) {
    const tag = bytes.readUInt8(at++);
    const [kind, high] = [tag & 3, tag >> 2];
    const extra = [Math.max(0, high - 59), 1, 2, 4][kind] as number;
    const number = extra > 0 ? bytes.readUIntLE(at, extra) : high;
    at += extra;
    if (kind === 0) {
      end += bytes.copy(plain, end, at, at + number + 1);
      at += number + 1;
    } else {
      const [length, back] = kind === 1 ? [(high & 7) + 4, (high >> 3) * 256 + number] : [high + 1, number];
      for (let left = length; left > 0; left--, end++) plain[end] = plain.readUInt8(end - back);
    }
  }
  return plain;
}

/** The data blocks of a LevelDB table, with the rows that are overwritten or deleted. */
function tableBlocks(bytes: Buffer): Buffer[] {
  const blockAt = (handles: Buffer, from: number): Buffer => {
    const [start, next] = varintAt(handles, from);
    const end = start + varintAt(handles, next)[0];
    return bytes[end] === 1 ? unsnappy(bytes.subarray(start, end)) : bytes.subarray(start, end);
  };
  const index = blockAt(bytes, varintAt(bytes, varintAt(bytes, bytes.length - 48)[1])[1]);
  const blocks: Buffer[] = [];
  for (let at = 0; at < index.length - 4 - 4 * index.readUInt32LE(index.length - 4);) {
    const [keyLength, next] = varintAt(index, varintAt(index, at)[1]);
    const [valueLength, key] = varintAt(index, next);
    blocks.push(blockAt(index, key + keyLength));
    at = key + keyLength + valueLength;
  }
  return blocks;
}

/** A running cluster may have removed it. */
function readIfPresent(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return Buffer.alloc(0);
    throw error;
  }
}

/** The content itself, and whatever is packed in it. Throws for what looks compressed and cannot be expanded. */
function* expanded(content: Content): Generator<Content> {
  const { name, bytes } = content;
  if (bytes.toString("latin1", 257, 262) === "ustar") {
    for (const entry of tarEntries(content)) yield* expanded(entry);
    return;
  }
  yield content;
  if (bytes.toString("hex", 0, 3) === "1f8b08") yield* expanded({ name, bytes: gunzipSync(bytes) });
  else if (bytes.toString("latin1", 64, 72) === "RDBTARC1") yield { name, bytes: Buffer.concat(journalBlocks(bytes)) };
  else if (bytes.subarray(-8).toString("hex") === "57fb808b247547db")
    yield { name, bytes: Buffer.concat(tableBlocks(bytes)) };
  else if (name.endsWith(".json")) for (const payload of slotPayloads(bytes)) yield { name, bytes: payload };
}

/**
 * @param texts letters and digits
 * @returns `found` has the names of the files for each text
 */
export function searchFolder(folder: string, texts: string[]): { found: string[][]; files: number; bytes: number } {
  const searches = texts.map((text) => ({ forms: formsOf(text), names: new Set<string>() }));
  const files = new Set();
  let bytes = 0;
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    for (const content of expanded({ name: relative(folder, path), bytes: readIfPresent(path) })) {
      files.add(content.name);
      bytes += content.bytes.length;
      for (const { forms, names } of searches)
        if (forms.some((form) => content.bytes.includes(form))) names.add(content.name);
    }
  }
  return { found: searches.map(({ names }) => [...names].sort()), files: files.size, bytes };
}
