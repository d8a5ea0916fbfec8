/** The recent responses of a regulator, by operation. */
import { CONFLICT_KINDS } from "../failures.ts";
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
  readonly load?: LoadReport | undefined;
  readonly passwords?: PasswordLoad | undefined;
  readonly holds?: readonly HoldPressure[] | undefined;
  /** Replicas that a change in flight waits for, although a majority answers. */
  readonly neededReplicas?: readonly string[] | undefined;
  /** Only the counts that have risen recently. */
  readonly conflicts?: readonly ConflictTotal[] | undefined;
};

/** Conflicts and exceeded limits: how many combinations of operation and name are counted. @limit Administration */
export const CONFLICTS_COUNTED_MAX = 200;
export const CONFLICT_EXAMPLES_MAX = 3;
export const COUNTED_KINDS = [...CONFLICT_KINDS, "limit", "unreadable"] as const;

/** What conflicts are counted by. An exceeded limit has no object type, and its name is its `limitSentenceOf`. */
export type ConflictSubject = {
  readonly operation: string;
  readonly kind: (typeof COUNTED_KINDS)[number];
  readonly objectType: string;
  readonly name: string;
};

export const conflictKeyOf = ({ operation, kind, objectType, name }: ConflictSubject): string =>
  JSON.stringify([operation, kind, objectType, name]);

export type ConflictExample = {
  readonly requestId: string;
  readonly caller: string;
  /** Milliseconds since 1970. */
  readonly at: number;
};

/** A running total, so that a report can be lost or repeated. */
export type ConflictTotal = ConflictSubject & {
  /** The ID of the first request in `total`. It changes whenever counting starts anew. */
  readonly first: string;
  readonly total: number;
  /** Of the newest request. */
  readonly applicationVersion: string;
  /** Newest first. */
  readonly examples: readonly ConflictExample[];
};

/** Held requests have a limit in all, for all end users together, for each end user, and for each client with a key. */
export const holdScopes = ["all", "end-users", "end-user", "client"] as const;
export const HOLD_PRESSURES_MAX = 20;

/** A limit on held requests that is near, or that has turned requests away. */
export type HoldPressure = {
  readonly scope: (typeof holdScopes)[number];
  /** The client or end user; otherwise empty. */
  readonly name: string;
  readonly held: number;
  /** Of the limit on their number or on their size, whichever is nearer. */
  readonly percent: number;
  readonly refused: number;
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
