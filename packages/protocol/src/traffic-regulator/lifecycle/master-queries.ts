/** Asks the state masters for the outcome of a request, or to close its ID. `outcomes.ts` handles their answers. */
import { isUsable, sendToMasters } from "../leases/index.ts";
import { earlierIdOf, type PendingRequest } from "../logs/index.ts";
import type { LifecycleContext } from "./state.ts";
import { retryAfter } from "./timeouts/timers.ts";

export const OUTCOME_REPEAT_MS = 300;
const CLOSE_REPEAT_MS = 300;
const QUESTIONS_PER_MESSAGE = 512;

export function askOutcome(regulator: LifecycleContext, request: PendingRequest): void {
  const settled = request.clusters.every((cluster) =>
    isUsable(regulator, regulator.leases.placement.domainOf(cluster)),
  );
  const earlierId = request.isPlainIdUnused ? undefined : earlierIdOf(regulator, request.record);
  if (settled) regulator.lifecycle.outcomeQuestions.add(earlierId ?? request.requestId);
  retryAfter(regulator, request, OUTCOME_REPEAT_MS);
}

export function sendOutcomeQuestions(regulator: LifecycleContext): void {
  if (regulator.lifecycle.outcomeQuestions.size === 0) return;
  const requests = [...regulator.lifecycle.outcomeQuestions];
  regulator.lifecycle.outcomeQuestions.clear();
  for (let from = 0; from < requests.length; from += QUESTIONS_PER_MESSAGE)
    sendToMasters(regulator, { kind: "outcomeOf", requests: requests.slice(from, from + QUESTIONS_PER_MESSAGE) });
}

export function askToClose(regulator: LifecycleContext, request: PendingRequest): void {
  const { requestId, home } = request;
  sendToMasters(regulator, { kind: "close", requestId, home });
  retryAfter(regulator, request, CLOSE_REPEAT_MS);
}
