/**
 * Control messages between node agents, servers and the configuration manager. They use the same mutual-TLS links as
 * requests, but never reach a core on the request path.
 */

import type { Component } from "../components.ts";
import { canonicalJson } from "../encoding/canonical-json.ts";
import type { AttemptReport } from "../events/attempts.ts";
import type { DetectorFeed, DetectorReport } from "../events/detectors.ts";
import type { Epoch, ServerName } from "../ids.ts";
import type { PolicyReport } from "../failures.ts";
import type { LimitWarning } from "../output-limits.ts";
import type { Separation } from "../separation.ts";
import type { EffectsMessage } from "./effects.ts";
import type { FailoverMessage } from "./failover.ts";
import type { OperationsReport, RefusedWebhooks } from "./operations-report.ts";

export interface PeerAddress {
  readonly server: ServerName;
  readonly component: Component;
  readonly address: string;
  readonly port: number;
  /** It is being removed, or will be after a rejuvenation or a move, and so fetches no history. */
  readonly isTemporary?: true;
}

/** Versions of the application by content address. Which of them admits requests only the regulator needs to know. */
export type ApplicationDirectory = {
  /** Every version ever deployed. Requests and stored objects may refer to any of them. */
  readonly known: readonly string[];
  /** Versions that need ready workers: the current one, the rollback target and the next one. */
  readonly ready: readonly string[];
  /** A version that is loaded only for replays. It serves no requests, and has no say about stored objects. */
  readonly candidate?: string | undefined;
};

/** Manager → all: peer addresses and revoked certificates. Agents store it on disk for cold starts. */
export type DirectoryMessage = {
  readonly kind: "directory";
  readonly version: number;
  readonly peers: readonly PeerAddress[];
  readonly revokedSerials: readonly string[];
  /** The active configuration manager; absent until there is one. */
  readonly manager?: ServerName;
  /** Epoch of that manager's lease; absent if managers use no lease (ADR 0040). */
  readonly managerEpoch?: number;
  /** Absent until the first deployment, meaning the cluster's initial version. */
  readonly applications?: ApplicationDirectory;
};

/** What a node agent has to run. */
export interface ServerOrder {
  readonly server: ServerName;
  readonly component: Component;
  readonly port: number;
  /** `killed` is `stopped` by SIGKILL, for crash drills. Neither is restarted until set to `running`. */
  readonly desired: "running" | "stopped" | "killed";
  /** Changes when the process must be replaced. The agent stops the older incarnation first. */
  readonly incarnation: string;
  /** Further settings for the process's environment, e.g. the Postgres port of a master. */
  readonly settings: Readonly<Record<string, string>>;
  /** Names a rebuild: the journal is emptied before the next process starts, once per name. */
  readonly rebuild?: string;
}

/** A process that is not a cluster server: it has no certificate and no links. */
export interface CompanionOrder {
  readonly name: "console";
  readonly incarnation: string;
  readonly settings: Readonly<Record<string, string>>;
}

/** Manager → agent: the whole membership of its node, signed (Ed25519) so that the agent can start it without a manager. */
export type MembershipMessage = {
  readonly kind: "membership";
  readonly version: number;
  readonly node: string;
  readonly servers: readonly ServerOrder[];
  /** Processes beside the cluster's servers that run on this node: the console. */
  readonly companions: readonly CompanionOrder[];
  /** Files of intrusion detection systems that this node's agent follows; absent: none. */
  readonly detectors?: readonly DetectorFeed[] | undefined;
  readonly directory: DirectoryMessage;
  /** Ed25519 of the manager's membership key over {@link membershipText}, hexadecimal. */
  readonly signature: string;
};

/** Agent → manager: requests a certificate for this key. */
export type CertifyMessage = {
  readonly kind: "certify";
  readonly server: ServerName;
  readonly component: Component;
  readonly incarnation: string;
  readonly publicKeyPem: string;
};
/** Manager → agent. */
export type CertificateMessage = {
  readonly kind: "certificate";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly certificatePem: string;
  readonly serial: string;
};

/** The signed part of a membership. */
export const membershipText = (membership: Omit<MembershipMessage, "signature">): string =>
  canonicalJson({
    version: membership.version,
    node: membership.node,
    servers: membership.servers,
    companions: membership.companions,
    detectors: membership.detectors,
    directory: membership.directory,
  });

export interface ServerReport {
  readonly server: ServerName;
  readonly component: Component;
  readonly incarnation: string;
  readonly state: "starting" | "running" | "exited" | "stopped" | "isolated";
  readonly pid: number | null;
  /** Serial of the certificate this process runs with; empty before there is one. */
  readonly serial: string;
  /** Ed25519 public key of an execution server's evidence; empty for others. */
  readonly evidenceKeyPem: string;
  /** Milliseconds since 1970. */
  readonly since: number;
  /** The last rebuild for which the journal was emptied before a process started. */
  readonly rebuilt?: string;
  /** While the process replays its journal, before it can report by itself. */
  readonly replay?: { readonly doneBytes: number; readonly totalBytes: number };
  /** Present for the components that run application code. */
  readonly separation?: Separation | undefined;
  /** How the previous process exited, if there was one. */
  readonly lastExit?: {
    readonly incarnation: string;
    readonly at: number;
    readonly cause: string;
    /** The process was stopped on purpose and did not fail. */
    readonly isOrdered?: boolean;
  };
}

