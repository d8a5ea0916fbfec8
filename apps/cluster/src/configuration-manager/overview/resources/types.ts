/** API types for disks, certificates and databases. */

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
