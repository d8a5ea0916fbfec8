/** Standby regulators: how a standby replicates the primary's logs, and when failover happens. */

export { decideFailover, type FailoverDecision } from "./failover.ts";
export { LogCopy } from "./log-copy.ts";
export { LogFeed, type LogSource } from "./log-feed.ts";
export { LeaseWitness } from "./lease-witness.ts";
export { type KnownRegulator, REGULATOR_HEARTBEAT_MS, RegulatorView } from "./regulator-view.ts";
