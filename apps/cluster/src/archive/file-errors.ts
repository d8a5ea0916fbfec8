/** Turns a system error into a message that names the path that failed and the cause. */
import { existsSync, lstatSync, readlinkSync } from "node:fs";
import { dirname } from "node:path";
import { tryOr } from "../adapters/try-or.ts";
import { RefusedError } from "../runtime/command-errors.ts";

const CAUSES: Readonly<Record<string, string>> = {
  ENOSPC: "its disk is full",
  EDQUOT: "the disk quota is exceeded",
  EFBIG: "the file is too large for its file system",
  EROFS: "its file system is read-only",
  EACCES: "permission denied",
  EPERM: "permission denied",
  ENOENT: "it does not exist",
  ENOTDIR: "a part of the path is not a folder",
  EISDIR: "it is a folder",
  EEXIST: "it already exists",
  EIO: "the disk reported an I/O error",
  EMFILE: "too many open files; raise the limit with ulimit -n",
};

function isLink(path: string): boolean {
  return tryOr(() => lstatSync(path).isSymbolicLink(), false);
}

/** Describes the symbolic link on this path that dangles or loops, if there is one. */
export function brokenLink(path: string): string | undefined {
  for (let part = path; !existsSync(part) && part !== dirname(part); part = dirname(part))
    if (isLink(part)) return `${part} is a broken symbolic link (to ${readlinkSync(part)})`;
  return undefined;
}

/**
 * Errors that do not come from a system call are returned unchanged.
 * @param path named if the error has no path of its own, as after a failed write
 */
export function fileError(error: unknown, action: "read" | "write", path: string): unknown {
  const { code, syscall, message, path: failed = path } = (error ?? {}) as NodeJS.ErrnoException;
  if (code === undefined || syscall === undefined) return error;
  return new RefusedError(`cannot ${action} ${failed}: ${brokenLink(failed) ?? CAUSES[code] ?? message}`);
}

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
