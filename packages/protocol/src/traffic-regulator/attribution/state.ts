/** The state that fault attribution owns, and the parts of the regulator that it needs. */
import type { Pin, PinReadMessage, RequestId } from "@redoubt/shared";
import type { BaseContext } from "../context.ts";
import type { Domain, LeasesState } from "../leases/index.ts";
import type { PendingRequest, RequestEvent, RequestLogs } from "../logs/index.ts";
import type { AdmittedRecord } from "../types.ts";
import { BatchFates } from "./batch-fates.ts";
import { Breaker } from "./circuit-breaker/breaker.ts";
import { VersionProgress } from "./circuit-breaker/version-progress.ts";
import { DryRuns } from "./dry-runs/registry.ts";
import { Restrictions } from "./restrictions.ts";
import { LatenessWatch } from "./lateness/watch.ts";
import { Accusations } from "./misbehaviour/accusations.ts";
import { Inquiries } from "./misbehaviour/inquiry-state.ts";
import { Audits, Equivocations, MisbehaviourLedger } from "./misbehaviour/ledgers.ts";
import { RecentFailures } from "./recent-failures.ts";
import { HarmlessCopies } from "./sanctions/harmless-copies.ts";
import { Quarantine } from "./sanctions/quarantine.ts";
import { Suspects } from "./sanctions/suspects.ts";
import { ShadowRuns } from "./shadow-runs/registry.ts";
import { Reputations } from "./reputations.ts";

/** What the members are to pin, for an attempt, a shadow run or a dry run. */
export interface PinOrder extends Pick<PinReadMessage, "read" | "at"> {
  readonly domain: Domain;
  /** Tries again to issue the ticket: the pin has arrived, or the members have given none for this long. */
  resume(failedForMs: number): void;
}

/** Callbacks through which attribution moves requests on. The creator of this state supplies them. */
export interface LifecycleCallbacks {
  /** Applies an event to a request. Returns true if its state changed. */
  advance(request: PendingRequest, event: RequestEvent): boolean;
  /** Queues the request for another dispatch. */
  wait(request: PendingRequest): void;
  /** Answers 503 to a request that has had no attempt, and forgets it. */
  shed(request: PendingRequest, kind?: "unpinned"): void;
  /** Dispatches waiting requests, because capacity may have become free. */
  dispatchWaiting(): void;
  /** True while batches that survived the domain's last settlement are neither verified nor aborted. */
  hasSurvivors(domain: Domain): boolean;
  /** The pin that has just arrived for this subject. If there is none, the members are asked. */
  takePin(subject: object, order: PinOrder): Pin | undefined;
  /** A quarantined request has turned out to be no attack. */
  exonerated(requestId: RequestId): void;
  /** Inputs of this request's operation that have succeeded, those of other callers first. */
  examplesOf(record: AdmittedRecord): readonly string[];
  /** The recent average number of ordinary requests in flight. */
  occupancy(): number;
}

/** The latest proved attack of each end user on each operation. */
export type Slowdowns = Map<string, RequestId>;

export interface AttributionState {
  readonly callbacks: LifecycleCallbacks;
  readonly versions: VersionProgress;
  readonly quarantine: Quarantine;
  readonly harmlessCopies: HarmlessCopies;
  readonly lateness: LatenessWatch;
  readonly breaker: Breaker;
  readonly misbehaviour: MisbehaviourLedger;
  readonly accusations: Accusations;
  readonly inquiries: Inquiries;
  readonly audits: Audits;
  readonly fates: BatchFates;
  readonly equivocations: Equivocations;
  readonly suspects: Suspects;
  readonly shadows: ShadowRuns;
  readonly dryRuns: DryRuns;
  readonly recentFailures: RecentFailures;
  readonly standings: Reputations;
  readonly restrictions: Restrictions;
  readonly slowdowns: Slowdowns;
  /** Clients with a key and a verified request. */
  readonly establishedClients: Set<string>;
  /** Principals that have sent a request that matches a signature. */
  readonly recognised: Set<string>;
  /** Requests that wait without an attempt because the acceptance test is the suspect. */
  readonly withheld: Set<PendingRequest>;
}

/** What this folder needs besides its own state. It cannot see the lifecycle, and moves requests only through the callbacks. */
export interface AttributionContext extends BaseContext {
  readonly attribution: AttributionState;
  readonly leases: LeasesState;
  readonly logs: RequestLogs;
}

export const createAttributionState = (callbacks: LifecycleCallbacks): AttributionState => ({
  callbacks,
  versions: new VersionProgress(),
  quarantine: new Quarantine(),
  lateness: new LatenessWatch(),
  breaker: new Breaker(),
  misbehaviour: new MisbehaviourLedger(),
  accusations: new Accusations(),
  inquiries: new Inquiries(),
  audits: new Audits(),
  fates: new BatchFates(),
  equivocations: new Equivocations(),
  suspects: new Suspects(),
  shadows: new ShadowRuns(),
  dryRuns: new DryRuns(),
  recentFailures: new RecentFailures(),
  harmlessCopies: new HarmlessCopies(),
  standings: new Reputations(),
  restrictions: new Restrictions(),
  slowdowns: new Map(),
  establishedClients: new Set(),
  recognised: new Set(),
  withheld: new Set(),
});
