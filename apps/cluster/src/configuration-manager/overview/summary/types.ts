/** API types for the status of the cluster, its nodes and its servers. Times are ISO 8601 UTC. */
import type { DomainTolerance } from "@redoubt/protocol";
import type { Confinement, FeedComponent, NodeState, OperationFigures, Separation, ServerState } from "@redoubt/shared";
import type { BackupSummary } from "../../cluster/backups/types.ts";
import type { Conviction } from "../../incidents/convictions/types.ts";
import type { DegreeStatus } from "../../replication/degrees/types.ts";
import type { LongAction } from "../../cluster/jobs/types.ts";
import type { ClusterHealth } from "../monitoring/types.ts";
import type { Pause } from "../../quarantine/signatures/types.ts";

export interface ServerStatus {
  name: string;
  component: FeedComponent;
  pid: number | null;
  state: ServerState;
  /** Why it is not up. */
  cause?: string;
  /** Why it could not take over from another server, although it is up. */
  unready?: string;
  /** `primary`/`backup` for regulator, manager and masters; `lease holder`, `spare`, `member`, … for the others. */
  role: string;
  since: string;
  /** An administrator stopped it, and it stays stopped until started. */
  stopped?: true;
  /** A running degree change adds or removes it. */
  change?: "joining" | "leaving";
  /** Components hosted in the same process (optimized profile: a state replica hosts an acceptance test server). */
  hosts?: FeedComponent[];
  /** Execution servers: the self-reported confinement of the processes that run application code. */
  confinement?: Confinement;
  /** Running servers of the components that run application code. */
  separation?: Separation;
  /** State replicas that started without a journal: the size and duration of their state transfer. */
  transfer?: { changes: number; bytes: number; ms: number };
  /** Standby regulators: how many of the primary's log records they have not yet received. */
  lag?: number;
}

export interface NodeStatus {
  name: string;
  address: string;
  /** The host that it runs on, which may have further nodes. `local` is the one where the cluster was created. */
  machine: string;
  /** Process id of the node agent. */
  pid: number | null;
  state: NodeState;
  /** Why it is not up. */
  cause?: string;
  slots: number;
  servers: ServerStatus[];
}

/** The output of `redoubt status --json`. */
export interface ClusterStatus {
  asOf: string;
  cluster: { name: string; profile: string; startedAt: string };
  /** Of the manager that answers. `cluster.nodes` has the version of each node. */
  version: string;
  dataFormat: number;
  nodes: NodeStatus[];
  degrees: Partial<Record<FeedComponent, DegreeStatus>>;
  /** `degrees` counts the faults of single servers; this counts the loss of whole failure domains. */
  domains: DomainTolerance;
  /** How many servers of a group hold all of the history. A new one counts towards `degrees` before it does. */
  history?: Partial<Record<FeedComponent, { complete: number; servers: number }>>;
  logs: { L1: number; L2: number; L3: number };
  /** The part of L2 that clients caused, without the cluster's own requests. Absent while no regulator reports it. */
  clientReplies?: number;
  processes: { name: string; pid: number }[];
  health: ClusterHealth;
  /** The builds that run the bundled databases. External databases are not listed. */
  postgres: PostgresBuildStatus[];
  /** Absent until there is a good backup or a schedule. */
  backup?: BackupSummary;
  /** Servers that were caught lying and are not yet replaced; absent if there are none. */
  convictions?: Conviction[];
  /** Degree changes, moves and other long actions; absent if none is in progress. */
  actions?: LongAction[];
  /** Absent while neither learning nor automatic blocking is paused. */
  paused?: Pause[];
  /** Absent in production mode. */
  development?: true;
  /** Present if the console offers the tour of the example bank. */
  demo?: true;
}

export interface PostgresBuildStatus {
  source: "installed" | "conda-forge" | "npm";
  version: string;
  major: number;
  /** The folder of its programs. */
  programs: string;
  databases: string[];
}

export interface Usage {
  /** From 0 to 1. */
  share: number;
  isHigh: boolean;
  /** Of memory and disks. */
  totalBytes?: number;
}

/** Of a node's machine, and of the disk of its data folder. Each is null unless its agent is reporting it. */
export type NodeUsage = Record<"cpu" | "memory" | "disk", Usage | null>;

/** A node with its monitoring details. */
export interface NodeDetail extends NodeStatus {
  asOf: string;
  slotsUsed: number;
  usage: NodeUsage;
  /** The version and build of Redoubt that its agent runs; null if it has not reported one. */
  version: string | null;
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

/** The responses of the primary regulator since a moment, by operation. */
export interface RecentOperations {
  since: string;
  operations: readonly OperationFigures[];
}
