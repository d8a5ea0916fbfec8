/**
 * Diagnoses a failed start from the processes and the disk. The message that the operator needs is in one of twenty log
 * files, or was never written because the disk is full.
 */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync, statfsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { RefusedError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";

/** Below this, databases and journals cannot grow any more. */
const FREE_BYTES_MIN = 16 * 1024 * 1024;
/** Five databases and the first journals of the default cluster. */
const FIRST_START_BYTES = 400 * 1024 * 1024;
const TAIL_BYTES = 64 * 1024;
const CAUSE_CHARACTERS_MAX = 400;
/** Matches the output of a process that exited before its logger was set up. */
const UNCAUGHT = /^(\w*Error\b.*|.*\bcannot execute\b.*|.*: not found)$/;
const NO_SPACE = /ENOSPC|EDQUOT|No space left on device|Disk quota exceeded/i;

/** The space available to this user on the folder's file system. */
function freeBytes(folder: string): number {
  if (!existsSync(folder)) return freeBytes(dirname(folder));
  const { bavail, bsize } = statfsSync(folder);
  return bavail * bsize;
}

/** Refuses to start without enough free disk space; a new cluster needs more, for its databases. */
export function checkFreeSpace(data: string, isNew: boolean): void {
  if (freeBytes(data) < FREE_BYTES_MIN) throw new RefusedError(fullDiskText(data));
  if (isNew && freeBytes(data) < FIRST_START_BYTES)
    throw new RefusedError(
      `the disk of ${data} has ${megabytes(freeBytes(data))} MB free, and a new cluster needs ${megabytes(FIRST_START_BYTES)}: free some space`,
    );
}

const megabytes = (bytes: number): number => Math.floor(bytes / 1024 / 1024);

const fullDiskText = (data: string): string =>
  `the disk of ${data} is full (${megabytes(freeBytes(data))} MB free): free some space`;

interface Complaint {
  readonly at: number;
  readonly isFatal: boolean;
  readonly text: string;
}

/** Turns a system error into a message that names the folder and the remedy. */
export function systemFailure(error: unknown, data: string): string | undefined {
  const { code, path } = (error ?? {}) as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT") return fullDiskText(data);
  if (code === "EROFS") return `${path ?? data} is on a read-only file system`;
  if (code !== "EACCES" && code !== "EPERM") return undefined;
  const what = path === undefined ? `processes of the cluster of ${data}` : path;
  return `this user has no permission for ${what}: run the command as the owner of ${data}, or choose another folder with --data`;
}

/** The first fatal log entry since the start, else the first error; undefined if there is neither. */
export function startFailureCause(data: string, since: number): string | undefined {
  if (freeBytes(data) < FREE_BYTES_MIN) return fullDiskText(data);
  const { logs } = dataLayout(data);
  const files = existsSync(logs) ? readdirSync(logs).filter((file) => file.endsWith(".log")) : [];
  const complaints = files.flatMap((file) => complaintsIn(join(logs, file), since)).sort((a, b) => a.at - b.at);
  if (complaints.some(({ text }) => NO_SPACE.test(text))) return fullDiskText(data);
  const worst = complaints.find(({ isFatal }) => isFatal) ?? complaints[0];
  return worst?.text;
}

/** A process's last fatal log entry since the start, else its last error. */
export function lastErrorOf(data: string, name: string, since: number): string | undefined {
  if (freeBytes(data) < FREE_BYTES_MIN) return fullDiskText(data);
  const file = join(dataLayout(data).logs, `${name}.log`);
  const complaints = existsSync(file) ? complaintsIn(file, since) : [];
  return (complaints.findLast(({ isFatal }) => isFatal) ?? complaints.at(-1))?.text;
}

function complaintsIn(file: string, since: number): Complaint[] {
  const { text, changedAt } = tailOf(file);
  if (changedAt < since) return [];
  const name = basename(file, ".log");
  return text.split("\n").flatMap((line): Complaint[] => {
    if (!line.startsWith("{"))
      return UNCAUGHT.test(line) ? [{ at: changedAt, isFatal: true, text: `${name}: ${sentence(line, "")}` }] : [];
    try {
      const entry = JSON.parse(line) as { level?: string; time?: string; msg?: string; error?: unknown };
      const at = Date.parse(entry.time ?? "");
      const isFatal = entry.level === "fatal";
      if (!(isFatal || entry.level === "error") || !(at >= since)) return [];
      return [{ at, isFatal, text: `${name}: ${sentence(entry.msg, entry.error)}` }];
    } catch {
      return []; // The first line of a log's tail may be partial, as may the last line of a killed process.
    }
  });
}

/** Uses only the first line of a stack trace, which holds the message. */
function sentence(message: unknown, error: unknown): string {
  const cause = typeof error === "string" ? (error.split("\n")[0] ?? "") : "";
  return `${message}${cause === "" ? "" : `: ${cause}`}`.slice(0, CAUSE_CHARACTERS_MAX);
}

function tailOf(file: string): { text: string; changedAt: number } {
  const descriptor = openSync(file, "r");
  try {
    const { size, mtimeMs } = fstatSync(descriptor);
    const bytes = Buffer.alloc(Math.min(size, TAIL_BYTES));
    const read = readSync(descriptor, bytes, 0, bytes.length, size - bytes.length);
    return { text: bytes.toString("utf8", 0, read), changedAt: mtimeMs };
  } finally {
    closeSync(descriptor);
  }
}
