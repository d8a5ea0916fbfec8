/** What an event of the feed means for incidents. Total over the catalogue: a new kind of event must be decided here. */
import {
  checkTitle,
  type FeedEvent,
  type FeedEventKind,
  type FeedEventOf,
  type FeedSeverity,
  type QuarantineState,
} from "@redoubt/shared";
import type { Headline } from "./group.ts";

export interface Signal {
  /** It belongs to the incident that has one of these. */
  readonly threads: readonly string[];
  /** Threads that lead to the incident for a limited time only. */
  readonly briefThreads?: readonly string[];
  /** Line among the causes; null: it only changes what is there. */
  readonly text: string | null;
  /** Opens an incident where none is; without it the event only joins one. */
  readonly headline?: Headline;
  readonly severity?: FeedSeverity;
  readonly subjects?: readonly string[];
  readonly replaced?: string;
  readonly blocked?: readonly string[];
  /** A server or node: that it falls, just before or after, is part of this. */
  readonly explains?: { readonly name: string; readonly forMs: number | null };
  /** Something that has to end, and something that has ended. */
  readonly holds?: string;
  readonly ends?: string;
  readonly end?: string;
  /** People are told this much later, so that what follows at once is in the first message. */
  readonly tellInMs?: number;
  /** With nothing left to wait for, it is over when nothing more has happened for this long. */
  readonly quietMs?: number;
}

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const SOON_MS = 500;
/** A server that comes and goes is one incident. */
export const FLAP_QUIET_MS = MINUTE_MS;
/** A server is discarded on suspicion; the verdict about the request follows, and is what people want to hear of. */
const VERDICT_PATIENCE_MS = 15 * SECOND_MS;
const SUSPICION_QUIET_MS = 10 * MINUTE_MS;
/** The process of a discarded server is ended, and another one starts. */
const REPLACEMENT_MS = 10 * SECOND_MS;
const NO_VERDICT_END = "nothing further was found against server or request";
const TITLE_MAX = 80;

/** Words of clients are in it: no line breaks, no invisible characters, no end without an end. */
export const plain = (text: string, lengthMax = 500): string => {
  const shown = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, " ").trim();
  return shown.length > lengthMax ? `${shown.slice(0, lengthMax - 1)}…` : shown;
};

type Signals = { readonly [Kind in FeedEventKind]: (event: FeedEventOf<Kind>) => Signal | null };

const nothing = (): null => null;
const decided: ReadonlySet<QuarantineState> = new Set(["released", "confirmed", "expired"]);

const SIGNALS: Signals = {
  "quarantine.added": quarantined,
  "quarantine.changed": ({ requestId, to, by }) => {
    const thread = requestThread(requestId);
    const text = decisionText(to, plain(by));
    return decided.has(to)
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
    text: "the same input is refused from now on, whoever sends it",
  }),
  "server.misbehaved": ({ requestId, server, act }) =>
    requestId === null
      ? null
      : { threads: [requestThread(requestId)], text: `${server}: ${act.replaceAll("-", " ")}, refused` },
  "server.state": serverState,
  "node.state": nodeState,
  "incident.opened": incidentOpened,
  "incident.closed": ({ incidentId, title }) => {
    const thread = `incident:${incidentId}`;
    return {
      threads: [thread],
      text: `over: ${plain(title)}`,
      ends: thread,
      end: "it has ended",
      quietMs: 30 * SECOND_MS,
    };
  },
  "worker.attempt": nothing,
  "storage.damage": nothing,
  "degree.changed": nothing,
  "degree.progress": nothing,
  "host.unblocked": nothing,
  "epoch.opened": nothing,
  "request.rejected": nothing,
  "application.changed": nothing,
  "breaker.changed": nothing,
  "alert.delivery": nothing,
  "audit.appended": nothing,
};

export function signalOf(event: FeedEvent): Signal | null {
  const read = SIGNALS[event.kind] as (each: FeedEvent) => Signal | null;
  return read(event);
}

function decisionText(to: QuarantineState, by: string): string {
  if (to === "expired") return "nobody decided in time: it is rejected for good";
  return `${to === "claimed" ? "taken on" : to === "waiting-second" ? "release asked for" : to} by ${by}`;
}

const requestThread = (requestId: string): string => `request:${requestId}`;
const serverThread = (server: string): string => `server:${server}`;

function quarantined(event: FeedEventOf<"quarantine.added">): Signal {
  const { requestId, operation, severity } = event;
  const [client, host] = [plain(event.client, TITLE_MAX), plain(event.host, TITLE_MAX)];
  const thread = requestThread(requestId);
  const check = plain(checkTitle(event.check), TITLE_MAX);
  return {
    // Several requests of one client at once are one attack.
    threads: [thread],
    briefThreads: [`client:${client}`],
    text: `request of ${client} from ${host} quarantined: ${plain(event.title)} (${check})`,
    headline: {
      weight: 4,
      title: `Quarantined: ${operation} of ${client} from ${host} (${check}).`,
      did: "",
      asks: "Please release or confirm it.",
      path: `/quarantine/${requestId}`,
    },
    severity,
    subjects: [client, host, operation],
    holds: thread,
    tellInMs: SOON_MS,
  };
}

