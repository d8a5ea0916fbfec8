/** The recent responses of a regulator, by operation. */

/** Operations that the console's table lists, busiest first. @limit Administration */
export const OPERATIONS_REPORTED_MAX = 200;

export type OperationFigures = {
  readonly operation: string;
  readonly requests: number;
  readonly requestsPerSecond: number;
  /** 4xx responses, except to attacks and blocked senders. */
  readonly clientErrors: number;
  readonly serverErrors: number;
  /** Of successful responses; null when there was none. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
};

export type OperationsReport = {
  /** The length of the period, which ends now. */
  readonly seconds: number;
  readonly operations: readonly OperationFigures[];
};
