/** API types for the state masters and for the state farm's integrity checks and repairs. */
import type { TaskProgress } from "@redoubt/shared";

/** A comparison of the masters' databases. */
export interface MastersComparison {
  at: string;
  equal: boolean;
  /** Up to this slot, only decisions behind newest versions are compared: a master has compacted the rest. 0: none. */
  comparedAfter: number;
  masters: {
    server: string;
    reachable: boolean;
    appliedSlot: number;
    digest: string;
    rows: Record<string, number>;
  }[];
  differences: string[];
  /** Masters that could not be compared because they are still filling their databases. Absent if there is none. */
  filling?: string[];
}

export interface MasterStatus {
  server: string;
  node: string;
  state: string;
  /** "leader" decides, "follower" votes, "learner" catches up and has no vote yet. */
  role: "leader" | "follower" | "learner" | "unknown";
  since: string;
  /** The slot through which it knows all decisions; null if not reported. */
  decidedThrough: number | null;
  /** The last slot applied to its database. */
  appliedSlot: number | null;
  /** Decided slots not yet applied to its database, as of its last report. */
  lag: number | null;
  databaseUp: boolean | null;
  /** A learner's progress in loading a peer's snapshot; null if no transfer is in progress. */
  snapshot: { doneBytes: number; totalBytes: number } | null;
  /** Whether its database has all of the history. A master votes before it has. */
  holdsHistory: boolean;
  /** Its progress while it fills its database. */
  filling?: TaskProgress;
  /** Its rebuild since its process started: the time until its database was complete, and the bytes from other masters. */
  rebuilt: { ms: number; stateBytes: number; rows: number; rowBytes: number } | null;
  /**
   * Decisions older than `windowMs` (0: unlimited) are compacted, so far through `reducedThrough`. `keptFrom` is the
   * time of the newest compacted one, or null if there is none. The whole field is null if not reported.
   */
  retention: { windowMs: number; reducedThrough: number; keptFrom: string | null } | null;
}

/** The status of a replica's scrub, the background check of its stored data. */
export interface ScrubStatus {
  server: string;
  node: string;
  state: string;
  /** Bytes that a joining replica has fetched from members so far; null for a member. */
  gatheredBytes: number | null;
  /** Complete passes over its journal since its process started; null if not reported. */
  passes: number | null;
  /** The duration of the last complete pass, and the bytes it read. */
  lastPassMs: number | null;
  lastPassBytes: number | null;
  /** Corrupt records found, and repaired from peers, since its process started. */
  found: number | null;
  repaired: number | null;
}

export interface MastersStatus {
  asOf: string;
  leader: string | null;
  quorum: number;
  live: number;
  faultsToleratedNow: number;
  /** How many masters hold all of the history. */
  holdingHistory: number;
  /** The largest slot that any master knows to be decided. */
  decidedThrough: number | null;
  masters: MasterStatus[];
  scrub: ScrubStatus[];
}
