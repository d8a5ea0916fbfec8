/** What a feed event means for incidents. Covers the whole catalogue: a new kind of event must be handled here. */
import {
  type FeedEvent,
  type FeedEventKind,
  type FeedEventOf,
  type FeedSeverity,
  isDecided,
  isServiceFault,
  type QuarantineState,
  reviewTitle,
  stopText,
} from "@redoubt/shared";
import { convictionWords, DEADLINE_PASSED } from "../fact-outcome.ts";
import { OPERATION_FAULT } from "../operation-faults.ts";
import { adviceFor, incidentPath } from "./advice.ts";
import { type Headline, REQUEST_THREAD } from "./group.ts";
import { topicsOfKind } from "./topics.ts";

export interface Signal {
  /** It joins the incident that has one of these. */
  readonly threads: readonly string[];
  /** Threads that lead to the incident for a limited time only. */
  readonly briefThreads?: readonly string[];
  /** Its line among the causes; null: none. */
  readonly text: string | null;
  /** Opens an incident if there is none; without it the event can only join one. */
  readonly headline?: Headline;
  readonly severity?: FeedSeverity;
  readonly subjects?: readonly string[];
  readonly replaced?: string;
  readonly blocked?: readonly string[];
  /** A server or node whose failure, just before or after, is part of this. */
  readonly explains?: { readonly name: string; readonly forMs: number | null };
  /** On a cluster of several machines, the first message waits this long: the cause may be the loss of a machine. */
  readonly hostWaitMs?: number;
  /** A condition that keeps the incident open, and one that has ended. */
  readonly holds?: string;
  readonly ends?: string;
  /** A verdict: the incident is resolved unless a condition keeps it open. */
  readonly isVerdict?: boolean;
  readonly end?: string;
  /** Delay of the first message, so that it includes what follows at once. */
  readonly tellInMs?: number;
  /** With no open condition, the last message is sent after this long without another event. */
  readonly quietMs?: number;
}

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const SOON_MS = 500;
/** A rule often holds a batch of requests, which the first message should count. */
const BATCH_WAIT_MS = 4 * SECOND_MS;
/** A flapping server is one incident. */
const FLAP_QUIET_MS = MINUTE_MS;
/** A server is replaced on suspicion; the first message waits this long for the verdict. */
const VERDICT_WAIT_MS = 15 * SECOND_MS;
const SUSPICION_QUIET_MS = 10 * MINUTE_MS;
/** Time to kill a discarded process and start another. */
const REPLACEMENT_MS = 10 * SECOND_MS;
/** A server and its node's agent report at different moments, and so are found silent at different moments. */
const SILENCE_SKEW_MS = 4 * SECOND_MS;
/** A timeout or a failover can come at once, but a node is down only after six silent seconds. */
const HOST_WAIT_MS = 10 * SECOND_MS;
const NO_VERDICT_END = "no fault was found in the server or the request";
const TITLE_MAX = 80;

/** For text that may come from a client: one line, no invisible characters, limited length. */
export const plain = (text: string, lengthMax = 500): string => {
  const shown = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, " ").trim();
  return shown.length > lengthMax ? `${shown.slice(0, lengthMax - 1).replace(/\p{Cs}$/u, "")}…` : shown;
};

type Signals = { readonly [Kind in FeedEventKind]: (event: FeedEventOf<Kind>) => Signal | null };

const nothing = (): null => null;

