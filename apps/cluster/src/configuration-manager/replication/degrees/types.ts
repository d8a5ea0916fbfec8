/** API types for replication degrees and their changes. Times are ISO 8601 UTC. */
import type { DegreeChangeState, FeedComponent } from "@redoubt/shared";
import type { FailureSum } from "../../overview/health/types.ts";

export interface DegreeStatus {
  wanted: number;
  live: number;
  quorum: number;
  faultsToleratedNow: number;
  faultsToleratedByDesign: number;
}

export interface DecidedBy {
  kind: "person" | "policy" | "file";
  name: string;
  at: string;
}

export interface DegreeDetail extends DegreeStatus {
  component: FeedComponent;
  asOf: string;
  /** The unit that the operator sets: a count for farms without a quorum, faults tolerated for the others. */
  unit: "count" | "faults";
  adjustable: boolean;
  /** Why it is not adjustable; null if it is. */
  fixedBecause: string | null;
  minimum: number;
  maximum: number;
  /** The version of this setting. A plan based on an older version is refused. */
  version: string;
  decidedBy: DecidedBy;
  /** Its servers that are down. */
  down: string[];
  change: DegreeChange | null;
}

/** A degree with a recommendation based on past failures. */
export interface AdvisedDegree extends DegreeDetail {
  /** Null if the degree is fixed, or the failures are still being read. */
  recommended: { faults: number; servers: number; sentence: string } | null;
  /** Automatic scaling raises it up to `faultsMax` faults tolerated; null if that is off. */
  automatic: { faultsMax: number } | null;
}

/** Newest first. */
export interface FailureStatistics {
  asOf: string;
  /** The retention period for failures, in days. */
  days: number;
  failures: FailureSum[];
}

export interface DegreePlanStep {
  action: "start" | "drain" | "stop";
  server: string;
  node: string;
  why: string;
  liveAfter: number;
  faultsToleratedAfter: number;
}

export interface DegreeVerdict {
  ok: boolean;
  sentence: string;
}

export interface DiskNeed {
  /** The nodes on this disk that get a server. */
  nodes: string[];
  neededBytes: number;
  /** Null if it is not reported, as for a pod that does not exist yet. */
  freeBytes: number | null;
}

/** A saved plan: nothing has changed yet. */
export interface DegreePlan {
  planId: string;
  component: FeedComponent;
  version: string;
  from: DegreeStatus;
  to: DegreeStatus;
  steps: DegreePlanStep[];
  bytesToCopy: number;
  estimatedMs: number;
  /** The disks that get new replicas or masters. */
  disks: DiskNeed[];
  /** Whether the group stays available at every step. */
  availability: DegreeVerdict;
  /** Whether every verified version keeps t+1 copies at every step. */
  durability: DegreeVerdict;
  /** Whether the group then survives the loss of a failure domain; absent if its servers cannot be placed. */
  domains?: DegreeVerdict;
  warnings: string[];
  blockers: { sentence: string; remedy: string }[];
  expiresAt: string;
}

/** A plan that is not saved, and so cannot be applied. */
export type DegreePreview = Omit<DegreePlan, "planId" | "expiresAt">;

/** A plan in execution. Progress is the observed state, never the desired state. */
export interface DegreeChange {
  changeId: string;
  component: FeedComponent;
  state: DegreeChangeState;
  previous: number;
  wanted: number;
  live: number;
  stepsDone: number;
  stepsTotal: number;
  /** The current step, or what blocks it and why. */
  detail: string;
  startedAt: string;
  endedAt: string | null;
  startedBy: string;
}

/** The target counts servers for unit "count", and faults tolerated for unit "faults". */
export interface PlanRequest {
  component: FeedComponent;
  unit: "count" | "faults";
  target: number;
}
