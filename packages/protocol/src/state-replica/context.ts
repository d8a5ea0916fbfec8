/** The state of one state replica, and the output of one step. */
import type { Digest, Epoch, ServerName } from "@redoubt/shared";
import type { Applications } from "../applications.ts";
import { type Hasher, put, type RecordNumber, type Step as StepOf } from "../core.ts";
import type { RecentKeys } from "../recent.ts";
import type { Budgets } from "./admission/budgets.ts";
import type { Examiner } from "./admission/examination.ts";
import type { Gaps } from "./admission/gaps.ts";
import type { HeldChanges } from "./admission/held-changes.ts";
import type { RefusalReports } from "./admission/refusals.ts";
import type { TicketKeys } from "./admission/ticket-keys.ts";
import type { Evidence, RivalChanges } from "./answers/evidence.ts";
import type { Reports } from "./answers/reports.ts";
import type { ShadowTests } from "./answers/shadow.ts";
import type { WaitingPromise } from "./decisions/promises.ts";
import type { StreamState } from "./decisions/stream.ts";
import type { Erasures } from "./erasure/erasures.ts";
import type { HorizonKeeper } from "./horizon/horizon.ts";
import type { SnapshotFiles } from "./horizon/snapshot-files.ts";
import type { Joiner } from "./joining/joiner.ts";
import type { Supplier } from "./joining/supplier.ts";
import type { AccessLogs } from "./reads/accesses.ts";
import type { DerivedReads } from "./reads/derived-reads.ts";
import type { WaitingFetches } from "./reads/fetches.ts";
import type { Transfer } from "./recovery/state-transfer.ts";
import type { DamageReports } from "./scrub/damage-reports.ts";
import type { IndexAudits } from "./scrub/index-audits.ts";
import type { Scrub } from "./scrub/scrub.ts";
import type { ReadConfirmations } from "./storage/confirmations.ts";
import type { RecordReads } from "./storage/record-reads.ts";
import type { ReplicaStore } from "./storage/store.ts";
import type { ChangeEntry } from "./storage/stored-batch.ts";
import type {
  AbandonedRecords,
  StateReplicaConfiguration,
  StateReplicaDependencies,
  StateReplicaDurable,
  StateReplicaEffect,
} from "./types.ts";

/** One step of this core. */
export type Step = StepOf<StateReplicaEffect>;

export interface JournalPosition {
  /** Number of the record that is journalled next. */
  next: RecordNumber;
  /** The journal's identity; empty until it has one. */
  identity: string;
  /** Abandoned ranges of records, ascending. */
  abandoned: readonly AbandonedRecords[];
}

export interface Replica {
  readonly hasher: Hasher;
  readonly applications: Applications;
  readonly configuration: StateReplicaConfiguration;
  masters: readonly ServerName[];
  /** The versions whose local indexes it keeps, once its driver has named them. */
  readyVersions?: readonly string[];
  readonly examiner: Examiner;
  readonly store: ReplicaStore;
  readonly reads: RecordReads;
  readonly journal: JournalPosition;
  readonly held: HeldChanges;
  readonly gaps: Gaps;
  readonly accesses: AccessLogs;
  readonly evidence: Evidence;
  readonly rivals: RivalChanges;
  readonly reports: Reports;
  readonly refusals: RefusalReports;
  readonly budgets: Budgets;
  readonly fetches: WaitingFetches;
  readonly derivedReads: DerivedReads;
  readonly shadows: ShadowTests;
  readonly stream: StreamState;
  readonly transfer: Transfer;
  readonly scrub: Scrub;
  readonly audits: IndexAudits;
  readonly horizon: HorizonKeeper;
  readonly erasures: Erasures;
  readonly files: SnapshotFiles;
  readonly joiner: Joiner;
  readonly supplier: Supplier;
  readonly openView: StateReplicaDependencies["openView"];
  readonly findSecrets: StateReplicaDependencies["findSecrets"];
  readonly damage: DamageReports;
  /** Promises requested before this member had applied their epoch. */
  readonly promises: WaitingPromise[];
  /** Recently confirmed read-only changes; lost on restart. */
  readonly confirmations: ReadConfirmations;
  /** Number of object histories being read. */
  readonly descriptions: { open: number };
  /** Entries whose acceptance test is running, by the name of the test. */
  readonly testing: Map<string, ChangeEntry>;
  /** Changes refused in sequence. */
  readonly refused: RecentKeys<Digest>;
  readonly keys: TicketKeys;
  /** `decided` is backed by journalled decisions. The other fields may rest only on the regulator's own claim. */
  readonly regulator: {
    server: ServerName;
    epoch: Epoch;
    decided: { readonly server: ServerName; readonly epoch: Epoch };
  };
}

/** The replicas that may have what this one lacks. */
export function suppliersOf({ stream, configuration }: Replica): ServerName[] {
  return [...new Set([...stream.peers, ...stream.members])].filter((server) => server !== configuration.self);
}

/** Appends to the journal; returns the record's number. */
export function journal(
  replica: Replica,
  step: Step,
  record: StateReplicaDurable,
  durability: "synced" | "written",
): RecordNumber {
  put(step, { kind: "append", record, durability });
  return replica.journal.next++;
}