const SIGNALS: Signals = {
  "quarantine.added": quarantined,
  "quarantine.changed": ({ requestId, to, by, runs }) => {
    const thread = requestThread(requestId);
    const text = decisionText(to, plain(by), runs);
    return isDecided(to)
      ? { threads: [thread], text, ends: thread, end: text, quietMs: 0 }
      : { threads: [thread], text };
  },
  "server.discarded": discarded,
  "host.blocked": ({ host, client, requestId }) => {
    if (requestId === null) return null;
    const names = [...new Set([client, host].filter((name) => name !== null))].map((name) => plain(name));
    return { threads: [requestThread(requestId)], text: `${names.join(" and ")} blocked`, blocked: names };
  },
  "block.withheld": ({ requestId, host, client, cause }) =>
    requestId === null
      ? null
      : { threads: [requestThread(requestId)], text: `${plain(client ?? host)} is not blocked: ${plain(cause)}` },
  "signature.learned": ({ requestId }) => ({
    threads: [requestThread(requestId)],
    text: "the same input is now rejected from all clients",
  }),
  "server.misbehaved": ({ requestId, server, act }) =>
    requestId === null
      ? null
      : { threads: [requestThread(requestId)], text: `${server}: ${act.replaceAll("-", " ")}, refused` },
  "server.replacement": ({ server, state, cause }) =>
    state === "replaced" || state === "dismissed"
      ? { threads: [`server-convicted:${server}`], text: null, ...(state === "replaced" && { replaced: server }) }
      : { threads: [`server-convicted:${server}`], text: `${server}: ${plain(cause)}` },
  "server.state": serverState,
  "node.state": nodeState,
  "incident.opened": incidentOpened,
  "incident.closed": incidentClosed,
  "worker.attempt": nothing,
  "storage.damage": nothing,
  "degree.changed": nothing,
  "degree.progress": nothing,
  "host.unblocked": nothing,
  "epoch.opened": nothing,
  "request.rejected": nothing,
  "signature.changed": nothing,
  "application.changed": nothing,
  "breaker.changed": nothing,
  "alert.delivery": nothing,
  "audit.appended": nothing,
};

export function signalOf(event: FeedEvent): Signal | null {
  const read = SIGNALS[event.kind] as (each: FeedEvent) => Signal | null;
  return read(event);
}

function decisionText(to: QuarantineState, by: string, runs: boolean | undefined): string {
  if (to === "expired") return "not reviewed in time and rejected";
  if (to === "new") return `returned to review by ${by}`;
  return `${to === "waiting-second" ? "release requested" : reviewTitle(to, runs).toLowerCase()} by ${by}`;
}

const requestThread = (requestId: string): string => REQUEST_THREAD + requestId;
const serverThread = (server: string): string => `server:${server}`;

export function checkFailure({ reason, check }: Pick<FeedEventOf<"quarantine.added">, "reason" | "check">): string {
  return stopText({ reason, check: plain(check, TITLE_MAX) });
}

function quarantined(event: FeedEventOf<"quarantine.added">): Signal {
  const { requestId, operation, severity } = event;
  const [client, host] = [plain(event.client, TITLE_MAX), plain(event.host, TITLE_MAX)];
  const thread = requestThread(requestId);
  const failure = checkFailure(event);
  // It is a line in its operation's incident, which was reported just before, and needs no review of its own.
  if (isServiceFault(event.cause))
    return {
      threads: [`${OPERATION_FAULT}:${operation}`, thread],
      text: `request from ${client} rejected: ${plain(event.title)} ${failure}`,
    };
  const isByRule = event.reason === "rule";
  const state = isByRule || event.heldUntil !== undefined ? "Held for review" : "Quarantined";
  return {
    // Several requests of one client at once are one attack, and all that one rule holds are one review.
    threads: [
      thread,
      ...(isByRule ? [`rule:${event.check}`] : event.payloadKey === undefined ? [] : [`payload:${event.payloadKey}`]),
    ],
    briefThreads: isByRule ? [] : [`client:${client}`],
    text: `request from ${client} at ${host} ${state.toLowerCase()}: ${plain(event.title)} ${failure}`,
    headline: {
      weight: 4,
      title: `${state}: ${operation} from ${client} at ${host} ${failure}.`,
      summary: `${state}: ${operation} from ${client}`,
      did: "",
      asks: "Review the request: run it or reject it.",
      path: `/quarantine/${requestId}`,
      topics: isByRule ? ["reviews"] : ["reviews", "attacks"],
      ...(!isByRule && { sender: client }),
      ...(isByRule && {
        several: {
          title: `requests held for review by the rule "${plain(event.check, TITLE_MAX)}"`,
          path: `/quarantine?check=${encodeURIComponent(event.check)}`,
        },
      }),
    },
    severity,
    subjects: [client, host, operation],
    holds: thread,
    tellInMs: isByRule ? BATCH_WAIT_MS : SOON_MS,
  };
}

