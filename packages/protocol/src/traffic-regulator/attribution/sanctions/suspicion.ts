/** Puts a request, and with it its caller, under suspicion until its failure is attributed (`suspects.ts`). */
import type { PendingRequest } from "../../logs/index.ts";
import type { AttributionContext } from "../state.ts";

export function suspect(regulator: AttributionContext, request: PendingRequest): void {
  if (request.suspect || request.internal) return;
  request.suspect = true;
  regulator.attribution.suspects.open(request.record.clientId);
  regulator.attribution.restrictions.countAttribution(request.record, 1);
}

/** Takes the request out of the suspect lane. */
export function clearSuspicion(regulator: AttributionContext, request: PendingRequest): void {
  if (!request.suspect) return;
  request.suspect = false;
  const { suspects, restrictions, callbacks } = regulator.attribution;
  suspects.close(request.record.clientId);
  restrictions.countAttribution(request.record, -1);
  // Requests that wait for a dedicated worker, or for this result, may go on.
  if (!suspects.has(request.record.clientId, regulator.step.now) || !restrictions.isAttributing(request.record))
    callbacks.dispatchWaiting();
}
