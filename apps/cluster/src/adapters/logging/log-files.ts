/**
 * Copy-and-truncate rotation for log files that processes write through an inherited descriptor, without their
 * noticing. A process has at most two files of the size limit, plus what it wrote since the last check.
 */
import { copyFile, rename, stat, truncate } from "node:fs/promises";

/** Size at which a process's log file is rotated. One older file is kept. @limit Retention */
export const LOG_BYTES_MAX = 16 * 1024 * 1024;

/** Returns true if the file was too large. Lines written between the copy and the truncation are lost. */
export async function limitLog(path: string, bytesMax = LOG_BYTES_MAX): Promise<boolean> {
  const size = await stat(path).then(
    (found) => found.size,
    () => 0,
  );
  if (size <= bytesMax) return false;
  const aside = `${path}.1`;
  try {
    await copyFile(path, `${aside}.tmp`);
    await rename(`${aside}.tmp`, aside);
  } finally {
    // Truncate even if the copy failed on a full disk: free space matters more than old lines.
    await truncate(path);
  }
  return true;
}
