/** Times and bounds of the consensus machine (docs/internals/protocol.md §8). Only liveness depends on them. */
export const PAXOS_LIMITS = {
  /** A follower that heard nothing from a leader for this long, plus up to as much again at random, asks for votes. */
  electionTimeoutMs: 150,
  /**
   * A leader that timed out but then responds was only busy, and will be again. Each master that gave up on it doubles
   * its timeout, up to this multiple of {@link electionTimeoutMs}. The factor halves with each half-life.
   */
  backoffFactorMax: 16,
  backoffHalfLifeMs: 30_000,
  heartbeatMs: 50,
  /** A leader that is idle this long announces a lower heartbeat rate, and its followers scale their timeouts. */
  restAfterMs: 2_000,
  restingHeartbeatMs: 500,
  /** Retransmission interval for unanswered election and accept messages. */
  resendMs: 100,
  /** A leader steps down if no majority has responded for this long. */
  contactLostMs: 1_500,
  /** A follower asks for the same missing slots at most this often. */
  catchUpMs: 50,
  /** How often the decided slot is journalled. This only saves work after a restart and lets memory be freed. */
  checkpointMs: 500,
  /** Slots proposed and not yet decided. */
  windowSlots: 64,
  batchCommandsMax: 1024,
  /** Sum of command sizes in one slot; a single larger command still gets a slot of its own. */
  batchBytesMax: 256 * 1024,
  /** Sum of command sizes in one message, with the same exception. */
  messageBytesMax: 1024 * 1024,
  /** Commands waiting for a slot; more are dropped and asked for again by whoever needs them. */
  queuedCommandsMax: 65_536,
  /** Decided entries kept for a peer that missed some; one that missed more gets a snapshot. */
  keptSlotsMax: 2_048,
  keptBytesMax: 16 * 1024 * 1024,
  /** Those of them that a checkpoint holds. */
  checkpointBytesMax: 4 * 1024 * 1024,
  /** Journals are truncated this many slots at a time, at a multiple of `markRecords` records. */
  truncateSlots: 256,
  markRecords: 256,
  /** Pause between two parts of a snapshot: with parts of 256 KiB at most 64 MiB/s. */
  snapshotPauseMs: 4,
  /** Retry interval for an unanswered request for a snapshot part. It grows if the source is slow. */
  snapshotResendMs: 200,
  snapshotResendMsMax: 1_000,
  /** A source that is silent for this long is abandoned for the next offer. */
  snapshotLostMs: 2_000,
  /** A snapshot nobody fetches from any more is dropped. */
  snapshotKeptMs: 30_000,
  /** A master that lost its journal votes again once it lags by at most this many slots. */
  admissionSlots: 64,
  /** Servers outside the membership that a leader sends to. */
  strangersMax: 16,
  /** A new leader keeps its entries this long for those of them that have yet to find it. */
  strangersWaitMs: 3_000,
} as const;

if (PAXOS_LIMITS.heartbeatMs * 2 >= PAXOS_LIMITS.electionTimeoutMs) {
  throw new Error("limits: one lost heartbeat must not start an election");
}
if (PAXOS_LIMITS.restingHeartbeatMs * 2 >= PAXOS_LIMITS.contactLostMs) {
  throw new Error("limits: one lost answer must not end a leader's term");
}
if (PAXOS_LIMITS.batchBytesMax > PAXOS_LIMITS.messageBytesMax) throw new Error("limits: a batch must fit a message");
if (PAXOS_LIMITS.admissionSlots >= PAXOS_LIMITS.keptSlotsMax) {
  throw new Error("limits: a joining master must be able to fetch the last entries");
}
