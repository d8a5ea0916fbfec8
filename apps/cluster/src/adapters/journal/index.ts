/** The append-only journal of a server: see journal.ts for what it promises and segment-format.ts for how it lies on disk. */
export { type JournalDisk, realDisk } from "./disk.ts";
export { Journal, openJournal } from "./journal.ts";
export type { JournalOptions } from "./options.ts";
export { readJournalDirectory } from "./recovery.ts";
export { locateRecord, type RecordLocation } from "./segments/locate-record.ts";
export { JournalDamagedError } from "./segments/segment-load.ts";
export { type JournalExtent, type JournalStretch, StretchReader } from "./segments/stretch-reader.ts";
export type { Durability } from "./staging.ts";
