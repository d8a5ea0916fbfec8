import type { NodeView } from "../../membership/views.ts";
import { isLow } from "../resources/disks.ts";
import type { NodeUsage, Usage } from "./types.ts";

const HIGH_SHARE = 0.9;

const usage = (share: number): Usage => ({ share, isHigh: share >= HIGH_SHARE });

const ofBytes = (freeBytes: number, totalBytes: number): Usage | null =>
  totalBytes > 0 ? { ...usage(Math.max(0, 1 - freeBytes / totalBytes)), totalBytes } : null;

function ofDisk(disk: NodeView["disk"]): Usage | null {
  if (disk === undefined) return null;
  const space = { sizeBytes: disk.usedBytes + disk.freeBytes, freeBytes: disk.freeBytes, inodes: 0, freeInodes: 0 };
  const used = ofBytes(space.freeBytes, space.sizeBytes);
  return used && { ...used, isHigh: isLow(space, false) };
}

export function usageOf({ state, host, disk }: Pick<NodeView, "state" | "host" | "disk">): NodeUsage {
  if (state === "down" || host === undefined) return { cpu: null, memory: null, disk: null };
  return {
    cpu: host.cpu === undefined ? null : usage(host.cpu),
    memory: ofBytes(host.memoryFreeBytes, host.memoryTotalBytes),
    disk: ofDisk(disk),
  };
}
