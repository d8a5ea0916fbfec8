/**
 * Decisions of the configuration manager that need neither network nor database.
 *
 *   nodes, wanted degrees ──▶ placement, plan of a change ──▶ servers to start and to stop
 *   facts of the regulator ──▶ outcome of each ──▶ incidents, blocks, replaced servers
 *
 * In: what there is, what is wanted, what was reported. Out: plain data that says what is to be done.
 */
export * from "./degree-plan.ts";
export { countForFaults, degreeStatus } from "./degree-status.ts";
export * from "./fact-outcome.ts";
export * from "./failure-advice.ts";
export * from "./incident-groups/index.ts";
export * from "./placement.ts";
export * from "./rejuvenation.ts";
export * from "./service-health/index.ts";
