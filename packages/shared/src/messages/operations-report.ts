/** The recent responses of a regulator, by operation. */
import type { LoadReport, PasswordLoad } from "./load.ts";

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
  /** Its recent and its usual median latency, while it is much slower than usual. */
  readonly slow?: { readonly p50Ms: number; readonly usualMs: number } | undefined;
};

export type OperationsReport = {
  /** The length of the period, which ends now. */
  readonly seconds: number;
  readonly operations: readonly OperationFigures[];
  /** Regulators of older releases report neither. */
  readonly load?: LoadReport | undefined;
  readonly passwords?: PasswordLoad | undefined;
};

/** The incoming webhooks of one name that a regulator has refused since it accepted one or the secret changed. */
export type RefusedWebhooks = {
  readonly name: string;
  readonly count: number;
  /** Of the last one. The cause quotes nothing from the request. */
  readonly status: number;
  readonly cause: string;
  /** These are not just a few forgeries among accepted webhooks. */
  readonly isFailing: boolean;
};
