/**
 * The state machine of a request in L3. The names of states and events are stored in traces: `doomed` means aborting,
 * and the `dead…` events mean that the attempt was aborted and the request is retried, diagnosed or rejected.
 *
 *   checking ─unknown→ waiting ─dispatched→ running ─released→ ended
 *                         ↑                   │ failed, lost
 *                         │                   ↓
 *                         ├──deadInnocent── doomed ─survived→ surviving ─verified→ fetching ─replied→ ended
 *                         │                   │ deadBlamed
 *                         └──innocent─── shadowing ─malformed→ closing ─closed→ ended
 *                                           ↑ suspended    │ held
 *                                             (from waiting)└─→ ended (in L1, until it is reviewed or expires)
 *
 * A second attempt starts only after a settlement has aborted the first for good. A read-only request may be retried at
 * any time, even from `fetching`. A definite rejection is sent only after the masters have closed the request ID. The
 * masters' decisions (`verified`, `closed`) take precedence in every state.
 */

import { stopDiagnosis } from "../attribution/index.ts";
import { growCapacity } from "../leases/index.ts";
import { note, type PendingRequest, type RequestEvent, type RequestState } from "../logs/index.ts";
import type { LifecycleContext } from "./state.ts";

/** The event leaves the state unchanged: it is late, a duplicate, or does not apply there. */
const IGNORED = null;

/** Total, so that the compiler demands a decision for every cell when a state or an event is added. */
export const TRANSITIONS: Readonly<
  Record<RequestState, Readonly<Record<RequestEvent, RequestState | typeof IGNORED>>>
> = {
  checking: {
    unknown: "waiting",
    survived: "surviving",
    verified: "fetching",
    closed: "ended",
    dispatched: IGNORED,
    released: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    deadInnocent: IGNORED,
    deadBlamed: IGNORED,
    deadCondemned: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
  waiting: {
    dispatched: "running",
    survived: "surviving",
    malformed: "closing",
    suspended: "shadowing",
    verified: "fetching",
    closed: "ended",
    unknown: IGNORED,
    released: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    deadInnocent: IGNORED,
    deadBlamed: IGNORED,
    deadCondemned: IGNORED,
    innocent: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
  running: {
    released: "ended",
    failed: "doomed",
    lost: "doomed",
    superseded: "waiting",
    deadInnocent: "waiting",
    deadBlamed: "shadowing",
    deadCondemned: "closing",
    survived: "surviving",
    verified: "fetching",
    closed: "ended",
    unknown: IGNORED,
    dispatched: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
  doomed: {
    released: "ended",
    deadInnocent: "waiting",
    deadBlamed: "shadowing",
    deadCondemned: "closing",
    survived: "surviving",
    verified: "fetching",
    closed: "ended",
    unknown: IGNORED,
    dispatched: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
  surviving: {
    released: "ended",
    failed: "doomed",
    deadInnocent: "waiting",
    deadBlamed: "shadowing",
    deadCondemned: "closing",
    verified: "fetching",
    closed: "ended",
    unknown: IGNORED,
    dispatched: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    survived: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
  shadowing: {
    survived: "surviving",
    innocent: "waiting",
    malformed: "closing",
    verified: "fetching",
    closed: "ended",
    unknown: IGNORED,
    dispatched: IGNORED,
    released: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    deadInnocent: IGNORED,
    deadBlamed: IGNORED,
    deadCondemned: IGNORED,
    suspended: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
  closing: {
    verified: "fetching",
    closed: "ended",
    held: "ended",
    unknown: IGNORED,
    dispatched: IGNORED,
    released: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    deadInnocent: IGNORED,
    deadBlamed: IGNORED,
    deadCondemned: IGNORED,
    survived: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    replied: IGNORED,
  },
  fetching: {
    superseded: "waiting",
    replied: "ended",
    unknown: IGNORED,
    dispatched: IGNORED,
    released: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    deadInnocent: IGNORED,
    deadBlamed: IGNORED,
    deadCondemned: IGNORED,
    survived: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    verified: IGNORED,
    closed: "ended",
    held: IGNORED,
  },
  ended: {
    unknown: IGNORED,
    dispatched: IGNORED,
    released: IGNORED,
    failed: IGNORED,
    lost: IGNORED,
    superseded: IGNORED,
    deadInnocent: IGNORED,
    deadBlamed: IGNORED,
    deadCondemned: IGNORED,
    survived: IGNORED,
    innocent: IGNORED,
    malformed: IGNORED,
    suspended: IGNORED,
    verified: IGNORED,
    closed: IGNORED,
    held: IGNORED,
    replied: IGNORED,
  },
};

export const nextState = (state: RequestState, event: RequestEvent): RequestState => TRANSITIONS[state][event] ?? state;

/**
 * The only function that changes the state of an admitted request. It frees what the old state held, and returns whether the state
 * changed. The caller then runs the entry action of the new state; `advance` does both.
 */
export function transition(regulator: LifecycleContext, request: PendingRequest, event: RequestEvent): boolean {
  const from = request.state;
  const next = nextState(from, event);
  if (next === from) return false;
  if (from === "waiting") regulator.lifecycle.waiting.delete(request);
  if (from === "shadowing") stopDiagnosis(regulator, request);
  if (from === "running" && request.current) {
    const { server, incarnation } = request.current;
    const process = regulator.leases.servers.get(server);
    regulator.lifecycle.dispatches.ended(request.current, regulator.step.now);
    if (process?.incarnation === incarnation) {
      process.running.delete(request.requestId);
      process.alone.delete(request.requestId);
      process.batched.delete(request.requestId);
      if (event === "released") growCapacity(process);
    }
  }
  if ((event === "released" || event === "replied") && request.current?.disposable)
    regulator.attribution.suspects.passed(request.record.clientId);
  request.state = next;
  if (next === "ended" && request.timer) request.timer.request = undefined;
  note(regulator, request, { kind: "entered", state: next, because: event });
  request.retryAt = undefined;
  request.retryDelayMs = 0;
  return true;
}
