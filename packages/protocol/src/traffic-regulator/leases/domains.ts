/** Finds the domain of a request and decides whether requests may be dispatched in it. */
import type { PendingRequest } from "../logs/index.ts";
import type { Domain } from "./placement.ts";
import type { LeasesContext } from "./state.ts";

/** The domain all clusters of the request are in; undefined when they are in several. */
export function domainOf(regulator: LeasesContext, request: PendingRequest): Domain | undefined {
  const { placement } = regulator.leases;
  const domain = placement.domainOf(request.home);
  for (const cluster of request.clusters) if (placement.domainOf(cluster) !== domain) return undefined;
  return domain;
}

/** Usable means settled and opened since this regulator became primary, so that no predecessor's ticket is valid. */
export const isUsable = (regulator: LeasesContext, domain: Domain | undefined): domain is Domain =>
  domain?.settled === true &&
  regulator.epoch > 0 &&
  domain.epoch > regulator.epoch &&
  !regulator.demoted &&
  !regulator.leases.moves.holds(regulator.leases.placement, domain);