function discarded(event: FeedEventOf<"server.discarded">): Signal {
  const { server, node, requestId, verdict, severity } = event;
  const threads = requestId === null ? [serverThread(server)] : [requestThread(requestId)];
  const cause = plain(event.cause);
  if (verdict === "exonerated") {
    const end = "the server was not at fault";
    return { threads, text: `${server} exonerated: ${cause}`, isVerdict: true, end, quietMs: 0 };
  }
  // A lost machine gives no wrong results.
  const isTimeout = verdict === "suspected" ? cause.startsWith(DEADLINE_PASSED) : severity !== "critical";
  const path = requestId === null ? `/servers/${server}` : `/requests/${requestId}`;
  const headline = { did: "", asks: null, path, topics: [isTimeout ? "availability" : "attacks"] } as const;
  const symptom = isTimeout ? { symptomOf: node } : {};
  const explains = { name: server, forMs: REPLACEMENT_MS };
  const replacement = { threads, explains, severity, subjects: [server, node], replaced: server };
  if (verdict === "suspected")
    return {
      ...replacement,
      text: `${server} discarded: ${cause}`,
      headline: { ...headline, weight: 2, title: `${server} is suspected of a fault.`, ...symptom },
      end: NO_VERDICT_END,
      tellInMs: VERDICT_WAIT_MS,
      quietMs: SUSPICION_QUIET_MS,
    };
  const summary = `${server} ${severity === "critical" ? "returned a wrong result" : "hung or crashed"}`;
  const title = `${summary}: ${plain(cause.split(";")[0] ?? "", TITLE_MAX)}.`;
  return {
    ...replacement,
    text: `${server} ${convictionWords(severity)}: ${cause}`,
    headline: { ...headline, weight: 3, title, summary, ...symptom },
    ...(isTimeout && { hostWaitMs: HOST_WAIT_MS }),
    isVerdict: true,
    end: "the faulty process was replaced",
    tellInMs: SOON_MS,
    quietMs: FLAP_QUIET_MS,
  };
}

/** Of an incident that may turn out to be part of another one. */
export const SERVER_DOWN_WEIGHT = 1;
/** Recognises the cause that `judgeServer` gives for a server that was stopped on purpose. */
export const isDeliberateStop = (cause: string): boolean => cause.startsWith("stopped by ");
export const SERVER_REMOVED = "the server was removed from the cluster";
export const NODE_REMOVED = "the node was removed from the cluster";

function serverState({ server, node, from, to, cause, severity }: FeedEventOf<"server.state">): Signal | null {
  const thread = serverThread(server);
  if (to === "up")
    return { threads: [thread], text: null, ends: thread, end: `${server} is up again`, quietMs: FLAP_QUIET_MS };
  // A process that is replaced on purpose goes down with severity "info".
  if (to !== "down" || severity === "info" || isDeliberateStop(cause)) return null;
  const text = `${server} is down: ${plain(cause)}`;
  const signal: Signal = { threads: [thread], text, holds: thread, subjects: [server, node] };
  if (from !== "up" && from !== "suspect") return signal;
  const hasExited = cause.startsWith("its process ended");
  const summary = `${server} on ${node} is down`;
  return {
    ...signal,
    headline: {
      weight: SERVER_DOWN_WEIGHT,
      title: `${summary}: ${plain(cause, TITLE_MAX)}.`,
      summary,
      did: hasExited ? "Its node agent restarts it. If it keeps crashing, this incident becomes critical." : "",
      asks: hasExited ? null : "Check the process and its machine.",
      path: `/servers/${server}`,
      topics: ["availability"],
      away: node,
      symptomOf: node,
    },
    severity,
    tellInMs: SOON_MS,
    ...(!hasExited && { hostWaitMs: SILENCE_SKEW_MS }),
  };
}

