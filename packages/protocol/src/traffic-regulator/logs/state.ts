/** The regulator as far as this room sees it, and how others write into the logs. */
import type { RegulatorFact, RequestEventSeen, RequestId } from "@redoubt/shared";
import { append, type Common, publish } from "../context.ts";
import type { PendingRequest } from "./request.ts";
import type { RequestLogs } from "./request-logs.ts";

export interface Regulator extends Common {
  readonly logs: RequestLogs;
}

/** Remembers for administrators what happened to a request. */
export function note(regulator: Common, request: PendingRequest, event: RequestEventSeen): void {
  request.trace.add(regulator.turn.now, event);
}

/** The same for a request that may have left L3; nothing when it is not remembered. */
export function noteById(regulator: Regulator, requestId: RequestId, event: RequestEventSeen): void {
  const { logs, turn } = regulator;
  const trace = logs.pending(requestId)?.trace ?? logs.traces.of(requestId);
  trace?.add(turn.now, event);
}

/** Journals a fact; it goes to the manager at the end of the step and again until acknowledged. */
export function addFact(regulator: Regulator, fact: RegulatorFact): void {
  const numbered = regulator.logs.facts.add(fact, Math.trunc(regulator.turn.wall));
  append(regulator, { kind: "fact", ...numbered });
  publish(regulator, { kind: "fact", fact });
}
