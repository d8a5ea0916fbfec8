/** A server's append-only journal. journal.ts states its guarantees, and segment-format.ts describes the files. */
export { CheckpointDamagedError } from "./checkpoint-files.ts";
export { type JournalDisk, realDisk } from "./disk.ts";
export { Journal, openJournal, type ReplayedBatch } from "./journal.ts";
export type { JournalOptions } from "./options.ts";
export { readJournalDirectory } from "./recovery.ts";
export { locateRecord, type RecordLocation } from "./segments/locate-record.ts";
export { JournalDamagedError } from "./segments/segment-load.ts";
export { type JournalExtent, type JournalStretch, StretchReader } from "./segments/stretch-reader.ts";
export { DROPPED_SUFFIX, SnapshotFolder } from "./snapshot-files.ts";
export type { Durability } from "./staging.ts";
