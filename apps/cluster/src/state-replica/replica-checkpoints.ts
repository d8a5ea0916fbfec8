/** A replica's checkpoints, which include the index of confidential values. */
import type { StateReplicaDurable } from "@redoubt/protocol";
import type { Logger } from "pino";
import type { ConfidentialTexts } from "../acceptance-test-server/confidential-texts.ts";
import type { CheckpointOptions } from "../runtime/checkpoints/checkpoints.ts";

/** Identifies a replica's checkpoint state and the core's format. Increment the number when the format changes. */
const CHECKPOINT_OWNER = "state-replica 6";
/** A checkpoint writes only the rows that have changed, so its interval does not grow with the journal. */
const CHECKPOINT_RECORDS = 4_000;

/** The index is fed only from the journal, on replay and on append. */
function noteStored(confidential: ConfidentialTexts, record: StateReplicaDurable): void {
  if (record.kind === "accepted" || record.kind === "fetched") confidential.stored(record.batch);
  else if (record.kind === "applied") confidential.decided(record.slot.decisions);
  else if (record.kind === "erased") confidential.erased(record.number);
}

/** @param indexDigest identifies the confidential fields */
export const replicaCheckpoints = (
  indexDigest: string,
  confidential: ConfidentialTexts,
  log: Logger,
): CheckpointOptions => ({
  owner: `${CHECKPOINT_OWNER} ${indexDigest}`,
  fewestRecords: CHECKPOINT_RECORDS,
  everyRecords: CHECKPOINT_RECORDS,
  companion: {
    recorded: (record) => noteStored(confidential, record as StateReplicaDurable),
    save: () => confidential.save(),
    restore: (parts) => confidential.restore(parts),
  },
  onSaved: (saved) => log.debug(saved, "checkpoint"),
  onFailure: (error) => log.warn({ error: error.message }, "a checkpoint could not be written"),
});
