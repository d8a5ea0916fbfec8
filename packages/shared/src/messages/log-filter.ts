/** A search of the regulator's request logs. */

export interface LogFilter {
  readonly operation?: string | undefined;
  /** A status such as `409`, or a class such as `4xx`. */
  readonly status?: string | undefined;
  /** Milliseconds since 1970, of the entry's own time. `to` is exclusive. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly durationMsMin?: number | undefined;
  /** The first hexadecimal digits of the request's ID. */
  readonly idPrefix?: string | undefined;
  /** False leaves out the cluster's own operations. */
  readonly internal?: boolean | undefined;
  /** Adds to L1 the valid requests that admission has turned away. */
  readonly turnedAway?: boolean | undefined;
}

export const STATUS_FILTER = /^[1-5](\d\d|xx)$/;

/** The lowest and the highest status that match. */
export const statusRangeOf = (status: string | undefined): [number, number] =>
  status === undefined ? [0, 999] : [Number(status.replace("xx", "00")), Number(status.replace("xx", "99"))];

interface Logged {
  readonly requestId?: string;
  readonly operation: string | null;
  readonly at: number;
  readonly status: number | null;
  readonly durationMs: number | null;
}

export function matchesLogFilter(filter: LogFilter, logged: Logged): boolean {
  const { requestId, operation, at, status, durationMs } = logged;
  const [lowest, highest] = statusRangeOf(filter.status);
  return (
    (filter.operation === undefined || filter.operation === operation) &&
    (filter.status === undefined || (status !== null && status >= lowest && status <= highest)) &&
    (filter.idPrefix === undefined || requestId?.startsWith(filter.idPrefix) === true) &&
    at >= (filter.from ?? 0) &&
    at < (filter.to ?? Number.POSITIVE_INFINITY) &&
    (durationMs ?? 0) >= (filter.durationMsMin ?? 0)
  );
}
