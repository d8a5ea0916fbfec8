/** The tail of a server's or node agent's log file. Execution servers are untrusted, and so is every field here. */
export const logLevels = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];

export interface LogLine {
  /** ISO 8601 UTC. Null for output that did not come from the logger, such as a stack trace. */
  at: string | null;
  level: LogLevel | null;
  message: string;
  /** The other fields as JSON; empty when there are none. */
  fields: string;
}

export interface LogTail {
  asOf: string;
  /** Oldest first. */
  lines: LogLine[];
}
