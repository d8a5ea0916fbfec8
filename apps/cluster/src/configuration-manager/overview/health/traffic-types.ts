/** Client traffic over time, as the Overview shows it. */

/** Length of each range and of its steps, in seconds. */
export const trafficRanges = {
  "15m": { seconds: 900, step: 10 },
  "1h": { seconds: 3_600, step: 60 },
  "6h": { seconds: 21_600, step: 60 },
  "24h": { seconds: 86_400, step: 600 },
  "7d": { seconds: 604_800, step: 3_600 },
  "30d": { seconds: 2_592_000, step: 3_600 },
} as const;
export type TrafficRange = keyof typeof trafficRanges;

export interface TrafficSummary {
  requests: number;
  requestsPerSecond: number;
  /** 4xx responses, except to attacks and blocked senders. */
  clientErrors: number;
  /** 5xx responses. */
  serverErrors: number;
  /** Requests that were rejected or held for their unsafe input. */
  attacks: number;
  /** Requests of blocked senders, and repeats of quarantined requests. */
  blocked: number;
  /** Of verified replies; null when there was none. */
  p50Ms: number | null;
  p99Ms: number | null;
}

export interface TrafficHistoryView {
  asOf: string;
  /** Start of the first step, and the length of each, in seconds. */
  from: number;
  step: number;
  /** The last one is still in progress. Null: no manager was recording. */
  steps: (TrafficSummary | null)[];
  total: TrafficSummary;
}
