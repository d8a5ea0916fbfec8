/**
 * Starts a checkpointed core from its disk: from its snapshot if it has one, from any checkpoint or from none, followed by the later records. The
 * resulting state must be the same either way, and this is occasionally verified on the spot.
 */
import { type Checkpoint, DAMAGED, MemoryRows } from "@redoubt/protocol";
import type { Disk, SavedCheckpoint } from "./disk.ts";
import type { HostCore, HostPlan } from "./host.ts";
import type { SeededRandom } from "../random.ts";

const REPLAY_BATCH_MAX = 64;
/** Share of the starts from a checkpoint that are compared with one from the whole journal. */
const COMPARED_STARTS = 0.3;

/**
 * Picks the newest checkpoint, an older one or none. On a corrupt disk, usually the newest that avoids the corruption.
 */
export function drawCheckpoint(disk: Disk, random: SeededRandom): SavedCheckpoint | undefined {
  const { checkpoints } = disk;
  if (disk.hasDamage && random.chance(0.7)) return disk.readableCheckpoints.at(-1);
  const drawn = random.chance(0.5) ? checkpoints.at(-1) : [undefined, ...checkpoints][random.below(4)];
  return drawn ?? (disk.isCut ? checkpoints[0] : undefined);
}

export function* startInputs(
  disk: Disk,
  checkpoint: Checkpoint | undefined,
  random: SeededRandom,
): Generator<{ readonly kind: string }> {
  if (checkpoint) {
    const restore = { kind: "restore", checkpoint: checkpoint.parts, through: checkpoint.through };
    yield restore;
  }
  for (let first = checkpoint?.through ?? disk.shelf.base?.from ?? 0; first < disk.records.length;) {
    const count = Math.min(disk.records.length - first, 1 + random.below(REPLAY_BATCH_MAX));
    const numbers = Array.from({ length: count }, (_, index) => first + index);
    const records = numbers.map((number) => (disk.isDamaged(number) ? DAMAGED : disk.current(number)));
    const damaged = numbers.find((number) => disk.isDamaged(number));
    // A checkpoint past the corruption would have been used instead of an older one, had its file been intact.
    if (damaged !== undefined) disk.dropCheckpointsBeyond(damaged);
    const replay = { kind: "replay", first, records };
    yield replay;
    first += count;
  }
  const start = { kind: "start", durable: [] };
  yield start;
}

/**
 * Throws if a core just started from a checkpoint differs from one that replays the whole journal after the same
 * `first` inputs.
 */
export function compareWithReplay(
  { core, rows }: { readonly core: HostCore; readonly rows: MemoryRows },
  { create, isSameState }: HostPlan,
  disk: Disk,
  random: SeededRandom,
  first: readonly { readonly kind: string }[],
): void {
  if (!isSameState || disk.hasDamage || disk.shelf.base || !random.chance(COMPARED_STARTS)) return;
  const replayed = new MemoryRows();
  const other = create(0, replayed);
  for (const input of [...first, ...startInputs(disk, undefined, random)]) other.step({ ...input, now: 0, wall: 0 });
  const [one, two] = [core.checkpoint?.(), other.checkpoint?.()];
  if (one && two && !isSameState({ ...one, rows }, { ...two, rows: replayed }))
    throw new Error("restoring a checkpoint gave a different state from replaying the journal");
}
