/** Assembles the regulator's state from the parts that its folders own. Only the files at this level see all of it. */

import { LIMITS } from "@redoubt/shared";
import { Applications } from "../applications.ts";
import { type AdmissionState, createAdmissionState } from "./admission/index.ts";
import { type AttributionState, createAttributionState } from "./attribution/index.ts";
import type { BaseContext, Settings } from "./context.ts";
import { createLearningState, type LearningState, withdrawLessons } from "./learning/index.ts";
import { createLeasesState, type LeasesState } from "./leases/index.ts";
import {
  advance,
  createLifecycleState,
  dispatchWaiting,
  enterWaiting,
  KeyQuota,
  type LifecycleState,
  shed,
  takePin,
} from "./lifecycle/index.ts";
import { RequestLogs } from "./logs/index.ts";
import { TrafficCounters } from "./traffic.ts";
import type { TrafficRegulatorConfiguration, TrafficRegulatorDependencies } from "./types.ts";

export interface RegulatorState extends BaseContext {
  readonly admission: AdmissionState;
  readonly lifecycle: LifecycleState;
  readonly learning: LearningState;
  readonly attribution: AttributionState;
  readonly leases: LeasesState;
  readonly logs: RequestLogs;
  /** The manager's commands that have already been executed, newest last. */
  readonly orders: Set<string>;
  /** True once the journal has been replayed. Nothing is done before that. */
  started: boolean;
}

/** Time that a client waits for a pending request before it gets 504 `outcome-unknown`. @limit HTTP connections */
const CLIENT_DEADLINE_MS = 10_000;
const VERIFIED_IN_MEMORY_MAX = 50_000;

const settingsOf = (configuration: TrafficRegulatorConfiguration): Settings => ({
  self: configuration.self,
  managers: configuration.managers ?? ["configuration-manager-1"],
  windowMs: configuration.windowMs ?? LIMITS.idempotencyWindowMs,
  configurationVersionMin: configuration.configurationVersionMin ?? 0,
  keysMax: configuration.keysMax ?? LIMITS.idempotencyKeysMax,
  clientDeadlineMs: configuration.clientDeadlineMs ?? CLIENT_DEADLINE_MS,
  pendingRequestsMax: configuration.pendingRequestsMax ?? LIMITS.pendingRequestsMax,
  pendingRequestsPerClientMax: configuration.pendingRequestsPerClientMax ?? LIMITS.pendingRequestsPerClientMax,
});

export function createRegulatorState(
  dependencies: TrafficRegulatorDependencies,
  configuration: TrafficRegulatorConfiguration,
): RegulatorState {
  const { masters, application } = configuration;
  const settings = settingsOf(configuration);
  const requestsMax = configuration.requestsPerClientPerWindowMax ?? LIMITS.requestsPerClientPerWindowMax;
  const regulator: RegulatorState = {
    step: { now: 0, wall: 0, effects: [] },
    dependencies,
    settings,
    application,
    applications: new Applications(application, configuration.otherVersions),
    wanted: undefined,
    epoch: 0,
    demoted: false,
    traffic: new TrafficCounters(),
    records: 0,
    logs: new RequestLogs(
      dependencies.hasher,
      configuration.verifiedInMemoryMax ?? VERIFIED_IN_MEMORY_MAX,
      settings.windowMs,
    ),
    leases: createLeasesState(dependencies, masters, configuration.overload),
    attribution: createAttributionState({
      advance: (request, event) => advance(regulator, request, event),
      wait: (request) => enterWaiting(regulator, request),
      shed: (request, kind) => shed(regulator, request, kind),
      dispatchWaiting: () => dispatchWaiting(regulator),
      hasSurvivors: (domain) => regulator.lifecycle.survivors.holdsUp(domain),
      takePin: (subject, order) => takePin(regulator, subject, order),
      exonerated: (requestId) => withdrawLessons(regulator, requestId),
      examplesOf: (record) => regulator.learning.sample.successesOf(record),
      occupancy: () => regulator.lifecycle.scheduler.occupancyAt(regulator.step.now),
    }),
    learning: createLearningState(),
    lifecycle: createLifecycleState(new KeyQuota(settings.windowMs, requestsMax), configuration.windowScale),
    admission: createAdmissionState(dependencies.compileExpression),
    orders: new Set(),
    started: false,
  };
  return regulator;
}
