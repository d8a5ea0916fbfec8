/**
 * Sandbox violations by application code (drills A19, A29, A30). They are seen either by the worker's own monitor,
 * which shares memory with that code and can be disabled by it, or by the kernel, which cannot (ADR 0015).
 */
export const attemptActs = [
  "read-file",
  "write-file",
  /** A connection, a listening socket, a datagram or a DNS lookup. */
  "network",
  /** A connection to one of the cluster's own databases. */
  "database",
  /** Starting another program. */
  "process",
  /** A signal to a process that is not its own. */
  "signal",
  "environment",
  /** A thread beyond the limit, or one that would not be confined. */
  "thread",
  "native-code",
  /** The kernel's system call filter killed the process. */
  "system-call",
  /** CPU use while no request was running. */
  "computation",
] as const;

export type AttemptAct = (typeof attemptActs)[number];

/** What detected an attempt: the monitor inside the worker, the execution server's driver, or the kernel. */
export const attemptWitnesses = ["worker", "shell", "kernel"] as const;
export type AttemptWitness = (typeof attemptWitnesses)[number];

/** An execution server's report of an attempt in one of its workers. */
export interface AttemptReport {
  /** Milliseconds since 1970, on the server's clock. */
  readonly at: number;
  readonly act: AttemptAct;
  /** A path, an address or a name. At most {@link ATTEMPT_TARGET_LENGTH_MAX} characters. */
  readonly target: string;
  readonly witness: AttemptWitness;
  /** Operation and request in which it happened, where that is known. */
  readonly operation: string | null;
  readonly requestId: string | null;
  /** Number of identical attempts in this report. */
  readonly count: number;
}

export const ATTEMPT_TARGET_LENGTH_MAX = 200;
/** Maximum number of distinct attempts in one report. */
export const ATTEMPTS_PER_REPORT_MAX = 32;
