/**
 * The limits that several components share. Their relations are checked when this file is loaded. Sizes are bytes of
 * UTF-8 and durations milliseconds.
 * @limit Sizes
 */
export const LIMITS = {
  /** Input of one request; a larger one gets 413 `too-large`. */
  inputBytesMax: 256 * 1024,
  /** One reply; a larger one gets 422 `limit-exceeded`. */
  replyBytesMax: 256 * 1024,
  /** One stored object; a larger one gets 422 `limit-exceeded`. */
  objectBytesMax: 256 * 1024,
  /** Payload of one effect. */
  effectBytesMax: 64 * 1024,
  /** Nesting depth of a reply or a stored object. */
  valueDepthMax: 128,
  /** Objects that one request may name through its input, or through one reference. */
  objectsPerRequestMax: 512,
  /** Objects and index pages that one request may read, and that it may write. */
  versionsPerChangeMax: 2048,
  /** Object names in one state change, in total. */
  namesPerChangeBytesMax: 512 * 1024,
  /** Data that one request with queries or references may read. */
  scopeBytesMax: 3 * 1024 * 1024,
  /** Keys and values that the queries of a read return, if an execution server runs it. */
  pinResultsBytesMax: 768 * 1024,
  /** Query: rows on one page, and values in one filter. @limit Contracts and queries */
  queryRowsMax: 500,
  /** Query: rows on a page whose size is not given. @limit Contracts and queries */
  queryRowsDefault: 100,
  /**
   * Query: rows that an offset may skip, and the largest count over a range. Cursors have no such limit.
   * @limit Contracts and queries
   */
  queryOffsetMax: 10_000,
  /** One encoded state change. */
  changeBytesMax: 3 * 1024 * 1024,
  /** Requests in one batch. @limit Replication */
  batchEntriesMax: 256,
  /** Size of a batch with more than one request. @limit Replication */
  batchBytesMax: 128 * 1024,
  /** One message frame between servers. @limit Replication */
  frameBytesMax: 4 * 1024 * 1024,
  /** Idempotency key. */
  idempotencyKeyBytesMax: 256,
  /** Idempotency window: how long after admission a retry returns the stored reply. @limit Retention */
  idempotencyWindowMs: 24 * 60 * 60 * 1000,
  /**
   * Idempotency windows for which request IDs are indexed in memory. After the first, a retry gets 410 `key-expired`.
   * @limit Retention
   */
  idempotencyWindowsKept: 7,
  /** Requests per client in one idempotency window; more get 429 `quota-used-up`. @limit Rate limits */
  requestsPerClientPerWindowMax: 20_000_000,
  /** Idempotency keys of writes within one window, of all clients together. */
  idempotencyKeysMax: 32_000_000,
  /** Object name. */
  objectNameBytesMax: 512,
  /**
   * Pending and queued requests in the cluster; beyond that the heaviest callers get 429 `too-many-requests`.
   * @limit Rate limits
   */
  pendingRequestsMax: 4096,
  /** Pending and queued requests per caller; more get 429 `too-many-requests`. @limit Rate limits */
  pendingRequestsPerClientMax: 1024,
  /** Changes per sender that a replica buffers while an earlier change is missing. @limit Replication */
  heldChangesMax: 4096,
  /** Uncommitted changes that a replica holds before it refuses new ones. @limit Replication */
  unlabelledChangesMax: 16_384,
  /** Execution deadline of an operation that sets no `deadlineMs`. @limit Execution */
  defaultDeadlineMs: 2_000,
  /** Hold time for review: default. @limit Quarantine */
  defaultHoldMs: 60 * 60 * 1000,
  /** Hold time for review: the shortest that a contract may set. @limit Quarantine */
  holdMsMin: 1_000,
  /** Hold time for review: the longest that a contract may set. @limit Quarantine */
  holdMsMax: 12 * 60 * 60 * 1000,
  /** Age of a gap in an execution server's serial numbers at which the masters open a new epoch. @limit Replication */
  gapMs: 200,
  /** Time after which a replica reports an uncommitted change again. @limit Replication */
  unlabelledMs: 500,
} as const;

/** Characters of the reason that an administrator gives for a change. */
export const REASON_LENGTH = { min: 3, max: 500 } as const;

const relations: readonly [boolean, string][] = [
  [LIMITS.changeBytesMax < LIMITS.frameBytesMax, "a state change must fit into a frame"],
  [
    LIMITS.inputBytesMax + LIMITS.replyBytesMax + LIMITS.objectBytesMax < LIMITS.changeBytesMax,
    "a small change must fit",
  ],
  [
    LIMITS.pendingRequestsMax < LIMITS.unlabelledChangesMax,
    "replicas must be able to hold every request that the regulator admits",
  ],
  [2 * LIMITS.holdMsMax <= LIMITS.idempotencyWindowMs, "the reply of a released request must still be retained"],
  [LIMITS.pendingRequestsPerClientMax < LIMITS.pendingRequestsMax, "one client must not fill L3"],
];
for (const [holds, why] of relations) if (!holds) throw new Error(`limits: ${why}`);
