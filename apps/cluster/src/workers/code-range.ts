/**
 * The address space that V8 reserves for compiled code. The full 512 MB is mapped writable at startup, and
 * the kernel counts it as process data although it is almost empty.
 */
import { readFileSync } from "node:fs";

/**
 * The size of this process's largest writable and executable mapping, or 0 if unknown. Workers run the same Node.js.
 */
export function codeRangeBytes(): number {
  try {
    return largestCodeRange(readFileSync("/proc/self/maps", "utf8"));
  } catch {
    return 0;
  }
}

/** @param maps as in `/proc/self/maps` */
export function largestCodeRange(maps: string): number {
  const pieces = maps.matchAll(/^([0-9a-f]+)-([0-9a-f]+) rwxp /gm);
  return Math.max(
    0,
    ...[...pieces].map(([, from, to]) => Number.parseInt(to ?? "0", 16) - Number.parseInt(from ?? "0", 16)),
  );
}
