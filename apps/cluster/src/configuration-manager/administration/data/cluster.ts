/** Plain data about nodes, servers, degrees and traffic as the administration interface shows it. Times are ISO 8601 UTC. */
import type { Component, Confinement, DegreeChangeState, FeedComponent, NodeState, ServerState } from "@redoubt/shared";
import type { BackupSummary } from "./backups.ts";
import type { ClusterHealth } from "./monitoring.ts";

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
  /** Execution servers: how the processes that run the application's code are confined, as the server says itself. */
  confinement?: Confinement;
  /** State replicas whose process started without a journal: what it fetched from the others, and how long until it was a member. */
  transfer?: { changes: number; bytes: number; ms: number };
  /** Backups of the traffic regulator: records of the primary's logs that have not come yet. */
  lag?: number;
}

/** Processes being replaced by clean ones, and how many faults were tolerated meanwhile. */
export interface RenewalRound {
  startedAt: string;
  /** Null: it goes on. */
  endedAt: string | null;
  /** Those that tolerate a fault by design. */
  components: {
    component: ServerAge["component"];
    byDesign: number;
    /** The fewest that were tolerated at any moment. */
    least: number;
    /** From this moment on so many. */
    timeline: { at: string; faults: number }[];
  }[];
}

/** For so long somebody could have hidden in the process of a server, or of a node's agent. */
export interface ServerAge {
  name: string;
  component: Component;
  node: string;
  state: ServerState | NodeState;
  /** When its process began; null while there is none. */
  startedAt: string | null;
  /** When it is replaced by a clean one at the latest, if it can be spared; null where none is replaced by age. */
  dueAt: string | null;
  /** What happens with it now, or why it has to wait; null while nothing is due. */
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

/** Exactly what `redoubt status --json` prints, and when it was true. */
export interface ClusterStatus {
  asOf: string;
  cluster: { name: string; profile: string; startedAt: string };
  nodes: NodeStatus[];
  degrees: Partial<Record<FeedComponent, DegreeStatus>>;
  logs: { L1: number; L2: number; L3: number };
  processes: { name: string; pid: number }[];
  health: ClusterHealth;
  /** The builds that run the bundled databases. External databases are not listed. */
  postgres: PostgresBuildStatus[];
  /** Absent until there is a good backup or a schedule. */
  backup?: BackupSummary;
}

export interface PostgresBuildStatus {
  source: "installed" | "conda-forge" | "npm";
  version: string;
  major: number;
  /** The folder of its programs. */
  programs: string;
  databases: string[];
}

/** A node with what its observers know of it. */
export interface NodeDetail extends NodeStatus {
  asOf: string;
  slotsUsed: number;
  since: string;
  /** Last heartbeat the manager has from this node's agent; null when it never had one. */
  lastHeartbeatAt: string | null;
  /** Share of beats received per interval, oldest first, 0…1; null where nothing is known. At most 60. */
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
  /** What the operator turns: servers of a farm without quorum by count, the others by faults tolerated. */
  unit: "count" | "faults";
  adjustable: boolean;
  /** Why it cannot be changed from here, when it cannot. */
  fixedBecause: string | null;
  minimum: number;
  maximum: number;
  /** Token of this decision; a plan made on an older one is refused. */
  version: string;
  decidedBy: DecidedBy;
  change: DegreeChange | null;
}

/** A degree with what the failures so far recommend. */
export interface AdvisedDegree extends DegreeDetail {
  /** Null where the degree is fixed, or the failures are still being read. */
  recommended: { faults: number; servers: number; sentence: string } | null;
  /** The manager raises it by itself, up to so many faults tolerated; null: people do. */
  automatic: { faultsMax: number } | null;
}

/** Servers of one component on one node, or the node's agent, that failed of one cause. */
export interface FailureSum {
  component: Component;
  node: string;
  cause: string;
  count: number;
  /** Mean time between two of them; null for a single one. */
  meanBetweenMs: number | null;
  lastAt: string;
}

/** The newest first. */
export interface FailureStatistics {
  asOf: string;
  /** Failures are kept for so many days. */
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
  /** Does the group stay able to answer at every step? */
  availability: DegreeVerdict;
  /** Does every verified version keep t+1 copies at every step? */
  durability: DegreeVerdict;
  warnings: string[];
  blockers: { sentence: string; remedy: string }[];
  expiresAt: string;
}

/** A plan being carried out; counts are observed, never the wish. */
export interface DegreeChange {
  changeId: string;
  component: FeedComponent;
  state: DegreeChangeState;
  previous: number;
  wanted: number;
  live: number;
  stepsDone: number;
  stepsTotal: number;
  /** What is happening now, or what it is stuck on and why. */
  detail: string;
  startedAt: string;
  endedAt: string | null;
  startedBy: string;
}
