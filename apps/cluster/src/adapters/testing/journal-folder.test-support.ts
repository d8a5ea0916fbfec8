/** A new folder for the journal of each test of a file; journals opened in it are closed when the test is over. */
import { join } from "node:path";
import { afterEach } from "vitest";
import { type Journal, type JournalOptions, openJournal } from "../journal/index.ts";
import { useScratch } from "./scratch.test-support.ts";

export interface JournalFolder {
  /** The current test's journal folder, which does not exist yet. */
  readonly directory: string;
  /** Closes the journal after the test. */
  opened(journal: Journal): Journal;
  open(options?: Partial<JournalOptions>): Promise<Journal>;
}

export function useJournalFolder(segmentBytes = 65_536): JournalFolder {
  const journals: Journal[] = [];
  const scratch = useScratch();
  afterEach(async () => {
    for (const journal of journals.splice(0)) await journal.close();
  });
  const folder: JournalFolder = {
    get directory() {
      return join(scratch.path, "journal");
    },
    opened(journal) {
      journals.push(journal);
      return journal;
    },
    open: (options) => openJournal({ directory: folder.directory, segmentBytes, ...options }).then(folder.opened),
  };
  return folder;
}
