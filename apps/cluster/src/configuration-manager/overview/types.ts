/** API types for nodes, servers, degrees and traffic. Times are ISO 8601 UTC. */
import type { DomainTolerance } from "@redoubt/protocol";
import type {
  Component,
  Confinement,
  DegreeChangeState,
  FeedComponent,
  NodeState,
  Separation,
  ServerState,
} from "@redoubt/shared";
import type { Pause } from "../signatures/types.ts";
import type { BackupSummary } from "../backups/types.ts";
import type { Conviction } from "../convictions/types.ts";
import type { ClusterHealth } from "../monitoring/types.ts";

export interface ServerStatus {
  name: string;
  component: FeedComponent;
  pid: number | null;
  state: ServerState;
  /** Why it is not up. */
  cause?: string;
  /** `primary`/`backup` for regulator, manager and masters; `lease holder`, `spare`, `member`, … for the others. */
  role: string;
  since: string;
  /** An administrator stopped it, and it stays stopped until started. */
  stopped?: true;
  /** Components hosted in the same process (optimized profile: a state replica hosts an acceptance test server). */
  hosts?: FeedComponent[];
  /** Execution servers: the self-reported confinement of the processes that run application code. */
  confinement?: Confinement;
  /** Running servers of the components that run application code. */
  separation?: Separation;
  /** State replicas that started without a journal: the size and duration of their state transfer. */
  transfer?: { changes: number; bytes: number; ms: number };
  /** Backup regulators: how many of the primary's log records they have not yet received. */
  lag?: number;
}

/** One rejuvenation round, and the fault tolerance during it. */
export interface RenewalRound {
  startedAt: string;
  /** Null while in progress. */
  endedAt: string | null;
  /** The components that are configured to tolerate a fault. */
  components: {
    component: ServerAge["component"];
    byDesign: number;
    /** The lowest fault tolerance during the round. */
    least: number;
    /** The number of faults tolerated from each time on. */
    timeline: { at: string; faults: number }[];
  }[];
}

/** The age of a server's or node agent's process, which bounds how long an intruder could have been in it. */
export interface ServerAge {
  name: string;
  component: Component;
  node: string;
  state: ServerState | NodeState;
  /** When its process started; null if none is running. */
  startedAt: string | null;
  /** When it is due for rejuvenation, if it can be spared; null if it is not rejuvenated by age. */
  dueAt: string | null;
  /** The progress of its rejuvenation, or why that must wait; null if none is due. */
  renewal: string | null;
}

export interface NodeStatus {
  name: string;
  address: string;
  /** Process id of the node agent. */
  pid: number | null;
  state: NodeState;
  /** Why it is not up. */
  cause?: string;
  slots: number;
  servers: ServerStatus[];
}

export interface DegreeStatus {
  wanted: number;
  live: number;
  quorum: number;
  faultsToleratedNow: number;
  faultsToleratedByDesign: number;
}

/** The output of `redoubt status --json`. */
export interface ClusterStatus {
  asOf: string;
  cluster: { name: string; profile: string; startedAt: string };
  nodes: NodeStatus[];
  degrees: Partial<Record<FeedComponent, DegreeStatus>>;
  /** `degrees` counts the faults of single servers; this counts the loss of whole failure domains. */
  domains: DomainTolerance;
  logs: { L1: number; L2: number; L3: number };
  processes: { name: string; pid: number }[];
  health: ClusterHealth;
  /** The builds that run the bundled databases. External databases are not listed. */
  postgres: PostgresBuildStatus[];
  /** Absent until there is a good backup or a schedule. */
  backup?: BackupSummary;
  /** Servers that were caught lying and are not yet replaced; absent if there are none. */
  convictions?: Conviction[];
  /** Absent while neither learning nor automatic blocking is paused. */
  paused?: Pause[];
}

export interface PostgresBuildStatus {
  source: "installed" | "conda-forge" | "npm";
  version: string;
  major: number;
  /** The folder of its programs. */
  programs: string;
  databases: string[];
}

/** A node with its monitoring details. */
export interface NodeDetail extends NodeStatus {
  asOf: string;
  slotsUsed: number;
  since: string;
  /** The last heartbeat from this node's agent; null if there has been none. */
  lastHeartbeatAt: string | null;
  /** The fraction of heartbeats received per interval, 0…1, or null if unknown. Oldest first, at most 60. */
  heartbeats: {
    at: string;
    fraction: number | null;
    received: number;
    expected: number;
  }[];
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
  change: DegreeChange | null;
}

/** A degree with a recommendation based on past failures. */
export interface AdvisedDegree extends DegreeDetail {
  /** Null if the degree is fixed, or the failures are still being read. */
  recommended: { faults: number; servers: number; sentence: string } | null;
  /** Automatic scaling raises it up to `faultsMax` faults tolerated; null if that is off. */
  automatic: { faultsMax: number } | null;
}

/** Failures with the same cause of one component's servers, or of the agent, on one node. */
export interface FailureSum {
  component: Component;
  node: string;
  cause: string;
  count: number;
  /** Mean time between failures; null if there was only one. */
  meanBetweenMs: number | null;
  lastAt: string;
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
