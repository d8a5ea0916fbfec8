/** When a primary or standby regulator writes checkpoints. */
import { convertRegulatorCheckpoint } from "@redoubt/protocol";
import type { Journal } from "../adapters/journal/index.ts";
import { type CheckpointOptions, keepCheckpoint } from "../runtime/checkpoints/checkpoints.ts";
import { createHasher } from "../runtime/hasher.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { LogUpkeep } from "./log-upkeep.ts";

/** Identifies a regulator's checkpoint state and the core's format. Increment the number when the format changes. */
const CHECKPOINT_OWNER = "traffic-regulator 2";
/** Up to data format 18. */
const FORMER_OWNER = "traffic-regulator 1";
/** Records between small checkpoints, at most: few enough that a restart replays them within half a second. */
const CHECKPOINT_RECORDS = 16_000;
/** A standby's journal is short even if its first snapshot was large. */
const CHECKPOINT_RECORDS_MIN = 4_000;
/** A checkpoint holds all cached replies and pauses requests, so the interval grows with the journal. */
const CHECKPOINT_GROWTH_SHARE = 8;
/** Large replies make a checkpoint large. This keeps its cost near that of the records. */
const CHECKPOINT_BYTES_PER_RECORD = 1024;

/** Each file is replaced atomically by one of the same name, so a crash leaves the rest to the next start. */
export async function migrateCheckpoints(journal: Journal): Promise<void> {
  for (;;) {
    const former = await journal.loadCheckpoint(FORMER_OWNER);
    if (!former) return;
    // The first part only counts the others.
    const parts = convertRegulatorCheckpoint(createHasher(), former.parts.slice(1));
    await keepCheckpoint(journal, CHECKPOINT_OWNER, { through: former.through, parts });
  }
}

export const checkpointOptions = ({ log }: Pick<ServerProcess, "log">, upkeep?: LogUpkeep): CheckpointOptions => ({
  erasures: () => upkeep?.erasures ?? 0,
  onErased: (erasures) => upkeep?.erased(erasures),
  owner: CHECKPOINT_OWNER,
  everyRecords: CHECKPOINT_RECORDS,
  fewestRecords: CHECKPOINT_RECORDS_MIN,
  growthShare: CHECKPOINT_GROWTH_SHARE,
  bytesPerRecord: CHECKPOINT_BYTES_PER_RECORD,
  onSaved: (saved) => {
    log.info(saved, "checkpoint");
    upkeep?.saved(saved.through);
  },
  onFailure: (error) => log.warn({ error: error.message }, "checkpoint failed"),
});
