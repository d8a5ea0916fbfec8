/**
 * Limits the attempts that a request may lose through nobody's fault. Each costs its whole domain an epoch, so a request
 * that can never finish would otherwise hold up all others for good (docs/internals/protocol.md §5).
 */
import type { PendingRequest } from "../../logs/index.ts";
import type { LifecycleContext } from "../state.ts";

/** Attempts of one request that are aborted without a failure; then it is closed without blame. @limit Execution */
export const LOST_ATTEMPTS_MAX = 12;

/** True if a request of the settled domain has failed. The others are then its victims, however often that happens. */
export const hasFailure = (requests: readonly PendingRequest[]): boolean =>
  requests.some(({ state, disposition }) => state === "doomed" && disposition !== "retry");

/** Counts an attempt that a settlement aborted, unless its server was discarded or has exited. */
export function noteLostAttempt({ leases }: LifecycleContext, request: PendingRequest): void {
  const { current, internal } = request;
  if (internal === "genesis" || !current || !leases.servers.isLive(current.server, current.incarnation)) return;
  if (++request.lostAttempts < LOST_ATTEMPTS_MAX) return;
  const detail = `${request.lostAttempts} attempts were aborted before they could finish`;
  request.cancellation ??= { cause: "attempt-limit", detail };
}