function discarded(event: FeedEventOf<"server.discarded">): Signal {
  const { server, node, requestId, verdict, severity } = event;
  const threads = requestId === null ? [serverThread(server)] : [requestThread(requestId)];
  const cause = plain(event.cause);
  if (verdict === "exonerated") return { threads, text: `${server} exonerated: ${cause}` };
  const isConvicted = verdict === "convicted";
  const path = requestId === null ? "/nodes" : `/requests/${requestId}`;
  return {
    threads,
    explains: { name: server, forMs: REPLACEMENT_MS },
    text: `${server} ${isConvicted ? "convicted" : "discarded"}: ${cause}`,
    headline: {
      weight: isConvicted ? 3 : 2,
      title: isConvicted
        ? `${server} gave wrong results: ${plain(cause, TITLE_MAX)}.`
        : `${server} is under suspicion.`,
      did: "",
      asks: null,
      path,
    },
    severity,
    subjects: [server, node],
    replaced: server,
    end: NO_VERDICT_END,
    ...(isConvicted
      ? { tellInMs: SOON_MS, quietMs: FLAP_QUIET_MS, end: "it was replaced, and nothing more was found" }
      : { tellInMs: VERDICT_PATIENCE_MS, quietMs: SUSPICION_QUIET_MS }),
  };
}

/** Of an incident that may turn out to be part of another one. */
export const SERVER_DOWN_WEIGHT = 1;
/** Ended because somebody wanted it so: the manager's own word for it (judgeServer). */
const BY_ORDER = "stopped by order of the configuration manager";

function serverState({ server, node, from, to, cause, severity }: FeedEventOf<"server.state">): Signal | null {
  const thread = serverThread(server);
  if (to === "up")
    return { threads: [thread], text: null, ends: thread, end: `${server} works again`, quietMs: FLAP_QUIET_MS };
  if (to !== "down" || cause === BY_ORDER) return null;
  const text = `${server} is down: ${plain(cause)}`;
  const signal: Signal = { threads: [thread], text, holds: thread, subjects: [server, node] };
  if (from !== "up" && from !== "suspect") return signal;
  return {
    ...signal,
    headline: {
      weight: SERVER_DOWN_WEIGHT,
      title: `${server} on ${node} is down: ${plain(cause, TITLE_MAX)}.`,
      did: "It starts again by itself.",
      asks: null,
      path: "/nodes",
      away: node,
    },
    severity,
    tellInMs: SOON_MS,
  };
}

function nodeState({ node, to, cause, severity }: FeedEventOf<"node.state">): Signal | null {
  const thread = `node:${node}`;
  if (to === "up")
    return { threads: [thread], text: null, ends: thread, end: `${node} reports again`, quietMs: FLAP_QUIET_MS };
  if (to !== "down") return null;
  return {
    threads: [thread],
    text: `${node} is down: ${plain(cause)}`,
    headline: {
      weight: 3,
      title: `${node} is down: ${plain(cause, TITLE_MAX)}.`,
      did: "Its servers count as lost; the others go on.",
      asks: "Please look at the machine and its network.",
      path: "/nodes",
      away: node,
    },
    severity,
    subjects: [node],
    holds: thread,
    tellInMs: SOON_MS,
    explains: { name: node, forMs: null },
  };
}

interface Known {
  /** Several of them at once are one incident. */
  readonly isShared?: boolean;
  readonly did: string;
  readonly asks: string | null;
  readonly path: string;
}

/** Incidents that are told of by their own events, which say more. */
const TOLD_OTHERWISE: ReadonlySet<string> = new Set(["server-down", "server-discarded", "node-down"]);

const KNOWN: Readonly<Record<string, Known>> = {
  "disk-full": {
    isShared: true,
    did: "Servers there acknowledge nothing until there is room, and go on by themselves then.",
    asks: "Please make room.",
    path: "/nodes",
  },
  "nodes-needed": { did: "The others go on.", asks: "Please add nodes or slots.", path: "/degrees" },
  "acceptance-test-suspect": {
    did: "Nobody is blamed for its failures.",
    asks: "Please correct the application or roll it back.",
    path: "/applications",
  },
  "machine-too-slow": {
    did: "Fewer requests are admitted at a time.",
    asks: "Please end other work on the machine, or give it more processors.",
    path: "/nodes",
  },
  "near-limit": {
    did: "Requests that exceed the limit will fail with 422.",
    asks: "Please change the application so that it stays below the limit.",
    path: "/incidents",
  },
  "disk-damage": { did: "It is repaired from the other members.", asks: null, path: "/state" },
  "worker-attempt": { did: "It got nothing.", asks: "Please look at what the code tried.", path: "/incidents" },
  "link-violation": { did: "It was refused.", asks: "Please look at why.", path: "/incidents" },
  "alerts-undelivered": {
    isShared: true,
    did: "It is tried for a day, unless it was refused for good.",
    asks: "Please look at the address and its server.",
    path: "/alerts",
  },
  "effects-undelivered": {
    isShared: true,
    did: "They are kept until they succeed or are discarded.",
    asks: "Check the destination, then retry the failed deliveries.",
    path: "/effects",
  },
  "intrusion-suspected": {
    isShared: true,
    did: "Nothing was ended for it.",
    asks: "Please look at what was found, then clear the suspicion.",
    path: "/nodes",
  },
  "certificates-ended": { did: "New ones are made within seconds.", asks: null, path: "/incidents" },
};
const UNKNOWN: Known = { did: "", asks: "Please look at it.", path: "/incidents" };

function incidentOpened(event: FeedEventOf<"incident.opened">): Signal | null {
  const { incidentId, subject, severity, about = "" } = event;
  if (TOLD_OTHERWISE.has(about)) return null;
  const { isShared, did, asks, path } = KNOWN[about] ?? UNKNOWN;
  const thread = `incident:${incidentId}`;
  const title = plain(event.title);
  return {
    threads: isShared ? [thread, `kind:${about}`] : [thread],
    text: title,
    headline: { weight: 3, title: `${title}.`, did, asks, path },
    severity,
    subjects: [subject],
    holds: thread,
    tellInMs: SOON_MS,
  };
}
