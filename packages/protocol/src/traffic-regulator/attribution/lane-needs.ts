/** Decides who has to take the suspect lane, given the restrictions (`restrictions.ts`), the sanctions and the circuit breaker. */
import { isEndUser, isSystemPrincipal } from "@redoubt/shared";
import { type Call, RESTRICTION_MS, isCalm } from "./restrictions.ts";
import { slowdownOf } from "./sanctions/steps.ts";
import type { AttributionContext } from "./state.ts";

/** Failures in a restricted operation after which an established end user takes the lane too. @limit Sanctions */
const FAILURES_OF_USER_MAX = 2;
/** How long an account that is younger than the restriction takes the lane, although it is established. @limit Sanctions */
const NEWCOMER_MS = 3_600_000;

/**
 * `if-free`: it takes the lane only if it need not wait. `undecided`: a failure of this operation is not reproduced yet,
 * and the request waits for the result. `sample`: another operation has failed, and this one gets a place of its own.
 */
export type LaneNeed = "none" | "if-free" | "required" | "undecided" | "sample";

export function laneNeedOf(regulator: AttributionContext, call: Call): LaneNeed {
  const { restrictions, breaker, slowdowns } = regulator.attribution;
  const { wall } = regulator.step;
  const { clientId, operation, applicationVersion } = call;
  const isAttributing = restrictions.isAttributing(call);
  if (restrictions.isEmpty && !isAttributing && slowdowns.size === 0 && breaker.isEmpty) return "none";
  if (regulator.wanted?.strictPaper || isSystemPrincipal(clientId) || operation.startsWith("$")) return "none";
  if (slowdownOf(regulator, call)) return "required";
  const restriction = restrictions.of(call, wall);
  const isEstablished = wasEstablishedBefore(regulator, clientId, restriction?.since ?? wall);
  if (
    restriction?.payloads.has(call.inputDigest) ||
    (restriction?.failuresByUser.get(clientId) ?? 0) >= FAILURES_OF_USER_MAX
  )
    return "required";
  if (restriction && !isEstablished) return isCalm(restriction, wall) && !isAttributing ? "if-free" : "required";
  if (!isEndUser(clientId)) return "none";
  // End users are too many for the unlimited shadow runs that clients get while a circuit is open.
  if (breaker.isSuspect(applicationVersion, operation, wall)) return isEstablished ? "if-free" : "required";
  if (isEstablished) return "none";
  if (isAttributing) return "undecided";
  return restrictions.lacksSamples(call, wall) && !regulator.application.isReadOnly(operation) ? "sample" : "none";
}

/** An account that was made during the attack cannot become established just by sending requests. */
function wasEstablishedBefore(
  { attribution, step: { wall } }: AttributionContext,
  principal: string,
  since: number,
): boolean {
  const { standings, establishedClients } = attribution;
  if (!isEndUser(principal)) return establishedClients.has(principal);
  return (
    standings.of(principal, wall) === "established" &&
    standings.isKnownSince(principal, Math.max(since, wall - NEWCOMER_MS))
  );
}

/** Rebuilds the restrictions from L1 after a restart. */
export function restoreRestrictions({ logs, attribution: { restrictions }, step: { wall } }: AttributionContext): void {
  for (const entry of logs.allOfL1())
    if (entry.diagnosis && !entry.isBug && wall - entry.at < RESTRICTION_MS)
      restrictions.failed(entry, entry.at, entry.executionServer !== "");
}
