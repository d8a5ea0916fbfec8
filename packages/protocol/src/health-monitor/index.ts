/**
 * Tracks which servers are alive, for node agents and the manager.
 *
 *   heartbeats, process exits ──▶ state of each server ──▶ reports of changes
 *
 * Input: when a server was last heard from, and what its process did. Output: changes in its state, and per-minute
 * health figures.
 */
export * from "./failure-detector.ts";
export * from "./health-series.ts";
export * from "./minute-figures.ts";
export * from "./report-changes.ts";
export * from "./server-state.ts";
