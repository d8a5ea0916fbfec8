/** Plain data for monitoring the cluster from outside. */

export interface ServiceCheck {
  /** `degraded`: it serves, but a part has failed. */
  state: "ok" | "degraded" | "outage";
  problems: string[];
  /** What needs attention before it fails; absent if nothing does. */
  warnings?: string[];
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

/** `warning`: nothing has failed yet. */
export interface HealthFinding {
  level: "warning" | "degraded" | "outage";
  title: string;
  detail: string;
}

/** A file system that holds a part of the data folder. */
export interface DiskStatus {
  path: string;
  state: "ok" | "low" | "unwritable";
  /** Why it is unwritable, such as "is full". */
  fault: string | null;
  sizeBytes: number;
  freeBytes: number;
  /** 0 where their number is not fixed. */
  inodes: number;
  freeInodes: number;
  /** The servers whose journals it holds. */
  servers: string[];
}

/** The TLS certificate that a server presents. */
export interface CertificateStatus {
  name: "clients" | "public-url" | "console";
  state: "ok" | "expiring" | "expired" | "not-yet-valid";
  validFrom: string;
  expiresAt: string;
  /** Why the files of `--tls-cert` and `--tls-key` cannot be used now. */
  filesProblem: string | null;
}

export interface DatabaseStatus {
  name: string;
  /** Null: it is available. */
  problem: string | null;
}

export interface ClusterHealth {
  state: ServiceCheck["state"];
  /** About disks, certificates, databases, detectors and restarts. */
  findings: HealthFinding[];
  disks: DiskStatus[];
  certificates: CertificateStatus[];
  databases: DatabaseStatus[];
}
