/**
 * The folder in which a joined replica gathers its history, and the switch to the journal there. The folder lies inside the
 * replica's journal folder, the only place where it may write, and its name says how far a switch has got:
 *
 *   history/            a journal with its store, and `gathering.json`
 *   history.complete/   it has all of the replica's records, so the replica's files are to be removed
 *   history.moving/     they are gone, and these are to be moved up
 *   history.replaced/   the replica's former files, until they are deleted
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type MissingHistory, type StateReplicaDurable, substituteRecord } from "@redoubt/protocol";
import { z } from "zod";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { LOCK_FILE_NAME, lockDirectory } from "../../adapters/journal/directory-lock.ts";
import {
  type Journal,
  type JournalExtent,
  openJournal,
  type ReplayedBatch,
  realDisk,
  StretchReader,
} from "../../adapters/journal/index.ts";
import { HISTORY_FOLDERS, STORE_FOLDER } from "../../adapters/store/store-folder.ts";
import { tryOr } from "../../adapters/try-or.ts";
import { isJournalFile } from "../../archive/held-journal.ts";
import { recordCodec } from "../../runtime/record-codec.ts";

const [GATHERING, COMPLETE, MOVING, REPLACED] = HISTORY_FOLDERS;
const NOTE_FILE = "gathering.json";

/** `records`: how many the journal had when it reached the slot `through`. The replica's records follow them. */
const noteSchema = z.object({ identity: z.string(), through: z.int(), records: z.int().optional() });
type Note = z.infer<typeof noteSchema>;

export const gatheringFolder = (journalFolder: string): string => join(journalFolder, GATHERING);

export const readNote = (folder: string): Note | undefined =>
  tryOr(() => noteSchema.parse(JSON.parse(readFileSync(join(folder, NOTE_FILE), "utf8"))), undefined);

export function writeNote(folder: string, { identity, through }: MissingHistory, records?: number): void {
  replaceFile(join(folder, NOTE_FILE), JSON.stringify({ identity, through, records }), { mode: 0o600, flush: true });
}

export const removeFolder = (folder: string): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });

/** Keeps what has been gathered for this history, and nothing else. No thread may be using the folder. */
export function prepareFolder(folder: string, missing: MissingHistory): void {
  const note = readNote(folder);
  // A thread that was terminated has left its lock.
  rmSync(join(folder, LOCK_FILE_NAME), { force: true });
  if (note?.identity === missing.identity && note.through === missing.through) return;
  removeFolder(folder);
  mkdirSync(folder, { mode: 0o700 });
  writeNote(folder, missing);
}

/** Opens the gathered journal for {@link copyLater}. */
export async function appendLater(folder: string, missing: MissingHistory, extent: JournalExtent): Promise<number> {
  let fail: (error: Error) => void = () => undefined;
  const failed = new Promise<never>((_, reject) => {
    fail = reject;
  });
  failed.catch(() => undefined);
  const onShortage = (error: Error | undefined): void => error && fail(error);
  const journal = await openJournal({ directory: folder, mayBeCut: true, onShortage, onFailure: fail });
  try {
    return await Promise.race([copyLater(journal, missing, extent), failed]);
  } finally {
    await journal.close();
  }
}

/**
 * Appends the replica's records that the gathered journal does not have yet. They must be durable.
 * @returns how many there were
 */
export async function copyLater(
  journal: Journal,
  missing: MissingHistory,
  extent: JournalExtent,
  onCopied?: (batch: ReplayedBatch) => Promise<void>,
): Promise<number> {
  const { records } = readNote(journal.directory) ?? {};
  if (records === undefined) throw new Error("the history has not been gathered yet");
  const from = missing.firstRecord + journal.records - records;
  if (journal.records < records || from > extent.records)
    throw new Error("the gathered journal does not fit the replica's");
  const reader = new StretchReader(realDisk, extent);
  for (let number = from; number < extent.records;) {
    const batch = { first: journal.records, payloads: [] as Uint8Array[] };
    for (const read of (await reader.read(number)).payloads.slice(0, extent.records - number)) {
      const substitute = substituteRecord(missing, number);
      const payload = substitute ? recordCodec.encode(substitute) : read;
      if (!payload) throw new CorruptRecordError(`record ${number} of the journal is corrupt`);
      journal.append(payload);
      batch.payloads.push(payload);
      if (isMark(payload)) journal.endSegment();
      number++;
    }
    await Promise.all([journal.sync(), onCopied?.(batch)]);
  }
  return extent.records - from;
}

/** The replica's scrub has to repair it. What has been gathered is sound. */
export class CorruptRecordError extends Error {
  override readonly name = "CorruptRecordError";
}

function isMark(payload: Uint8Array): boolean {
  const record = recordCodec.decode(payload) as StateReplicaDurable;
  return record.kind === "applied" && record.slot.decisions.some(({ kind }) => kind === "marked");
}

function syncFolder(folder: string): void {
  const descriptor = openSync(folder, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function rename(folder: string, from: string, to: string): void {
  renameSync(join(folder, from), join(folder, to));
  syncFolder(folder);
}

/** The replica's journal must be closed, and the gathered one must have all records. From here on, it is the replica's journal. */
export const commitSwitch = (journalFolder: string): void => rename(journalFolder, GATHERING, COMPLETE);

/** Call before the journal is used. It can be interrupted at any point, and needs no free space. */
export function finishSwitch(journalFolder: string): void {
  const pathOf = (...names: string[]): string => join(journalFolder, ...names);
  if (![COMPLETE, MOVING].some((name) => existsSync(pathOf(name)))) return;
  const unlock = lockDirectory(journalFolder);
  try {
    if (existsSync(pathOf(COMPLETE))) {
      if (existsSync(pathOf(STORE_FOLDER))) removeFolder(pathOf(REPLACED));
      if (existsSync(pathOf(STORE_FOLDER))) renameSync(pathOf(STORE_FOLDER), pathOf(REPLACED));
      for (const name of readdirSync(journalFolder).filter(isJournalFile))
        if (!tryOr(() => renameSync(pathOf(name), pathOf(REPLACED, name)) ?? true, false)) rmSync(pathOf(name));
      syncFolder(journalFolder);
      rename(journalFolder, COMPLETE, MOVING);
    }
    for (const name of existsSync(pathOf(MOVING)) ? readdirSync(pathOf(MOVING)) : [])
      if (name !== NOTE_FILE && name !== LOCK_FILE_NAME) renameSync(pathOf(MOVING, name), pathOf(name));
    syncFolder(journalFolder);
    removeFolder(pathOf(MOVING));
  } finally {
    unlock();
  }
}

/** Deleting large files takes a while, so it is left until the replica serves again. */
export const removeReplaced = (journalFolder: string): Promise<void> =>
  rm(join(journalFolder, REPLACED), { recursive: true, force: true, maxRetries: 3 });
