/** The message catalogue, and the table of who may send what. Any other message closes the link and is reported. */
import type { Component } from "../components.ts";
import type { ToAcceptanceTestServer } from "./acceptance-test-server.ts";
import type { ToConfigurationManager } from "./configuration-manager.ts";
import type { ToExecutionServer } from "./execution-server.ts";
import type { ToStateMaster } from "./state-master.ts";
import type { ToStateReplica } from "./state-replica.ts";
import type { ToTrafficRegulator } from "./traffic-regulator.ts";

export interface MessagesTo {
  readonly "traffic-regulator": ToTrafficRegulator;
  readonly "execution-server": ToExecutionServer;
  readonly "acceptance-test-server": ToAcceptanceTestServer;
  readonly "state-replica": ToStateReplica;
  readonly "state-master": ToStateMaster;
  readonly "configuration-manager": ToConfigurationManager;
}

export type AnyMessage = MessagesTo[keyof MessagesTo];

const ROWS = {
  "execution-server": {
    "traffic-regulator": ["dispatch", "shadowRun"],
    "state-replica": ["fetched", "acknowledged", "refused", "resend"],
  },
  "state-replica": {
    "execution-server": ["fetch", "change", "evidence", "shadowResult"],
    "traffic-regulator": [
      "ticketKey",
      "answerAgain",
      "readRound",
      "pinRead",
      "doubtIndexes",
      "redesignate",
      "givenState",
    ],
    "state-master": [
      "stream",
      "promise",
      "fence",
      "reported",
      "damageNoted",
      "takeSnapshot",
      "planErasure",
      "erasureRoots",
    ],
    "state-replica": ["fetchChanges", "changes", "parents", "fetchSnapshotBytes", "snapshotBytes"],
    "acceptance-test-server": ["fetchRecord"],
    "configuration-manager": ["describeObject", "describeChanges", "readHistory", "auditIndex"],
  },
  "traffic-regulator": {
    "state-replica": [
      "answer",
      "readAnswer",
      "pinned",
      "askTicketKey",
      "askTester",
      "refusalReport",
      "evidenceReport",
      "shadowVerdict",
    ],
    "execution-server": ["executionFailed"],
    "acceptance-test-server": ["acceptance", "shadowVerdict"],
    "state-master": ["stream", "outcomes", "primaryIs", "memberMisbehaved"],
    "configuration-manager": [
      "regulatorConfiguration",
      "serverGone",
      "quarantineOrder",
      "readLog",
      "regulatorQuestion",
      "signatureQuestion",
      "replayRequest",
      "cancelRequest",
      "factsAcknowledged",
    ],
  },
  "acceptance-test-server": {
    "state-replica": ["memberAnswer", "record"],
    "execution-server": ["shadowResult"],
    "traffic-regulator": ["givenState"],
    "state-master": ["stream"],
  },
  "state-master": {
    "state-master": ["paxos", "fetchRows", "rows"],
    "state-replica": [
      "report",
      "promised",
      "fenced",
      "follow",
      "gap",
      "checksums",
      "damage",
      "snapshotTaken",
      "erasurePlanned",
      "askErasureRoots",
    ],
    "acceptance-test-server": ["report", "follow"],
    "traffic-regulator": ["requestEpoch", "close", "outcomeOf", "claimPrimary", "askPrimary", "follow"],
    "configuration-manager": ["claimPrimary", "follow", "metadataQuery", "changeMasters", "retention", "erasure"],
  },
  "configuration-manager": {
    "traffic-regulator": [
      "regulatorFacts",
      "logPage",
      "regulatorAnswer",
      "signatureAnswer",
      "replayResult",
      "traffic",
      "applicationStatus",
    ],
    "state-replica": ["objectDescription", "changesDescription", "historyRecords", "indexAudited"],
    "state-master": ["metadata", "stream", "storageEvents", "retentionStatus", "erasureStatus"],
  },
} as const satisfies { [To in keyof MessagesTo]: Senders<MessagesTo[To]["kind"]> };

type Senders<Kind> = Readonly<Partial<Record<Component, readonly Kind[]>>>;
type Listed<Row> = Extract<Row[keyof Row], readonly string[]>[number];
/** Kinds that a component accepts and nobody may send to it. The compiler reports each as a missing property below. */
type Forgotten = {
  [To in keyof MessagesTo]: Exclude<MessagesTo[To]["kind"], Listed<(typeof ROWS)[To]>>;
}[keyof MessagesTo];

/** Who may send what: receiver → sender → kinds. Control messages (`control.ts`) have their own rows. */
export const MAY_SEND: Readonly<Partial<Record<Component, Senders<string>>>> = ROWS satisfies Record<
  Forgotten,
  "needs a row"
>;
