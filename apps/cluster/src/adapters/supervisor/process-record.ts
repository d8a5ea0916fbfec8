/**
 * The record of each cluster process: DATA/run/<name>.json.
 *
 * It is written to a temporary file and renamed, so readers never see a partial record. It states which process was
 * started under a name; whether that process is still alive is checked with the kernel each time (process-identity.ts).
 */
import { replaceFile } from "../disk/replace-file.ts";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { tryWrite } from "../disk/file-systems.ts";
import { tryOr } from "../try-or.ts";
import type { Enclosure } from "./enclosure.ts";
import { isSameProcess, ownProcessIdentity, type ProcessIdentity } from "./process-identity.ts";

/** One started process. */
export interface ProcessRecord extends ProcessIdentity {
  readonly name: string;
  /** ISO 8601, UTC. */
  readonly startedAt: string;
  readonly enclosure?: Enclosure;
}

const NAME = /^[a-z0-9]([a-z0-9.-]{0,94}[a-z0-9])?$/;
const SUFFIX = ".json";

/** Throws RangeError unless the name is safe in a file name: 1 … 96 of a-z, 0-9, "-" and ".". */
export function checkProcessName(name: string): string {
  if (!NAME.test(name)) {
    throw new RangeError(`process name is ${JSON.stringify(name)}, expected 1 … 96 of a-z, 0-9, "-", "."`);
  }
  return name;
}

function recordPath(runDirectory: string, name: string): string {
  return join(runDirectory, checkProcessName(name) + SUFFIX);
}

/** Replaces the record of that name. */
export function writeProcessRecord(runDirectory: string, record: ProcessRecord): void {
  const options = { mode: 0o644, folderMode: 0o777, isShared: true };
  replaceFile(recordPath(runDirectory, record.name), `${JSON.stringify(record)}\n`, options);
}

/** Records the calling process under a name, for processes started by a user instead of a supervisor. */
export function recordOwnProcess(runDirectory: string, name: string): ProcessRecord {
  const startedAt = new Date(Date.now() - process.uptime() * 1_000).toISOString();
  const record = { ...ownProcessIdentity(), name, startedAt };
  writeProcessRecord(runDirectory, record);
  return record;
}

function parseRecord(text: string, name: string): ProcessRecord | undefined {
  const value = tryOr(() => JSON.parse(text) as Partial<Record<keyof ProcessRecord, unknown>> | null, null);
  if (typeof value !== "object" || value === null) return undefined;
  const { pid, startTicks, bootId, startedAt } = value;
  const isWhole =
    value.name === name &&
    Number.isSafeInteger(pid) &&
    (pid as number) > 0 &&
    typeof startTicks === "number" &&
    typeof bootId === "string" &&
    typeof startedAt === "string";
  return isWhole ? (value as ProcessRecord) : undefined;
}

/** The record with this name; undefined if it is missing or invalid. */
export function readProcessRecord(runDirectory: string, name: string): ProcessRecord | undefined {
  try {
    return parseRecord(readFileSync(recordPath(runDirectory, name), "utf8"), name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** All records in the folder, by name; other files there are left alone. An absent folder has none. */
export function listProcessRecords(runDirectory: string): ProcessRecord[] {
  let files: string[];
  try {
    files = readdirSync(runDirectory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
  const names = files.filter((file) => file.endsWith(SUFFIX)).map((file) => basename(file, SUFFIX));
  const records = names.filter((name) => NAME.test(name)).map((name) => readProcessRecord(runDirectory, name));
  return records.filter((record) => record !== undefined).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Removes the record only if it still refers to this process, so that a successor's record is kept. */
export function removeProcessRecord(runDirectory: string, record: ProcessRecord): void {
  const current = readProcessRecord(runDirectory, record.name);
  if (current?.pid !== record.pid || current.startTicks !== record.startTicks) return;
  tryWrite(() => rmSync(recordPath(runDirectory, record.name), { force: true }));
}

/** True if the recorded process is running: the pid exists, is not a zombie, and has the recorded start time. */
export function isAlive(record: ProcessRecord): boolean {
  return isSameProcess(record);
}