function nodeState({ node, machine, to, cause, severity }: FeedEventOf<"node.state">): Signal | null {
  const thread = `node:${node}`;
  if (to === "up")
    return { threads: [thread], text: null, ends: thread, end: `${node} is up again`, quietMs: FLAP_QUIET_MS };
  if (to !== "down") return null;
  const summary = machine === undefined ? `${node} is down` : `Host ${machine} is down`;
  return {
    threads: machine === undefined ? [thread] : [thread, `machine:${machine}`],
    text: `${node} is down: ${plain(cause)}`,
    headline: {
      weight: 3,
      title: `${summary}: ${machine === undefined ? plain(cause, TITLE_MAX) : "none of its node agents reports"}.`,
      summary,
      did: "",
      asks: "Check the machine, its network and its node agent.",
      path: `/nodes/${node}`,
      topics: ["availability"],
      away: node,
    },
    severity,
    subjects: [node],
    holds: thread,
    tellInMs: SOON_MS,
    explains: { name: node, forMs: null },
  };
}

/** These have events of their own, which carry more detail. */
const REPORTED_OTHERWISE: ReadonlySet<string> = new Set(["server-down", "server-discarded", "node-down"]);

function incidentOpened(event: FeedEventOf<"incident.opened">): Signal | null {
  const { incidentId, subject, severity, node, detail, about = "" } = event;
  if (REPORTED_OTHERWISE.has(about)) return null;
  const advice = adviceFor(about);
  const { did, asks, isPerSubject, isAboutServer, isDowntime, isDebounced, isHostSymptom, isOneCause } = advice;
  const weight = isOneCause && severity === "critical" ? 4 : 3;
  const thread = `incident:${incidentId}`;
  const title = plain(event.title);
  const line = detail === undefined ? title : `${title}: ${plain(detail)}`;
  const path = incidentPath(about, subject);
  const cause = detail === undefined ? {} : { detail: plain(detail) };
  const away = isDowntime && node !== undefined ? { away: node } : {};
  const symptom = isHostSymptom && node !== undefined ? { symptomOf: node } : {};
  return {
    threads: [
      thread,
      ...(isPerSubject ? [`${about}:${subject}`] : []),
      ...(isAboutServer ? [serverThread(subject)] : []),
    ],
    ...(isOneCause && { briefThreads: [about] }),
    text: line,
    headline: {
      weight,
      title: `${title}.`,
      did,
      asks,
      path,
      about,
      topics: topicsOfKind(about),
      ...cause,
      ...away,
      ...symptom,
    },
    ...(isHostSymptom && { hostWaitMs: HOST_WAIT_MS }),
    severity,
    subjects: node === undefined ? [subject] : [subject, node],
    holds: thread,
    tellInMs: isDebounced ? 0 : SOON_MS,
  };
}

function incidentClosed(event: FeedEventOf<"incident.closed">): Signal {
  const { incidentId, title, subject, about = "", resolution = "the problem has ended" } = event;
  const end = plain(resolution);
  // A server or node that is removed while it is down never reports "up".
  const isNodeRemoved = about === "node-down" && resolution === NODE_REMOVED;
  if (isNodeRemoved || (about === "server-down" && resolution === SERVER_REMOVED)) {
    const thread = isNodeRemoved ? `node:${subject}` : serverThread(subject);
    return { threads: [thread], text: null, ends: thread, end, quietMs: FLAP_QUIET_MS };
  }
  const thread = `incident:${incidentId}`;
  const quietMs = adviceFor(about).isDebounced ? 0 : 30 * SECOND_MS;
  return { threads: [thread], text: `resolved: ${plain(title)}`, ends: thread, end, quietMs };
}
