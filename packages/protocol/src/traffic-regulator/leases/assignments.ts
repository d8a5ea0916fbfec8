/**
 * Recovers which execution server made a change before the regulator restarted, so that a wrong change still gets its
 * server discarded. The journal does not name the server of an attempt, but the journalled decisions do: a request goes
 * to the holder of its home domain.
 *
 * Only certain assignments are kept. A first attempt has no record of its own, so if the domain changed hands after
 * admission, no server is named and none is discarded. The same holds for a request that a client retried after a
 * failover, if its change had already survived an earlier epoch.
 */
import type { RequestId } from "@redoubt/shared";
import type { Assignment, PendingRequest } from "../logs/index.ts";
import type { LeasesContext } from "./state.ts";

/** Records the server of an attempt as its journal record is replayed. */
export function assign(
  { leases: { placement, savedPlacement, servers } }: LeasesContext,
  request: PendingRequest,
  attempt: number,
): void {
  const { holder, epoch, settled } = placement.domainOf(request.home);
  const hasSurvived = savedPlacement?.survivors?.includes(request.requestId);
  const process = settled && !hasSurvived ? servers.get(holder) : undefined;
  request.assigned = process && { ...namesOf(process), attempt, epoch };
}

/** Drops the assignments of first attempts whose domain has changed epoch during replay. */
export function forgetAmbiguous({ logs, leases: { placement } }: LeasesContext): void {
  for (const request of logs.allPending()) {
    const { assigned, home } = request;
    if (assigned?.attempt === 1 && placement.domainOf(home).epoch !== assigned.epoch) request.assigned = undefined;
  }
}

/** For the checkpoint: the assignments of running attempts, and those recovered earlier. */
export function exportAssignments({ logs }: LeasesContext): [RequestId, Assignment][] {
  const assignments: [RequestId, Assignment][] = [];
  for (const { requestId, current, assigned } of logs.allPending()) {
    if (current && current.server !== "") {
      const { number, epoch } = current;
      assignments.push([requestId, { ...namesOf(current), attempt: number, epoch }]);
    } else if (assigned) assignments.push([requestId, assigned]);
  }
  return assignments;
}

export function restoreAssignments({ logs }: LeasesContext, assignments: readonly [RequestId, Assignment][]): void {
  for (const [requestId, assignment] of assignments) {
    const request = logs.pending(requestId);
    if (request) request.assigned = assignment;
  }
}

const namesOf = ({ server, incarnation, publicKey }: Omit<Assignment, "attempt" | "epoch">) => ({
  server,
  incarnation,
  publicKey,
});
