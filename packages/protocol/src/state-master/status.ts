/** What a master's process reads from its core for health reports. */
import type { MasterCommand } from "./commands.ts";
import { PART_BYTES_MAX } from "./metadata/checkpoint-blocks.ts";
import type { MetadataState } from "./metadata/metadata-state.ts";
import type { Paxos } from "./paxos/index.ts";
import type { RowBacklog } from "./row-backlog.ts";
import type { StateMasterStatus } from "./types.ts";

export function statusOf(
  paxos: Paxos<MasterCommand>,
  { outcomes, heads }: MetadataState,
  rows: RowBacklog,
): StateMasterStatus {
  const { identity, isVoter, masters, truncatedThrough, snapshotBytes, snapshotProgress, lag } = paxos;
  const progress = snapshotProgress && {
    doneBytes: snapshotProgress.done * PART_BYTES_MAX,
    totalBytes: snapshotProgress.parts * PART_BYTES_MAX,
  };
  return {
    identity,
    isVoter,
    seats: masters.seats.map(({ server }) => server),
    truncatedThrough,
    snapshotBytes,
    lag,
    snapshotProgress: progress,
    rowsAfter: rows.after,
    isCopying: rows.isCopying,
    outcomes: outcomes.stored,
    lacksOutcomes: !outcomes.isComplete,
    objects: heads.size,
  };
}
