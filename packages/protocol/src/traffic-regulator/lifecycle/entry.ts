/** The operations that admission may use. Admission gets this interface instead of the state that they work on. */

import { answerWithheld, noteAdmitted } from "../attribution/index.ts";
import { type LearnedMatch, laneFullResponse, lacksRoomInLane, screenLearned } from "../learning/index.ts";
import type { Access } from "../leases/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import type { AdmittedRecord, Hold, QuarantinedRecord, RespondEffect } from "../types.ts";
import { isAdmitting } from "./completion.ts";
import { holdTerms } from "./holding.ts";
import { makePending, startRequest } from "./intake.ts";
import { quarantineRequest, quarantineResponse } from "./quarantining.ts";
import type { LifecycleContext } from "./state.ts";
import { answerBelowQuorum } from "./timeouts/quorum.ts";
import { schedule } from "./timeouts/timers.ts";

type Answer = Omit<RespondEffect, "kind" | "exchange">;

export interface LifecycleEntry {
  /** True once this regulator is the primary and the genesis objects exist. */
  isAdmitting(): boolean;
  /** Creates the in-memory request and counts it towards its version's canary period. */
  create(record: AdmittedRecord, access: Access): PendingRequest;
  /** Journals the request, adds it to L3 and starts processing it. */
  start(request: PendingRequest): void;
  /** A retry has been attached to a pending request: answers it now if waiting is pointless, otherwise sets its timeout. */
  onRetry(request: PendingRequest): void;
  screenLearned(record: AdmittedRecord): LearnedMatch | undefined;
  /** True if the request's operation is guarded against it, and the suspect lane is full. */
  lacksRoomInLane(record: AdmittedRecord): boolean;
  laneFullResponse(record: AdmittedRecord): Answer;
  quarantine(entry: QuarantinedRecord): void;
  quarantineResponse(entry: QuarantinedRecord): Answer;
  holdTerms(record: AdmittedRecord, terms: Parameters<typeof holdTerms>[2]): Hold | undefined;
}

/** Takes a getter, because the entry is itself a part of the regulator's state. */
export const createLifecycleEntry = (context: () => LifecycleContext): LifecycleEntry => ({
  isAdmitting: () => isAdmitting(context()),
  create: (record, access) => makePending(context(), record, access, undefined, noteAdmitted(context(), record)),
  start: (request) => startRequest(context(), request),
  onRetry: (request) => onRetry(context(), request),
  screenLearned: (record) => screenLearned(context(), record),
  lacksRoomInLane: (record) => lacksRoomInLane(context(), record),
  laneFullResponse: (record) => laneFullResponse(context(), record),
  quarantine: (entry) => quarantineRequest(context(), entry),
  quarantineResponse: (entry) => quarantineResponse(context(), entry),
  holdTerms: (record, terms) => holdTerms(context(), record, terms),
});

function onRetry(regulator: LifecycleContext, request: PendingRequest): void {
  if (regulator.lifecycle.quorum.isMissing) answerBelowQuorum(regulator, request);
  else if (request.withheldFor !== undefined) answerWithheld(regulator, request);
  else schedule(regulator, request);
}
