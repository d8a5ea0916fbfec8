/**
 * Turns a request's hops into spans. Only values that the regulator chose are copied: an execution server or an acceptance
 * test can put input into a check's name, a detail or a piece of evidence. Pure.
 */
import type { RequestHop, RequestTraceSeen, Verdict } from "@redoubt/shared";
import type { SpanAttributes, SpanTree } from "../../adapters/tracing/index.ts";

/** The states that are spans. `running` is covered by its attempt or derived read. */
const STATE_SPANS: Readonly<Record<string, string>> = {
  checking: "look up outcome",
  waiting: "wait for dispatch",
  doomed: "abort attempt",
  surviving: "await decision",
  shadowing: "attribute fault",
  closing: "reject",
  fetching: "fetch reply",
};
const ANSWER_REASONS: Readonly<Record<string, string>> = {
  patience: "timeout",
  closed: "rejected",
  withheld: "circuit-open",
};
/** Both the exchange's start and the hops' are whole milliseconds. */
const ROUNDING_MS = 1;

export const newSpan = (name: string, from: number, attributes: SpanAttributes = {}): SpanTree => ({
  name,
  from,
  to: from,
  isError: false,
  attributes,
  events: [],
  children: [],
});

/** False while the request runs, or while the masters' decision on its change is missing. */
export function isComplete({ hops }: RequestTraceSeen): boolean {
  const isStored = hops.some((hop) => hop.kind === "acknowledged" && hop.durable);
  const hasEnded = hops.some((hop) => hop.kind === "entered" && hop.state === "ended");
  return hasEnded && (!isStored || hops.some((hop) => hop.kind === "decided"));
}

/** Adds the hops to the server span of one exchange. A retry gets only what happened while it waited. */
export function addHops(server: SpanTree, trace: RequestTraceSeen): void {
  const { since, hops, omitted } = trace;
  const drawing = new Drawing(server, since);
  const isRetry = since < server.from;
  const arrival = hops.findIndex((hop) => hop.kind === "repeated" && since + hop.ms >= server.from - ROUNDING_MS);
  if (isRetry && arrival < 0) return;
  const next = hops[arrival + 1];
  if (isRetry && next?.kind === "answered" && next.because === "logged") {
    server.attributes["redoubt.answer.reason"] = "logged";
    return;
  }
  for (const hop of hops) drawing.take(hop);
  drawing.finish();
  if (omitted > 0) server.attributes["redoubt.hops.omitted"] = omitted;
  if (isRetry) cutBefore(server, server.from);
}

function cutBefore(span: SpanTree, from: number): void {
  span.from = Math.max(span.from, from);
  span.events = span.events.filter(({ at }) => at >= from);
  span.children = span.children.filter(({ to }) => to >= from);
  for (const child of span.children) cutBefore(child, from);
}

type Hop<Kind extends RequestHop["kind"]> = Extract<RequestHop, { kind: Kind }>;

class Drawing {
  readonly #server: SpanTree;
  readonly #since: number;
  /** Attempts and shadow runs by their number. */
  readonly #attempts = new Map<number, SpanTree>();
  readonly #open = new Set<SpanTree>();
  #state: SpanTree | undefined;
  /** The latest attempt or derived read. */
  #work: SpanTree | undefined;
  /** The last hop's time, and that of the last change of state. */
  #at = 0;
  #enteredAt = 0;

  constructor(server: SpanTree, since: number) {
    this.#server = server;
    this.#since = since;
  }

