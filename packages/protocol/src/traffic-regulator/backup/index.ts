/** Backups of the regulator: how one gets the primary's logs, and when it takes its place. */

export { decideFailover, type FailoverDecision } from "./failover.ts";
export { LogCopy } from "./log-copy.ts";
export { LogFeed, type LogSource } from "./log-feed.ts";
