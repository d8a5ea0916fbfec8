/** API types for the rotation of secrets. Times are ISO 8601 UTC. */
import type { RotationPhase, SecretGroup } from "../../storage/stored-rotation.ts";

/** Something that a rotation leaves to the operator. */
export interface RotationTask {
  subject: string;
  action: string;
}

export interface RotationStatus {
  /** The running or last one; null if there has been none. */
  rotation: {
    id: string;
    groups: SecretGroup[];
    phase: RotationPhase;
    startedBy: string;
    startedAt: string;
    endedAt: string | null;
    /** What it is waiting for; null when it is done. */
    detail: string | null;
    /** What it replaces or revokes, one line for each group. */
    effects: string[];
  } | null;
  /** The nodes that were down during a rotation, and how each returns. */
  lockedOut: RotationTask[];
  /** The secrets that the rotation does not replace. */
  notReplaced: RotationTask[];
}
