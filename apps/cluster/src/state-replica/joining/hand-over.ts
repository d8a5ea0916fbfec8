/**
 * Hands a replica's work over to a second core, which runs on the gathered journal. The replica keeps serving while its
 * successor loads and follows its records. Messages then wait only for the last few records and the renaming of the files,
 * however large the data is, so the group needs no spare replica for it.
 */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { MissingHistory } from "@redoubt/protocol";
import { STORE_FOLDER } from "../../adapters/store/store-folder.ts";
import type { OpenReplica } from "../open-replica.ts";
import { commitSwitch, copyLater, finishSwitch, gatheringFolder } from "./gathered-journal.ts";

const POLL_MS = 50;
/** So few records are copied and replayed in a moment. */
const LAST_RECORDS_MAX = 100;
/** The successor usually gains quickly, because it tests nothing. */
const ROUNDS_MAX = 20;

export interface HandOverParts {
  readonly journalFolder: string;
  readonly replica: () => OpenReplica;
  /** Replays the journal in this folder, but does not start the core. */
  readonly load: (folder: string) => Promise<OpenReplica>;
  /** Starts the successor and gives it the messages. Without one, it opens whichever journal is in place. */
  readonly serve: (successor?: OpenReplica) => Promise<void>;
  readonly holdMessages: (isHeld: boolean) => void;
}

/**
 * @param isCurrent false once the replica lacks other history than was gathered
 * @throws with the replica serving, on its old journal unless the new one was already complete
 * @returns for how many milliseconds messages were held
 */
export async function handOver(
  parts: HandOverParts,
  missing: MissingHistory,
  isCurrent: () => boolean,
): Promise<number> {
  const { journalFolder } = parts;
  const [old, folder] = [parts.replica(), gatheringFolder(journalFolder)];
  const next = await parts.load(folder);
  const follow = async (): Promise<number> => {
    const { extent } = old.journal;
    // A power cut must not take back what is copied.
    await old.journal.sync();
    return copyLater(next.journal, missing, extent, (batch) => next.driver.replayMore(batch));
  };
  let heldAt: number | undefined;
  let successor: OpenReplica | undefined;
  try {
    while (next.isStarting()) await pause(POLL_MS);
    for (let round = 0; round < ROUNDS_MAX && (await follow()) > LAST_RECORDS_MAX; round++);
    await next.journal.moveTo(journalFolder, async () => {
      // The horizon may have passed the snapshot, and taken records that are still to be copied.
      if (!isCurrent()) throw new Error("the replica's journal has changed meanwhile");
      heldAt = performance.now();
      parts.holdMessages(true);
      old.driver.halt();
      await old.journal.sync();
      await Promise.all([follow(), old.close()]);
      await next.store.moveTo(join(journalFolder, STORE_FOLDER), () => {
        commitSwitch(journalFolder);
        finishSwitch(journalFolder);
      });
    });
    successor = next;
  } finally {
    if (!successor) await next.close().catch(() => undefined);
    if (heldAt !== undefined) {
      await old.close().catch(() => undefined);
      await parts.serve(successor);
      parts.holdMessages(false);
    }
  }
  return Math.round(performance.now() - (heldAt as number));
}
