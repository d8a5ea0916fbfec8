/**
 * Request traces for the console's request page. No decision depends on them, so they are not journalled. The number of
 * traces, their hops and the length of each hop are bounded. Traces of failed requests are kept separately, so that
 * successful traffic does not evict them.
 */
import {
  type RequestEventSeen,
  type RequestHop,
  type RequestId,
  type RequestTraceSeen,
  trimOldest,
  type Verdict,
} from "@redoubt/shared";

/** Traces of uneventful requests in the regulator's memory. @limit Retention */
const QUIET_MAX = 2_000;
/** Traces of requests with a failure or retry in the regulator's memory. @limit Retention */
const REMARKABLE_MAX = 1_000;
const HOPS_MAX = 96;
/** The last hops show the outcome, so this many are always kept. */
const LAST_HOPS_KEPT = 16;
const TEXT_MAX = 240;

/** Kinds that make a request worth keeping longer. */
const REMARKABLE: ReadonlySet<RequestEventSeen["kind"]> = new Set([
  "failed",
  "shadowStarted",
  "shadowEnded",
  "convicted",
]);

export class RequestTrace {
  readonly since: number;
  readonly #host: string;
  readonly #startedAt: number;
  /** Hops are built from these two arrays on demand. */
  readonly #events: RequestEventSeen[] = [];
  readonly #times: number[] = [];
  #omitted = 0;
  isRemarkable = false;

  /** `wall` and `now` of the same moment. */
  constructor(host: string, wall: number, now: number) {
    this.#host = host;
    this.since = Math.trunc(wall);
    this.#startedAt = now;
  }

  add(now: number, event: RequestEventSeen): void {
    if (REMARKABLE.has(event.kind)) this.isRemarkable = true;
    if (this.#events.length >= HOPS_MAX) {
      for (const list of [this.#events, this.#times]) list.splice(HOPS_MAX - LAST_HOPS_KEPT, 1);
      this.#omitted++;
    }
    this.#events.push(bounded(event));
    this.#times.push(Math.round((now - this.#startedAt) * 1_000) / 1_000);
  }

  /** Records an answer that arrives after the release. Nothing validates it, so each member of the attempt gets one. */
  addLate(now: number, late: Extract<RequestEventSeen, { kind: "acknowledged" }>): void {
    const isOfAttempt = (hop: RequestEventSeen): boolean => "attempt" in hop && hop.attempt === late.attempt;
    const hops = this.#events.filter(isOfAttempt);
    const isMember = hops.some((hop) => hop.kind === "dispatched" && hop.members.includes(late.server));
    const hasRecorded = hops.some((hop) => hop.kind === "acknowledged" && hop.server === late.server);
    if (isMember && !hasRecorded) this.add(now, late);
  }

  get seen(): RequestTraceSeen {
    const hops = this.#events.map((event, index): RequestHop => ({ ...event, ms: this.#times[index] as number }));
    return { since: this.since, host: this.#host, hops, omitted: this.#omitted };
  }
}

/** Truncates the strings in a hop, which come from servers that may be faulty. */
function bounded(event: RequestEventSeen): RequestEventSeen {
  switch (event.kind) {
    case "failed":
      return { ...event, check: cut(event.check), detail: cut(event.detail) };
    case "shadowEnded":
      return { ...event, detail: cut(event.detail) };
    case "convicted":
      return { ...event, evidence: cut(event.evidence) };
    case "acknowledged":
      return event.verdict && event.verdict.kind !== "pass"
        ? { ...event, verdict: boundedVerdict(event.verdict) }
        : event;
    case "tested":
    case "shadowTested":
      return { ...event, verdict: boundedVerdict(event.verdict) };
    default:
      return event;
  }
}

function boundedVerdict(verdict: Verdict): Verdict {
  switch (verdict.kind) {
    case "fail":
      return { kind: "fail", check: cut(verdict.check), detail: cut(verdict.detail) };
    case "unable":
      return { kind: "unable", detail: cut(verdict.detail) };
    default:
      return verdict;
  }
}

const cut = (text: string): string => (text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text);

/** Traces of requests that have left L3. */
export class Traces {
  readonly #quiet = new Map<RequestId, RequestTrace>();
  readonly #remarkable = new Map<RequestId, RequestTrace>();

  keep(requestId: RequestId, trace: RequestTrace): void {
    const [traces, max] = trace.isRemarkable
      ? ([this.#remarkable, REMARKABLE_MAX] as const)
      : ([this.#quiet, QUIET_MAX] as const);
    traces.set(requestId, trace);
    trimOldest(traces, max);
  }

  forget(requestId: RequestId): void {
    for (const traces of [this.#quiet, this.#remarkable]) traces.delete(requestId);
  }

  of(requestId: RequestId): RequestTrace | undefined {
    return this.#remarkable.get(requestId) ?? this.#quiet.get(requestId);
  }
}
