/**
 * The way of one request through L3, as a state machine.
 *
 *   checking ─unknown→ waiting ─dispatched→ running ─released→ ended
 *                         ↑                   │ failed, lost
 *                         │                   ↓
 *                         ├──deadInnocent── doomed ─survived→ surviving ─verified→ fetching ─replied→ ended
 *                         │                   │ deadBlamed
 *                         └──innocent─── shadowing ─malformed→ closing ─closed→ ended
 *                                           ↑ suspended    │ held
 *                                             (from waiting)└─→ ended (in L1, until a person or its time decides)
 *
 * A second attempt starts only after the first is dead for ever (settlement; a read may be made again at any time, also
 * from `fetching`), and a definite rejection leaves only after
 * the masters closed the id. Masters' decisions (`verified`, `closed`) win in every state.
 */
import type { RequestEvent, RequestState } from "../logs/index.ts";

/** What each event makes of a state; where nothing is said, nothing happens. */
export const TRANSITIONS: Readonly<Record<RequestState, Readonly<Partial<Record<RequestEvent, RequestState>>>>> = {
  checking: {
    unknown: "waiting",
    survived: "surviving",
    verified: "fetching",
    closed: "ended",
  },
  waiting: {
    dispatched: "running",
    survived: "surviving",
    malformed: "closing",
    suspended: "shadowing",
    verified: "fetching",
    closed: "ended",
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
  },
  doomed: {
    released: "ended",
    deadInnocent: "waiting",
    deadBlamed: "shadowing",
    deadCondemned: "closing",
    survived: "surviving",
    verified: "fetching",
    closed: "ended",
  },
  surviving: {
    released: "ended",
    failed: "doomed",
    deadInnocent: "waiting",
    deadBlamed: "shadowing",
    deadCondemned: "closing",
    verified: "fetching",
    closed: "ended",
  },
  shadowing: {
    survived: "surviving",
    innocent: "waiting",
    malformed: "closing",
    verified: "fetching",
    closed: "ended",
  },
  closing: {
    verified: "fetching",
    closed: "ended",
    held: "ended",
  },
  fetching: {
    superseded: "waiting",
    replied: "ended",
  },
  ended: {},
};

export const nextState = (state: RequestState, event: RequestEvent): RequestState => TRANSITIONS[state][event] ?? state;