/**
 * Resource use of a node and its servers, sampled by its agent a few times a minute. Times are cumulative, so the
 * difference of two readings is the use between them.
 */
export interface NodeFigures {
  /** Summed over all CPUs, in milliseconds. */
  readonly busyMs: number;
  readonly idleMs: number;
  /** Of the file system that holds the data folder. */
  readonly diskUsedBytes: number;
  readonly diskFreeBytes: number;
  /** The agent's largest timer lag since the previous reading. */
  readonly lagMs: number;
  /** Includes their child processes, except Postgres. */
  readonly servers: readonly {
    readonly server: ServerName;
    /** On the host's monotonic clock. */
    readonly atMs: number;
    readonly usedMs: number;
    readonly memoryBytes: number;
  }[];
}

/** Agent → manager, every 500 ms and at once on a change. */
export type HealthReportMessage = {
  readonly kind: "healthReport";
  readonly node: string;
  readonly pid: number;
  /** When the agent's process began, milliseconds since 1970. */
  readonly startedAt: number;
  /** Counts the reports of the agent's process. */
  readonly sequence: number;
  /** Of Redoubt. */
  readonly version: string;
  readonly at: number;
  readonly membershipVersion: number;
  readonly servers: readonly ServerReport[];
  readonly processes: readonly { readonly name: string; readonly pid: number }[];
  readonly host: {
    /** The busy share of all CPUs in the last few seconds, from 0 to 1. Absent before the second reading. */
    readonly cpu?: number;
    readonly load: number;
    readonly memoryFreeBytes: number;
    readonly memoryTotalBytes: number;
  };
  readonly figures?: NodeFigures | undefined;
  /** One report per followed file. */
  readonly detectors?: readonly DetectorReport[] | undefined;
};

/** Manager → agent: acknowledges the findings with this number. */
export type FindingsTakenMessage = {
  readonly kind: "findingsTaken";
  readonly feedId: string;
  readonly number: number;
};

/** `disk-full`: nothing is acknowledged until disk space is free again. */
export const SERVER_CONDITIONS = ["disk-full"] as const;
export type ServerCondition = (typeof SERVER_CONDITIONS)[number];

/** How an execution server's workers are confined, the strongest that works on its machine (ADR 0015). */
export interface Confinement {
  /** Layers in force, the outermost first. */
  readonly means: readonly string[];
  /** One sentence for administrators: what is in force, and what is missing. */
  readonly sentence: string;
}

/** Server → manager, every second: readiness and observations, for the failure detector and the connectivity view. */
export type ServerHealthMessage = {
  readonly kind: "serverHealth";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly pid: number;
  readonly ready: boolean;
  readonly role: string;
  /** `lagMs` is the largest timer lag since the previous report. */
  readonly counters: Readonly<Record<string, number>>;
  /** From the primary regulator. */
  readonly operations?: OperationsReport | undefined;
  readonly refusedWebhooks?: readonly RefusedWebhooks[] | undefined;
  /** Postgres and worker processes this server started. */
  readonly processes: readonly { readonly name: string; readonly pid: number }[];
  /** Protocol violations, such as messages that the sender may not send and refused links. */
  readonly violations: readonly { readonly at: number; readonly peer: string; readonly reason: string }[];
  /** Application versions that it can serve immediately. */
  readonly applications?: readonly string[] | undefined;
  /** A problem that keeps the running server from serving; absent if there is none. */
  readonly condition?: ServerCondition | undefined;
  /** Execution servers only; self-reported. */
  readonly confinement?: Confinement | undefined;
  /** Sandbox violations in its workers since the last report; bounded. */
  readonly attempts?: readonly AttemptReport[] | undefined;
  /** Of an execution server: results that came close to a limit since the last report. */
  readonly limitWarnings?: readonly LimitWarning[] | undefined;
  /** Of a tester: the latest violation of each rule since its last report. */
  readonly policyReports?: readonly PolicyReport[] | undefined;
};

/** Manager → agent: freeze a process for forensics or stop it. Also stops the agent itself for replacement. */
export type ProcessOrderMessage = {
  readonly kind: "processOrder";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly action: "shutDown" | "isolate";
  /** Describes the forensic archive of an isolated process. */
  readonly archive?: { readonly archiveId: string; readonly reason: string; readonly by: string };
};

/**
 * Cumulative kernel counters for a server's process and its descendants, in milliseconds. Two readings show how much
 * CPU was available to it between them.
 */
