/** When a domain is overloaded, and how much must be known to split it. */
export interface OverloadRules {
  /** Number of concurrent requests at its holder. */
  readonly running: number;
  /** How long that load must be sustained, in milliseconds. */
  readonly sustainedMs: number;
  /** Minimum number of recent requests needed to plan a split. */
  readonly requestsMin: number;
}
