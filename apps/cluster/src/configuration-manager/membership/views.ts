/** What the registry knows about one node and one server. */
import type { ServerComponent } from "@redoubt/protocol";
import type {
  HealthReportMessage,
  NodeState,
  ServerHealthMessage,
  ServerName,
  ServerReport,
  ServerState,
  TaskProgress,
} from "@redoubt/shared";
import type { Heartbeats } from "./heartbeats.ts";

export interface NodeView {
  readonly name: string;
  address: string;
  state: NodeState;
  cause: string;
  /** Milliseconds since 1970. */
  since: number;
  pid: number | null;
  /** When its agent's process started, in epoch milliseconds; null if not reported. */
  startedAt: number | null;
  /** Of its agent's latest report. */
  sequence?: number | undefined;
  /** Of Redoubt, as its agent last reported. */
  version?: string | undefined;
  /** Its agent was refused for its protocol revision, and has not reported since. */
  isOfOtherRevision?: boolean;
  membershipVersion: number;
  lastReportAt: number | null;
  /** How far its clock was ahead of the manager's at that report. */
  clockOffsetMs?: number;
  host: HealthReportMessage["host"] | undefined;
  /** The file system of its data folder, as last measured. */
  disk?: { readonly usedBytes: number; readonly freeBytes: number };
  processes: HealthReportMessage["processes"];
  readonly heartbeats: Heartbeats;
  /** On the observer's clock. */
  heardAtMs: number;
}

export interface ServerView {
  readonly server: ServerName;
  readonly component: ServerComponent;
  node: string;
  state: ServerState;
  cause: string;
  since: number;
  report: ServerReport | undefined;
  /** The current process's report. */
  health: ServerHealthMessage | undefined;
  healthAtMs: number;
  /** When this manager first saw this process running, or last saw its replay advance, on the observer's clock. */
  runningSinceMs: number;
  /** What is wrong with the file system of its journal, as the manager's disk check found. */
  diskFault?: string | undefined;
  /** Why it could not take over from another server, although it runs. */
  unready?: string | undefined;
  progress?: TaskProgress | undefined;
}

/** Why a server cannot write its journal, by its own report or by the disk check. */
export const writeFaultOf = ({ diskFault, health }: ServerView): string | undefined =>
  diskFault ?? (health?.condition === undefined ? undefined : "its disk is full");

export const isLive = (view: ServerView): boolean => view.state === "up" && writeFaultOf(view) === undefined;

export const isReady = (view: ServerView): boolean => isLive(view) && view.unready === undefined;

/** A replica that has joined from a snapshot, and has not fetched the older changes yet. */
export const lacksHistory = (
  view: { readonly health?: Pick<ServerHealthMessage, "counters"> | undefined } | undefined,
): boolean => (view?.health?.counters.lacksHistoryThrough ?? 0) > 0;
