/**
 * Dumps a frozen process's memory as an ELF core file for debuggers and `strings`: what the process wrote, its stacks
 * and heaps, and program pages that differ from those on disk. Untouched pages and pages identical to a file are
 * omitted. Little-endian Linux only; the caller needs permission to trace the process.
 */
import { readFileSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { arch } from "node:os";

const PAGE = 4_096;
const PIECE_BYTES = 1_048_576;
/** Shorter gaps are kept as zeros: a file of many small parts is slow to read. */
const GAP_PAGES = 16;
const PARTS_MAX = 60_000;
const HEADER_BYTES = 64;
const PART_HEADER_BYTES = 56;
const CORE_FILE = 4;
const MACHINES: Readonly<Record<string, number>> = { x64: 62, arm64: 183 };

const MAPPING = /^([0-9a-f]+)-([0-9a-f]+) ([r-])([w-])([x-])([ps]) \S+ \S+ (\d+) *(.*)$/;
/** Kernel mappings present in every process. */
const OF_KERNEL = /^\[(vvar|vsyscall|vdso)/;
/** Mappings with no file on disk to compare with. */
const WITHOUT_FILE = /^(\/memfd:|\/dev\/zero|\/SYSV)| \(deleted\)$/;

/** Bits of an entry of `pagemap`, in its uppermost byte. */
const PRESENT = 0x80 | 0x40;
const AS_IN_FILE = 0x20;

interface Mapping {
  readonly from: number;
  readonly to: number;
  /** As ELF has them: 4 read, 2 write, 1 execute. */
  readonly access: number;
  readonly hasFile: boolean;
}

export interface Part {
  readonly from: number;
  to: number;
  readonly access: number;
}

export interface MemoryImage {
  readonly size: number;
  readonly read: () => AsyncIterable<Buffer>;
}

export function mappingsIn(maps: string): Mapping[] {
  return maps.split("\n").flatMap((line) => {
    const [, from = "", to = "", read, write, run, , inode, name = ""] = MAPPING.exec(line) ?? [];
    if (read !== "r" || OF_KERNEL.test(name)) return [];
    const access = 4 + (write === "w" ? 2 : 0) + (run === "x" ? 1 : 0);
    const hasFile = inode !== "0" && !WITHOUT_FILE.test(name);
    return [{ from: Number.parseInt(from, 16), to: Number.parseInt(to, 16), access, hasFile }];
  });
}

/** The pages to keep of one mapping. @param entries of `pagemap`, eight bytes a page */
export function partsOf(mapping: Mapping, entries: Buffer, gapPages = GAP_PAGES): Part[] {
  const parts: Part[] = [];
  for (let page = 0; page * 8 + 7 < entries.length; page++) {
    const flags = entries[page * 8 + 7] as number;
    if ((flags & PRESENT) === 0 || (mapping.hasFile && (flags & AS_IN_FILE) !== 0)) continue;
    const from = mapping.from + page * PAGE;
    const last = parts.at(-1);
    if (last && from - last.to <= gapPages * PAGE) last.to = from + PAGE;
    else parts.push({ from, to: from + PAGE, access: mapping.access });
  }
  return parts;
}

async function partsOfProcess(pid: number): Promise<Part[]> {
  const mappings = mappingsIn(readFileSync(`/proc/${pid}/maps`, "latin1"));
  const pagemap = await open(`/proc/${pid}/pagemap`);
  try {
    const parts: Part[] = [];
    for (const mapping of mappings) {
      const entries = Buffer.alloc(((mapping.to - mapping.from) / PAGE) * 8);
      const { bytesRead } = await pagemap.read(entries, 0, entries.length, (mapping.from / PAGE) * 8);
      parts.push(...partsOf(mapping, entries.subarray(0, bytesRead)));
    }
    return parts;
  } finally {
    await pagemap.close();
  }
}

/**
 * @param bytesMax memory beyond this is omitted, highest addresses first
 * @throws if the process's memory is unavailable on this system or to this user
 */
export async function memoryImage(pid: number, bytesMax: number): Promise<MemoryImage & { readonly leftOut: number }> {
  const machine = MACHINES[arch()];
  if (machine === undefined) throw new Error(`memory cannot be captured on ${arch()}`);
  const parts: Part[] = [];
  let bytes = 0;
  let leftOut = 0;
  for (const part of await partsOfProcess(pid)) {
    const size = part.to - part.from;
    if (bytes + size > bytesMax || parts.length >= PARTS_MAX) leftOut += size;
    else {
      parts.push(part);
      bytes += size;
    }
  }
  // Fail now on missing permission, not in the middle of an archive.
  const memory = await open(`/proc/${pid}/mem`);
  await memory.close();
  const headers = coreHeaders(parts, machine);
  return { size: headers.length + bytes, leftOut, read: () => readParts(pid, headers, parts) };
}

export function coreHeaders(parts: readonly Part[], machine: number): Buffer {
  const length = HEADER_BYTES + parts.length * PART_HEADER_BYTES;
  const headers = Buffer.alloc(Math.ceil(length / PAGE) * PAGE);
  headers.write("\x7fELF\x02\x01\x01", 0, "latin1");
  headers.writeUInt16LE(CORE_FILE, 16);
  headers.writeUInt16LE(machine, 18);
  headers.writeUInt32LE(1, 20);
  headers.writeBigUInt64LE(BigInt(HEADER_BYTES), 32);
  headers.writeUInt16LE(HEADER_BYTES, 52);
  headers.writeUInt16LE(PART_HEADER_BYTES, 54);
  headers.writeUInt16LE(parts.length, 56);
  let offset = headers.length;
  for (const [index, { from, to, access }] of parts.entries()) {
    const at = HEADER_BYTES + index * PART_HEADER_BYTES;
    headers.writeUInt32LE(1, at);
    headers.writeUInt32LE(access, at + 4);
    for (const [place, value] of [offset, from, 0, to - from, to - from, PAGE].entries())
      headers.writeBigUInt64LE(BigInt(value), at + 8 + place * 8);
    offset += to - from;
  }
  return headers;
}

async function* readParts(pid: number, headers: Buffer, parts: readonly Part[]): AsyncGenerator<Buffer, void> {
  yield Buffer.from(headers);
  const memory = await open(`/proc/${pid}/mem`);
  try {
    for (const { from, to } of parts)
      for (let at = from; at < to; at += PIECE_BYTES) yield await readPiece(memory, at, Math.min(PIECE_BYTES, to - at));
  } finally {
    await memory.close();
  }
}

/** Unreadable pages are returned as zeros. */
async function readPiece(memory: FileHandle, from: number, length: number): Promise<Buffer> {
  const piece = Buffer.alloc(length);
  for (let at = 0; at < length;) {
    const read = await memory.read(piece, at, length - at, from + at).catch(() => ({ bytesRead: 0 }));
    at += read.bytesRead > 0 ? read.bytesRead : PAGE - (at % PAGE);
  }
  return piece;
}
