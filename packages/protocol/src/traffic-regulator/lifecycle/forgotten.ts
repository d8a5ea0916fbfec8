/**
 * Requests that the regulator has forgotten (docs/internals/protocol.md §7). Such a request is dispatched again, and the
 * members that hold all history refuse its change. The execution server only followed its ticket, so it is not at fault.
 */
import type { RefusalReportMessage, ServerName } from "@redoubt/shared";
import { weakQuorum } from "../../quorum.ts";
import type { RefusalTally } from "../attribution/index.ts";
import { advance } from "./advance.ts";
import { isPastWindow } from "./intake.ts";
import { applyOutcome } from "./outcomes.ts";
import type { LifecycleContext } from "./state.ts";

/** Acts once t+1 members report the same earlier change, or a fence, for a pending request. */
export function onForgottenRequest(
  regulator: LifecycleContext,
  tally: RefusalTally,
  member: ServerName,
  { requestId, reason, earlier }: RefusalReportMessage,
): void {
  const { wanted, logs } = regulator;
  const request = logs.pending(requestId);
  if (!request || !wanted?.members.includes(member) || (!earlier && reason !== "fenced")) return;
  const about = earlier ? [earlier.attempt, earlier.changeDigest, earlier.replyDigest, earlier.admittedAt] : [reason];
  if (tally.add(`forgotten ${requestId} ${about.join()}`, member) < weakQuorum(wanted.faultsTolerated)) return;
  // The rest of its batch and the batches after it are refused too, which must not count against their server either.
  for (const other of logs.allPending()) other.softFailures = 0;
  if (!earlier) {
    request.isFenced = true;
    return;
  }
  const { attempt, changeDigest: digest, replyDigest, admittedAt } = earlier;
  if (request.internal === undefined && isPastWindow(regulator, admittedAt)) {
    request.ending = { kind: "expired" };
    advance(regulator, request, "closed");
  } else
    applyOutcome(regulator, request, {
      kind: "verified",
      change: { digest, requestId, attempt },
      replyDigest,
      admittedAt,
    });
}
