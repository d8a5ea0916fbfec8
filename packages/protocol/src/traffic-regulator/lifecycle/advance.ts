/** The one place where a request changes its state: looks up the transition table, tidies up, and enters the new state. */
import { unreachable } from "@redoubt/shared";
import { enterShadowing } from "../attribution/index.ts";
import { growRoom } from "../leases/index.ts";
import { note, type PendingRequest, type RequestEvent } from "../logs/index.ts";
import { enterFetching } from "./release/answers.ts";
import { nextState } from "./transitions.ts";
import { enterRunning, enterWaiting } from "./dispatch.ts";
import { enterEnded } from "./completion.ts";
import { askOutcome, enterClosing, enterSurviving } from "./outcomes.ts";
import { type Regulator, schedule } from "./state.ts";

/** True when the event changed the state. */
export function advance(regulator: Regulator, request: PendingRequest, event: RequestEvent): boolean {
  const from = request.state;
  const next = nextState(from, event);
  if (next === from) return false;
  if (from === "waiting") regulator.way.waiting.delete(request);
  if (from === "running" && request.current) {
    const { server, incarnation } = request.current;
    const process = regulator.leases.servers.get(server);
    if (process?.incarnation === incarnation) {
      process.running.delete(request.requestId);
      process.alone.delete(request.requestId);
      process.sifted.delete(request.requestId);
      if (event === "released") growRoom(process);
    }
  }
  if ((event === "released" || event === "replied") && request.current?.disposable)
    regulator.blame.suspects.passed(request.record.clientId);
  request.state = next;
  note(regulator, request, { kind: "entered", state: next, because: event });
  request.retryAt = undefined;
  request.retryDelayMs = 0;
  enter(regulator, request);
  return true;
}

/** What happens when a request enters its state. */
export function enter(regulator: Regulator, request: PendingRequest): void {
  switch (request.state) {
    case "checking":
      // Only once its clusters are settled in this regulator's time: before, "unknown" would mean nothing.
      askOutcome(regulator, request);
      return;
    case "waiting":
      enterWaiting(regulator, request);
      return;
    case "running":
      enterRunning(regulator, request);
      return;
    case "doomed":
      schedule(regulator, request);
      return;
    case "surviving":
      enterSurviving(regulator, request);
      return;
    case "shadowing":
      enterShadowing(regulator, request);
      return;
    case "closing":
      enterClosing(regulator, request);
      return;
    case "fetching":
      enterFetching(regulator, request);
      return;
    case "ended":
      enterEnded(regulator, request);
      return;
    default:
      unreachable(request.state);
  }
}
