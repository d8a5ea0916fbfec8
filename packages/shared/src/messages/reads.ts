/** Derived reads, which members compute without an execution server (docs/internals/protocol.md §3). */
import type { Pin, VersionReference } from "../change.ts";
import type { Digest, Epoch, ObjectClusterNumber, RequestId } from "../ids.ts";

/** Reads in one round. @limit Replication */
export const ROUND_READS_MAX = 64;
export const READ_FAILURE_DETAIL_MAX = 2_000;
export const READ_FAILURE_OBJECTS_MAX = 8;
/** The check of a read whose thread timed out or ran out of memory. */
export const READ_ENDED_THREAD = "acceptance-test-ended";

export type DerivedRead = {
  /** Its position in the round. */
  readonly index: number;
  readonly requestId: RequestId;
  readonly applicationVersion: string;
  readonly operation: string;
  readonly input: string;
  readonly principal: string;
  readonly now: number;
  readonly seed: string;
};

/** Regulator → member. Without reads, it asks only whether the epoch is still current. */
export type ReadRound = {
  /** Unique among all regulators. */
  readonly id: string;
  /** The cluster that carries the epoch's chain. */
  readonly cluster: ObjectClusterNumber;
  readonly epoch: Epoch;
  /** The batch after which the state is read. */
  readonly point: Digest;
  readonly reads: readonly DerivedRead[];
  readonly withTexts: boolean;
};

export type ReadFailure = {
  readonly kind: "failed";
  readonly check: string;
  readonly detail: string;
  /** Some of the versions that it read. */
  readonly objects: readonly { readonly object: string; readonly number: number }[];
};

export type ReadResult =
  | { readonly kind: "reply"; readonly digest: Digest; readonly text?: string; readonly work?: number | undefined }
  | ReadFailure
  /** The member lacks the read point or the application version, or is overloaded. */
  | { readonly kind: "declined" };

/** Member → regulator. Large results are spread over several messages. */
export type ReadAnswerMessage = {
  readonly kind: "readAnswer";
  readonly round: string;
  /** When the round arrived, the member knew of no newer epoch. If false, it declines all reads. */
  readonly isCurrent: boolean;
  readonly results: readonly { readonly index: number; readonly result: ReadResult }[];
};

/** Regulator → member: evaluate this read's access list at a read point. No application code runs. */
export type PinReadMessage = Pick<ReadRound, "cluster" | "epoch" | "point"> & {
  readonly kind: "pinRead";
  /** Unique among all regulators. */
  readonly question: string;
  readonly read: Omit<DerivedRead, "index" | "requestId">;
  /** For a dry run: versions to take instead of those at the read point. */
  readonly at: readonly VersionReference[];
};

/** Member → regulator. Without a pin, the member declines. */
export type PinnedMessage = { readonly kind: "pinned"; readonly question: string; readonly pin?: Pin };
