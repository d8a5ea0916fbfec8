/**
 * Control messages between node agents, servers and the configuration manager. They use the same mutual-TLS links as
 * requests, but never reach a core on the request path.
 */
import type { AttemptReport } from "../events/attempts.ts";
import { canonicalJson } from "../encoding/canonical-json.ts";
import type { Component } from "../components.ts";
import type { DetectorFeed, DetectorReport } from "../events/detectors.ts";
import type { Epoch, ServerName } from "../ids.ts";
import type { LimitWarning } from "../output-limits.ts";

export interface PeerAddress {
  readonly server: ServerName;
  readonly component: Component;
  readonly address: string;
  readonly port: number;
}

/** Versions of the application by content address. Which of them admits requests only the regulator needs to know. */
export type ApplicationDirectory = {
  /** All that were ever chosen: requests and versions of objects may name any of them. */
  readonly known: readonly string[];
  /** Those for which workers are to be ready: the current one, the one to go back to, the one that is coming. */
  readonly ready: readonly string[];
};

/** Manager → everybody: who is where, and whose certificates no longer count. Kept on disk by agents for cold starts. */
export type DirectoryMessage = {
  readonly kind: "directory";
  readonly version: number;
  readonly peers: readonly PeerAddress[];
  readonly revokedSerials: readonly string[];
  /** Which of the configuration managers manages; absent before one has. */
  readonly manager?: ServerName;
  /** Absent before the first order: the version the cluster was made with. */
  readonly applications?: ApplicationDirectory;
};

/** What a node agent has to run. */
export interface ServerOrder {
  readonly server: ServerName;
  readonly component: Component;
  readonly port: number;
  /** `killed` is `stopped` by SIGKILL, for rehearsals of a crash; neither is started again before it is `running` once more. */
  readonly desired: "running" | "stopped" | "killed";
  /** Changes when the process must be replaced: an agent ends a process of an older incarnation first. */
  readonly incarnation: string;
  /** Further settings for the process's environment, e.g. the Postgres port of a master. */
  readonly settings: Readonly<Record<string, string>>;
}

/** A process that is no server of the cluster: it has no certificate and no links. */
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

/** Agent → manager: make a certificate for this key. */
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

/** What is signed of a membership. */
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
  /** How the process before this one ended, when one did. */
  readonly lastExit?: {
    readonly incarnation: string;
    readonly at: number;
    readonly cause: string;
    /** Somebody decided that it ends: it did not fail. */
    readonly isOrdered?: boolean;
  };
}

/** What a node and its servers use, as its agent reads it a few times a minute. Times only grow: two readings say what was used between them. */
export interface NodeFigures {
  /** Of all processors together, milliseconds. */
  readonly busyMs: number;
  readonly idleMs: number;
  /** Of the file system that holds the data folder. */
  readonly diskUsedBytes: number;
  /** By which a beat of the agent was late, at most, since the reading before. */
  readonly lagMs: number;
  /** With the processes that they started, but for Postgres. */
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
  readonly startedAt?: number;
  readonly at: number;
  readonly membershipVersion: number;
  readonly servers: readonly ServerReport[];
  readonly processes: readonly { readonly name: string; readonly pid: number }[];
  readonly host: { readonly load: number; readonly memoryFreeBytes: number; readonly memoryTotalBytes: number };
  readonly figures?: NodeFigures | undefined;
  /** Of every file that it follows. */
  readonly detectors?: readonly DetectorReport[] | undefined;
};

/** Manager → agent: what was found under this number is recorded. */
export type FindingsTakenMessage = {
  readonly kind: "findingsTaken";
  readonly feedId: string;
  readonly number: number;
};

/** `disk-full`: nothing is acknowledged until there is room again. */
export const SERVER_CONDITIONS = ["disk-full"] as const;
export type ServerCondition = (typeof SERVER_CONDITIONS)[number];

/** How an execution server's workers are confined, the strongest that works on its machine (ADR 0015). */
export interface Confinement {
  /** Layers in force, the outermost first. */
  readonly means: readonly string[];
  /** One sentence for administrators: what is in force, and what is missing. */
  readonly sentence: string;
}

