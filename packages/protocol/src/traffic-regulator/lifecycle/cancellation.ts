/**
 * Cancels a pending request for an administrator (docs/internals/protocol.md §5). An attempt in flight may already have reached the
 * replicas, so a settlement decides it first. If its change survives, the request completes as usual.
 */
import type { CancelRequestMessage } from "@redoubt/shared";
import { loseAttempt } from "../attribution/index.ts";
import { isPrimary } from "../context.ts";
import { requestEpochChange } from "../leases/index.ts";
import { advance } from "./advance.ts";
import type { LifecycleContext } from "./state.ts";

export function onCancelRequest(regulator: LifecycleContext, { requestId, by }: CancelRequestMessage): void {
  const request = regulator.logs.pending(requestId);
  if (!request || !isPrimary(regulator) || request.internal === "genesis" || request.cancellation) return;
  const { state, current } = request;
  // Its outcome is decided already.
  if (state === "closing" || state === "fetching") return;
  request.cancellation = { cause: "request-cancelled", detail: `cancelled by ${by}` };
  if (state === "waiting" || state === "shadowing") {
    regulator.attribution.withheld.delete(request);
    request.withheldFor = undefined;
    advance(regulator, request, "malformed");
  } else if (state === "running" && request.isForReadBatch) advance(regulator, request, "superseded");
  else if (state === "running" && current) {
    loseAttempt(regulator, request);
    const domain = regulator.leases.placement.domainOf(request.home);
    if (domain.epoch <= current.epoch) requestEpochChange(regulator, domain, "a request was cancelled");
  }
}
