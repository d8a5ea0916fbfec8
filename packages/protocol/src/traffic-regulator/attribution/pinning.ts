/** Which requests need a pin in their ticket, and what the members are asked for them. */
import type { Pin } from "@redoubt/shared";
import type { Domain } from "../leases/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import { applicationOf } from "./circuit-breaker/versions.ts";
import type { AttributionContext } from "./state.ts";

/** Time after which a read gets 503 if t+1 replicas cannot evaluate its queries, as while they build an index. @limit Replication */
const PIN_WAIT_MAX_MS = 5_000;

export const needsPin = (regulator: AttributionContext, { record }: PendingRequest): boolean =>
  applicationOf(regulator, record).pinnedReads?.has(record.operation) === true;

/** Undefined until the members agree. `retry` is then called with the pin at hand. */
export function pinOf(
  regulator: AttributionContext,
  request: PendingRequest,
  domain: Domain,
  retry: () => void,
): Pin | undefined {
  const { callbacks } = regulator.attribution;
  const { record } = request;
  const { operation, inputText: input, clientId: principal, admittedAt: now, seed } = record;
  const read = { applicationVersion: applicationOf(regulator, record).version, operation, input, principal, now, seed };
  const resume = (failedForMs: number): void => {
    if (request.state !== "waiting" && request.state !== "shadowing") return;
    // Reads that pile up would take the places of writes. One that has never run has left nothing to attribute.
    if (failedForMs >= PIN_WAIT_MAX_MS && request.attempt === 0 && !request.hasFailed)
      callbacks.shed(request, "unpinned");
    else retry();
  };
  return callbacks.takePin(request, { domain, read, at: [], resume });
}