export interface ProcessorReading {
  /** On the host's monotonic clock. */
  readonly atMs: number;
  /** CPU time, including that of exited children. */
  readonly usedMs: number;
  /** Total time that runnable threads waited for a CPU. */
  readonly waitedMs: number;
  /** Changes whenever the server's main thread has run or is runnable. Constant while the process is stopped. */
  readonly pulse: number;
  /** Time during which any task on this host waited for a CPU. */
  readonly crowdedMs: number;
}

/** Regulator → agents: requests a CPU reading for a late server. Only the agent that runs it answers. */
export type AskProcessorMessage = {
  readonly kind: "askProcessor";
  readonly server: ServerName;
  readonly incarnation: string;
};
/** Agent → regulator. */
export type ProcessorMessage = {
  readonly kind: "processor";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly reading: ProcessorReading;
};

/** Standby → primary regulator: the standby's position in the primary's logs (ADR 0026). */
export type FollowLogsMessage = {
  readonly kind: "followLogs";
  /** Epoch of the lease under which the logs are written; 0 if the standby has none yet. */
  readonly epoch: Epoch;
  /** Number of the primary's journal records that the standby's copy covers. */
  readonly through: number;
  /** Bytes received of the snapshot at `through`; null once it is complete and records should follow. */
  readonly offset: number | null;
};
/** Primary → standby: a chunk of the snapshot that covers the records below `through`. */
export type LogStateMessage = {
  readonly kind: "logState";
  readonly epoch: Epoch;
  readonly through: number;
  /** Lengths of the snapshot's parts. */
  readonly sizes: readonly number[];
  readonly offset: number;
  readonly bytes: Uint8Array;
};
/** Primary → standby: records in the order of its journal, from the number `first` on. */
export type LogRecordsMessage = {
  readonly kind: "logRecords";
  readonly epoch: Epoch;
  readonly first: number;
  readonly records: readonly Uint8Array[];
  /** Current number of records in the primary's journal. */
  readonly count: number;
  /** The primary is about to stop: a standby should take the client address as soon as it is free. */
  readonly isLeaving?: boolean;
};

/** Manager ↔ agent: runs an operation. The input and the output are msgpack. */
export type CallMessage = {
  readonly kind: "call";
  readonly id: string;
  readonly operation: string;
  readonly payload: Uint8Array;
  /** When the caller gives up, on the receiver's clock; null if the caller does not know that clock. */
  readonly deadline: number | null;
};
export type CallReplyMessage = {
  readonly kind: "callReply";
  readonly id: string;
  readonly payload: Uint8Array;
  readonly error: string | null;
};

export type ControlMessage =
  | CallMessage
  | CallReplyMessage
  | EffectsMessage
  | FailoverMessage
  | FollowLogsMessage
  | LogStateMessage
  | LogRecordsMessage
  | AskProcessorMessage
  | ProcessorMessage
  | DirectoryMessage
  | MembershipMessage
  | CertifyMessage
  | CertificateMessage
  | HealthReportMessage
  | FindingsTakenMessage
  | ServerHealthMessage
  | ProcessOrderMessage;

/** Rows of the table "who may send what" for control messages: kind → sender → receivers. */
export const MAY_SEND_CONTROL: Readonly<
  Record<
    ControlMessage["kind"],
    { readonly from: readonly Component[] | "any"; readonly to: readonly Component[] | "any" }
  >
> = {
  directory: { from: ["configuration-manager"], to: "any" },
  membership: { from: ["configuration-manager"], to: ["node-agent"] },
  call: { from: ["configuration-manager", "node-agent"], to: ["configuration-manager", "node-agent"] },
  callReply: { from: ["configuration-manager", "node-agent"], to: ["configuration-manager", "node-agent"] },
  certify: { from: ["node-agent"], to: ["configuration-manager"] },
  certificate: { from: ["configuration-manager"], to: ["node-agent"] },
  healthReport: { from: ["node-agent"], to: ["configuration-manager"] },
  findingsTaken: { from: ["configuration-manager"], to: ["node-agent"] },
  serverHealth: { from: "any", to: ["configuration-manager"] },
  processOrder: { from: ["configuration-manager"], to: ["node-agent"] },
  askProcessor: { from: ["traffic-regulator"], to: ["node-agent"] },
  processor: { from: ["node-agent"], to: ["traffic-regulator"] },
  systemRequest: { from: ["configuration-manager"], to: ["traffic-regulator"] },
  systemReply: { from: ["traffic-regulator"], to: ["configuration-manager"] },
  effectsEmitted: { from: ["traffic-regulator"], to: ["configuration-manager"] },
  webhookSecrets: { from: ["configuration-manager"], to: ["traffic-regulator"] },
  regulatorProbe: { from: ["traffic-regulator"], to: ["state-master"] },
  regulatorSilence: { from: ["state-master"], to: ["traffic-regulator"] },
  regulatorStatus: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  relayRequest: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  relayReply: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  followLogs: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  logState: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  logRecords: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
};

export const isControlKind = (kind: string): kind is ControlMessage["kind"] => Object.hasOwn(MAY_SEND_CONTROL, kind);
