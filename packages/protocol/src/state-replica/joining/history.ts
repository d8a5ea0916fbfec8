/**
 * How a replica that joined from a snapshot gets its history (docs/internals/protocol.md §10). A second core, the *gatherer*, replays the
 * stream up to the snapshot's slot into a journal of its own. The replica's later records are appended to that journal,
 * which then replaces the replica's. The result is an ordinary journal with the same identity and the same commitments.
 */
import type { AnyMessage, Slot, StreamMessage } from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import { STREAM_SILENCE_MS } from "../../stream-silence.ts";
import type { Replica, Step } from "../context.ts";
import { skipRanges } from "../storage/snapshot.ts";
import type { AbandonedRecords, StateReplicaDurable } from "../types.ts";

/** Slots that the gatherer keeps queued. Later ones tell it which survivors were aborted after all. */
const QUEUED_SLOTS = 2_048;
/** Longer than the masters' pause between two answers. */
const ASK_PAUSE_MS = 15;
/** A lookup in a master's database may take this long. */
const ANSWER_MS = 4 * STREAM_SILENCE_MS;

/** What a replica lacks. The gatherer starts over if any of it changes. */
export interface MissingHistory {
  readonly through: Slot;
  readonly identity: string;
  /** The replica's first record after the snapshot. */
  readonly firstRecord: RecordNumber;
  readonly abandoned: readonly AbandonedRecords[];
}

export function missingHistory({ store, journal: { identity, abandoned } }: Replica): MissingHistory | undefined {
  const base = store.lacksHistory ? store.snapshot?.base : undefined;
  return base && { through: base.horizon.slot, identity, firstRecord: base.through, abandoned };
}

export const gathererSettings = ({ through, identity }: MissingHistory) =>
  ({ gathersThrough: through, journalIdentity: identity, keepsEverything: true, hostsAcceptanceTests: false }) as const;

/** The gatherer asks one master at a time, and turns to the next if that one does not answer. */
export function askForHistory({ stream, masters }: Replica, step: Step): void {
  const after = stream.coveredThrough;
  const isFull = stream.slots.size >= QUEUED_SLOTS;
  stream.followAt = step.now + (isFull ? STREAM_SILENCE_MS : ANSWER_MS);
  const master = isFull ? undefined : masters[stream.nextMaster++ % masters.length];
  if (master) put(step, send("state-master", master, { kind: "follow", after, restarted: false, historyAfter: after }));
}

/** Call with a master's answer, before it is queued. */
export function heardHistory({ stream, masters }: Replica, step: Step, from: string, { through }: StreamMessage): void {
  if (through <= stream.coveredThrough) return;
  stream.nextMaster = Math.max(0, masters.indexOf(from));
  stream.followAt = step.now + ASK_PAUSE_MS;
}

/** Whether the gatherer should get a message that the replica has received. */
export const concernsGatherer = (message: AnyMessage): boolean =>
  message.kind === "stream"
    ? message.isHistory === true
    : message.kind === "changes" || message.kind === "snapshotBytes" || message.kind === "erasureRoots";

/** Whether the replica passes this message of its gatherer on. The gatherer may only read. */
export const isSentForGatherer = ({ kind }: AnyMessage): boolean =>
  kind === "follow" || kind === "fetchChanges" || kind === "fetchSnapshotBytes" || kind === "askErasureRoots";

/** The record that stands in the gathered journal for one of the replica's, if that cannot be copied as it is. */
export function substituteRecord(
  { identity, abandoned }: MissingHistory,
  number: RecordNumber,
): StateReplicaDurable | undefined {
  // The record after an abandoned range names that range by the old numbers.
  const isLeftOut = skipRanges(abandoned, number) !== number || abandoned.some(({ through }) => through === number);
  return isLeftOut ? { kind: "identity", identity } : undefined;
}
