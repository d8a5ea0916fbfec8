/** Plain data for monitoring the cluster from outside. */

export interface ServiceCheck {
  /** `degraded`: it serves, but tolerates fewer faults than designed. */
  state: "ok" | "degraded" | "outage";
  problems: string[];
}

export interface HeartbeatSettings {
  address: string;
  intervalSeconds: number;
}

export interface HeartbeatStatus {
  /** Without its path and query, which are secret. */
  address: string;
  intervalSeconds: number;
  /** When the receiver last accepted a heartbeat from this manager. */
  lastSentAt: string | null;
  /** Why the last one failed or was not sent; null: it was accepted. */
  problem: string | null;
}
