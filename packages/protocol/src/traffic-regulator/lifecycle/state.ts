/** The state that the request lifecycle owns, and the parts of the regulator that it needs. */

import type { RequestId } from "@redoubt/shared";
import { AdaptiveTimeout } from "../../adaptive-timeout.ts";
import type { TokenBucket } from "../../token-bucket.ts";
import type { AttributionState } from "../attribution/index.ts";
import type { BaseContext } from "../context.ts";
import { Scheduler } from "../fairness/index.ts";
import type { LearningState } from "../learning/index.ts";
import type { LeasesState } from "../leases/index.ts";
import type { PendingRequest, RequestLogs, RequestTimer } from "../logs/index.ts";
import { DispatchQueues } from "./dispatch-queues.ts";
import { GenesisProgress } from "./genesis.ts";
import type { KeyQuota } from "./key-quota.ts";
import { DerivedReads } from "./reads/state.ts";
import { Ancestors } from "./release/ancestors.ts";
import { Retests } from "./release/designations.ts";
import { Shortcut } from "./release/shortcut.ts";
import { Survivors } from "./release/survivors.ts";
import { Deadlines } from "./timeouts/deadlines.ts";
import { QuorumWatch } from "./timeouts/quorum.ts";
import { FIRST_RETRY_MS } from "./timeouts/timers.ts";

export interface LifecycleState {
  readonly genesis: GenesisProgress;
  readonly quota: KeyQuota;
  readonly scheduler: Scheduler<PendingRequest>;
  readonly quorum: QuorumWatch;
  readonly retests: Retests;
  readonly ancestors: Ancestors<PendingRequest>;
  readonly survivors: Survivors;
  readonly shortcut: Shortcut;
  readonly dispatches: DispatchQueues;
  readonly reads: DerivedReads;
  readonly deadlines: Deadlines<RequestTimer>;
  /** Recent time from a dispatch to its reply. */
  readonly adaptiveTimeout: AdaptiveTimeout;
  /** Requests in state `waiting`, oldest first. */
  readonly waiting: Set<PendingRequest>;
  /** To be judged again before the step ends. */
  readonly toJudge: Set<PendingRequest>;
  readonly outcomeQuestions: Set<RequestId>;
  /** By version and operation: how many more of its bugs may be quarantined. */
  readonly quarantineRates: Map<string, TokenBucket>;
  /** The end of an index build's latest pause, and the key of its last step if that was admitted. */
  pause: { readonly until: number; readonly lastStep?: string };
  /** The configuration has come from the manager, not from the journal or the masters. */
  hasHeardManager: boolean;
  /** When members were last asked to expedite their reports to the masters. */
  expeditedAt: number;
  maintenanceAt: number;
  /** Time of the last input other than a heartbeat. */
  lastActivityAt: number;
  trafficAt: number;
}

/** What this folder needs besides its own state. It coordinates leases, logs and fault attribution, and cannot see admission. */
export interface LifecycleContext extends BaseContext {
  readonly lifecycle: LifecycleState;
  readonly learning: LearningState;
  readonly attribution: AttributionState;
  readonly leases: LeasesState;
  readonly logs: RequestLogs;
}

export const createLifecycleState = (quota: KeyQuota, windowScale: number | undefined): LifecycleState => ({
  genesis: new GenesisProgress(),
  quota,
  scheduler: new Scheduler(windowScale),
  quorum: new QuorumWatch(),
  retests: new Retests(),
  ancestors: new Ancestors(),
  survivors: new Survivors(),
  shortcut: new Shortcut(),
  dispatches: new DispatchQueues(),
  reads: new DerivedReads(),
  deadlines: new Deadlines(),
  adaptiveTimeout: new AdaptiveTimeout(FIRST_RETRY_MS),
  waiting: new Set(),
  toJudge: new Set(),
  outcomeQuestions: new Set(),
  quarantineRates: new Map(),
  pause: { until: Number.NEGATIVE_INFINITY },
  hasHeardManager: false,
  expeditedAt: Number.NEGATIVE_INFINITY,
  maintenanceAt: 0,
  lastActivityAt: 0,
  trafficAt: 0,
});
