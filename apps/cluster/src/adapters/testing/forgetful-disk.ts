/**
 * Simulates what survives a power loss. Written bytes stay in the page cache until a sync. A failed sync marks them
 * clean: reads still return them, but the next sync does not write them.
 */
import type { JournalDisk } from "../journal/disk.ts";
import { realDisk } from "../journal/disk.ts";

interface OpenFile {
  path: string;
  readonly dirty: { readonly position: number; readonly bytes: Buffer }[];
}

/** Returns the disk, the fault to set, and what a file would hold after a loss of power. */
export function forgetfulDisk(): {
  readonly disk: JournalDisk;
  readonly faults: { failSync: boolean };
  readonly onDisk: (path: string) => Buffer;
} {
  const open = new Map<number, OpenFile>();
  const platter = new Map<string, Buffer>();
  const faults = { failSync: false };
  const disk: JournalDisk = {
    ...realDisk,
    async open(path, flags) {
      const descriptor = await realDisk.open(path, flags);
      open.set(descriptor, { path, dirty: [] });
      return descriptor;
    },
    async write(descriptor, bytes, offset, length, position) {
      const written = await realDisk.write(descriptor, bytes, offset, length, position);
      open.get(descriptor)?.dirty.push({ position, bytes: Buffer.from(bytes.subarray(offset, offset + written)) });
      return written;
    },
    async dataSync(descriptor) {
      const { path, dirty } = open.get(descriptor) as OpenFile;
      const pieces = dirty.splice(0);
      if (faults.failSync) throw Object.assign(new Error("EIO: fdatasync (ordered fault)"), { code: "EIO" });
      await realDisk.dataSync(descriptor);
      const size = Math.max(
        platter.get(path)?.length ?? 0,
        ...pieces.map((piece) => piece.position + piece.bytes.length),
      );
      const content = Buffer.alloc(size);
      platter.get(path)?.copy(content);
      for (const { position, bytes } of pieces) bytes.copy(content, position);
      platter.set(path, content);
    },
    async rename(from, to) {
      await realDisk.rename(from, to);
      for (const file of open.values()) if (file.path === from) file.path = to;
      const content = platter.get(from);
      platter.delete(from);
      if (content) platter.set(to, content);
    },
  };
  return { disk, faults, onDisk: (path) => platter.get(path) ?? Buffer.alloc(0) };
}
