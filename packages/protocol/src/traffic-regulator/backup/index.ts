/** Backups of the regulator: how one gets the primary's logs, and when it takes its place. */
export { LogCopy } from "./log-copy.ts";
export { LogFeed, type LogSource } from "./log-feed.ts";
export { decideSuccession, type Succession } from "./failover.ts";