/** Server → manager: I am ready / this is what I see; every second (process detector, "who sees whom"). */
export type ServerHealthMessage = {
  readonly kind: "serverHealth";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly pid: number;
  readonly ready: boolean;
  readonly role: string;
  /** `lagMs`: by which a beat was late, at most, since the report before. */
  readonly counters: Readonly<Record<string, number>>;
  /** Postgres and worker processes this server started. */
  readonly processes: readonly { readonly name: string; readonly pid: number }[];
  /** Messages outside the table of who may send what, links refused and the like. */
  readonly violations: readonly { readonly at: number; readonly peer: string; readonly reason: string }[];
  /** Versions of the application it can serve at once. */
  readonly applications?: readonly string[] | undefined;
  /** Something that keeps it from serving although it runs; absent when all is well. */
  readonly condition?: ServerCondition | undefined;
  /** Of an execution server, as it says itself. */
  readonly confinement?: Confinement | undefined;
  /** What was tried in its workers since the last report; bounded. */
  readonly attempts?: readonly AttemptReport[] | undefined;
  /** Of an execution server: results that came close to a limit since the last report. */
  readonly limitWarnings?: readonly LimitWarning[] | undefined;
};

/** Manager → agent: freeze (isolate for forensics) or end a process; its own, too, when that is to be replaced. */
export type ProcessOrderMessage = {
  readonly kind: "processOrder";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly action: "shutDown" | "isolate";
  /** Of what is kept of an isolated one. */
  readonly archive?: { readonly archiveId: string; readonly reason: string; readonly by: string };
};

/**
 * What the kernel has counted so far of a server's process and everything it started. Two readings say what it could have done
 * between them. Milliseconds.
 */
export interface ProcessorReading {
  /** On the host's monotonic clock. */
  readonly atMs: number;
  /** CPU time, that of ended children included. */
  readonly usedMs: number;
  /** Threads that were ready to run and had no processor, added up. */
  readonly waitedMs: number;
  /** Another number whenever the server's own first thread has run since, or is ready to; the same while the process is stopped. */
  readonly pulse: number;
  /** Time in which somebody on this host waited for a processor. */
  readonly crowdedMs: number;
}

/** Regulator → agents, about a server that is late: what could it do? Only the agent that runs it answers. */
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

/** Backup → primary regulator: what it lacks of the primary's logs (ADR 0026). */
export type FollowLogsMessage = {
  readonly kind: "followLogs";
  /** Of the lease under which the logs are written; 0: nothing is known of them yet. */
  readonly epoch: Epoch;
  /** So many records of the primary's journal are in what it has … */
  readonly through: number;
  /** … and it has so many bytes of the state after them; null: all, and records are to follow. */
  readonly offset: number | null;
};
/** Primary → backup: a piece of the state after the records below `through`. */
export type LogStateMessage = {
  readonly kind: "logState";
  readonly epoch: Epoch;
  readonly through: number;
  /** Lengths of the parts that the state has. */
  readonly sizes: readonly number[];
  readonly offset: number;
  readonly bytes: Uint8Array;
};
/** Primary → backup: records in the order of its journal, from the number `first` on. */
export type LogRecordsMessage = {
  readonly kind: "logRecords";
  readonly epoch: Epoch;
  readonly first: number;
  readonly records: readonly Uint8Array[];
  /** So many there are by now. */
  readonly count: number;
  /** The primary is about to stop: a backup should take the client address as soon as it is free. */
  readonly isLeaving?: boolean;
};

/** Manager → regulator: a request under one of the cluster's own principals. */
export type SystemRequestMessage = {
  readonly kind: "systemRequest";
  readonly query: string;
  readonly principal: string;
  readonly operation: string;
  /** Idempotency key. */
  readonly key?: string;
  /** Canonical JSON text. */
  readonly inputText: string;
};
/** Regulator → manager. */
export type SystemReplyMessage = {
  readonly kind: "systemReply";
  readonly query: string;
  readonly status: number;
  readonly bodyText: string;
  /** `replied`: the operation ran. `closed`: it never will under this key. `open`: it may yet. */
  readonly outcome: "replied" | "closed" | "open";
};
/** Regulator → manager: replies were released of operations that may emit these effects. */
export type EffectsEmittedMessage = {
  readonly kind: "effectsEmitted";
  readonly names: readonly string[];
  /** Counts these messages from 1 in each process. Health reports repeat it, so that a lost one is noticed. */
  readonly number: number;
};

export type ControlMessage =
  | SystemRequestMessage
  | SystemReplyMessage
  | EffectsEmittedMessage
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
  followLogs: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  logState: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
  logRecords: { from: ["traffic-regulator"], to: ["traffic-regulator"] },
};

export const isControlKind = (kind: string): kind is ControlMessage["kind"] => Object.hasOwn(MAY_SEND_CONTROL, kind);
