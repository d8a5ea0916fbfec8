/** Requests that are closed although nothing failed in them (docs/internals/protocol.md §5). */
import type { RequestId } from "../ids.ts";

/** Stored in place of a failed check: an administrator cancelled it, or it lost too many attempts. */
export type CancellationCause = "request-cancelled" | "attempt-limit";

export const isCancellationCause = (check: unknown): check is CancellationCause =>
  check === "request-cancelled" || check === "attempt-limit";

/** Manager → regulator. Idempotent and unanswered: the manager repeats it, and reads the outcome from the logs. */
export type CancelRequestMessage = {
  readonly kind: "cancelRequest";
  readonly requestId: RequestId;
  /** The administrator's name. */
  readonly by: string;
};
