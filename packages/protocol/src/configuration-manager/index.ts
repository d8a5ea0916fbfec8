/**
 * The configuration manager's logic that needs neither network nor database.
 *
 *   nodes, configured degrees ──▶ placement, change plan ──▶ servers to start and to stop
 *   regulator events ──▶ outcome of each ──▶ incidents, blocks, replaced servers
 *
 * Input: the current state, the desired state and reported events. Output: plain data that describes the actions to
 * take.
 */

export * from "./conflict-incidents.ts";
export * from "./degree-plan.ts";
export { countForFaults, degreeStatus, type Testers } from "./degree-status.ts";
export * from "./fact-outcome.ts";
export * from "./failure-advice.ts";
export * from "./failure-domains.ts";
export * from "./incident-groups/index.ts";
export * from "./index-build.ts";
export * from "./move-plan.ts";
export * from "./operation-faults.ts";
export * from "./placement.ts";
export * from "./rejuvenation.ts";
export * from "./replacement-plan.ts";
export * from "./retention-plan.ts";
export * from "./service-health/index.ts";
