/** A backtest: which logged requests a rule or a signature would have matched. */

export interface BacktestMatch {
  requestId: string;
  operation: string;
  client: string;
  address: string;
  at: string;
}

export interface BacktestTally {
  /** Requests in the log when the backtest began. */
  total: number;
  scanned: number;
  matched: number;
  /** Distinct clients and end users among the matches. */
  senders: number;
  /** When the oldest scanned request arrived. */
  since: string | null;
  /** The newest matches, newest first. */
  matches: BacktestMatch[];
}

export interface Backtest {
  backtestId: string;
  /** What is tested, such as "rule large-transfers". */
  subject: string;
  startedBy: string;
  startedAt: string;
  state: "running" | "done" | "cancelled" | "failed";
  /** Why it failed. */
  error: string | null;
  verified: BacktestTally;
  quarantined: BacktestTally;
  /** Requests on which the evaluation failed, and the first cause. */
  evaluationErrors: number;
  firstEvaluationError: string | null;
}