  take(hop: RequestHop): void {
    this.#at = this.#since + hop.ms;
    switch (hop.kind) {
      case "entered":
        this.#enter(hop);
        break;
      case "dispatched":
      case "shadowStarted":
      case "read":
        this.#beginWork(hop);
        break;
      case "acknowledged":
        this.#report(this.#attempts.get(hop.attempt), hop.durable ? "store" : "confirm", hop);
        break;
      case "tested":
      case "shadowTested":
        this.#report(this.#attempts.get(hop.attempt), "test", hop);
        break;
      case "readResult":
        this.#report(this.#work, "compute", hop);
        break;
      case "failed":
        this.#end(this.#attempts.get(hop.attempt), true, { "error.type": hop.detector });
        break;
      case "shadowEnded":
        this.#end(this.#attempts.get(hop.attempt), hop.judgement === "malformed", {
          "redoubt.judgement": hop.judgement,
        });
        break;
      case "decided":
        this.#decide(hop);
        break;
      case "answered":
        this.#answer(hop);
        break;
      case "convicted":
        this.#event("server confirmed faulty", { "redoubt.server": hop.server });
        break;
      case "restored":
        this.#event("restored from the journal");
        break;
      case "repeated":
        this.#event("retry arrived");
        break;
    }
  }

  finish(): void {
    this.#at = Math.max(this.#at, this.#server.to);
    for (const span of this.#open) this.#end(span, false, { "redoubt.unfinished": true });
  }

  #enter({ state }: Hop<"entered">): void {
    this.#enteredAt = this.#at;
    this.#end(this.#state);
    if (state !== "running") this.#end(this.#work);
    if (state === "ended") for (const span of this.#open) this.#end(span);
    const name = STATE_SPANS[state];
    this.#state = name === undefined ? undefined : this.#begin(name, {});
  }

  #beginWork(hop: Hop<"dispatched" | "shadowStarted" | "read">): void {
    if (hop.kind === "shadowStarted") {
      const attributes = { "redoubt.attempt": hop.attempt, "redoubt.server": hop.server };
      this.#attempts.set(hop.attempt, this.#begin("shadow run", attributes));
      return;
    }
    this.#end(this.#work);
    this.#work = this.#begin(hop.kind === "read" ? "derived read" : "attempt", { "redoubt.epoch": hop.epoch });
    if (hop.kind === "read") return;
    const { attempt, server, alone } = hop;
    Object.assign(this.#work.attributes, { "redoubt.attempt": attempt, "redoubt.server": server });
    if (alone) this.#work.attributes["redoubt.suspect_lane"] = true;
    this.#attempts.set(attempt, this.#work);
  }

  /** The regulator knows only when it sent the work and when the report came, so the span covers all of that. */
  #report(
    work: SpanTree | undefined,
    name: string,
    { server, verdict, result }: { readonly server: string; readonly verdict?: Verdict; readonly result?: string },
  ): void {
    const attributes = {
      "redoubt.server": server,
      ...(verdict && { "redoubt.verdict": verdict.kind }),
      ...(result && { "redoubt.result": result }),
    };
    const span = newSpan(name, work?.from ?? this.#at, attributes);
    span.to = this.#at;
    span.isError = result === "failed" || (verdict !== undefined && verdict.kind !== "pass");
    (work ?? this.#server).children.push(span);
  }

  #decide({ decision }: Hop<"decided">): void {
    const span = newSpan("masters' decision", this.#enteredAt || this.#at, { "redoubt.decision": decision });
    span.to = this.#at;
    this.#server.children.push(span);
  }

  /** Other exchanges of the same request have their answers in these hops too. */
  #answer({ status, because }: Hop<"answered">): void {
    const server = this.#server;
    if (because === "logged" || this.#at < server.from - ROUNDING_MS || this.#at > server.to + ROUNDING_MS) return;
    server.to = Math.max(server.to, this.#at);
    server.attributes["redoubt.answer.reason"] = ANSWER_REASONS[because] ?? because;
    this.#event("answered", { "http.response.status_code": status });
  }

  #event(name: string, attributes: SpanAttributes = {}): void {
    if (this.#at <= this.#server.to + ROUNDING_MS) this.#server.events.push({ name, at: this.#at, attributes });
  }

  #begin(name: string, attributes: SpanAttributes): SpanTree {
    const span = newSpan(name, this.#at, attributes);
    this.#server.children.push(span);
    this.#open.add(span);
    return span;
  }

  #end(span: SpanTree | undefined, isError = false, attributes: SpanAttributes = {}): void {
    if (!span) return;
    if (this.#open.delete(span)) span.to = this.#at;
    span.isError ||= isError;
    Object.assign(span.attributes, attributes);
  }
}
