/**
 * The event feed: the closed catalogue of events that the cluster reports to operators. The configuration manager
 * numbers events without gaps and stores them. A reader resumes from the last number it saw, so a reconnect neither
 * loses nor repeats any. Events describe the past, are never commands, and carry no request payloads, so every role may
 * read most of them. Traffic counters are the exception: they are periodic, unnumbered and superseded by the next ones.
 */
import { z } from "zod";
import { ATTEMPT_TARGET_LENGTH_MAX, attemptActs, attemptWitnesses } from "./attempts.ts";
import { SERVER_COMPONENTS } from "../components.ts";
import { failureCauses } from "./diagnosis.ts";
import { feedSeverities, quarantineReasons, quarantineStates } from "./feed-values.ts";
import { misbehaviourActs, replacementStates } from "./misbehaviour.ts";

export const feedSeveritySchema = z.enum(feedSeverities);
export type FeedSeverity = z.infer<typeof feedSeveritySchema>;

export const feedComponentSchema = z.enum(SERVER_COMPONENTS);
export type FeedComponent = z.infer<typeof feedComponentSchema>;

/** States of a node as its observers see it; "unknown" is a state of its own and never shown as healthy. */
export const nodeStates = ["up", "suspect", "down", "flapping", "isolated", "rejuvenating", "unknown"] as const;
export const nodeStateSchema = z.enum(nodeStates);
export type NodeState = z.infer<typeof nodeStateSchema>;

/** States of a server process. */
export const serverStates = ["starting", "up", "suspect", "down", "stopping", "discarded", "unknown"] as const;
export const serverStateSchema = z.enum(serverStates);
export type ServerState = z.infer<typeof serverStateSchema>;

export const quarantineReasonSchema = z.enum(quarantineReasons);
export type QuarantineReason = z.infer<typeof quarantineReasonSchema>;

export const quarantineStateSchema = z.enum(quarantineStates);
export type QuarantineState = z.infer<typeof quarantineStateSchema>;

/** State of a change of degree that was applied. */
export const degreeChangeStates = ["running", "done", "stopped", "failed"] as const;
export const degreeChangeStateSchema = z.enum(degreeChangeStates);
export type DegreeChangeState = z.infer<typeof degreeChangeStateSchema>;

const name = z.string().min(1).max(200);
const sentence = z.string().max(2000);
const time = z.iso.datetime();
const hash = z.string().regex(/^[0-9a-f]{64}$/, "expected 64 hex digits");
const count = z.int().nonnegative();

const envelope = {
  /** Position in the feed, from 1, without holes. */
  number: z.int().positive(),
  /** When the manager recorded the event, ISO 8601 UTC. */
  at: time,
  severity: feedSeveritySchema,
};

function event<Kind extends string, Payload extends z.core.$ZodLooseShape>(kind: Kind, payload: Payload) {
  return z.object({ ...envelope, kind: z.literal(kind), ...payload });
}

/** The catalogue. After a new kind is added here, the compiler finds every place that must handle it. */
export const feedEventSchema = z.discriminatedUnion("kind", [
  event("node.state", {
    node: name,
    /** Present if the node shares this machine with other nodes, and all of them are silent. */
    machine: name.optional(),
    from: nodeStateSchema,
    to: nodeStateSchema,
    cause: sentence,
  }),
  event("server.state", {
    server: name,
    component: feedComponentSchema,
    node: name,
    from: serverStateSchema,
    to: serverStateSchema,
    cause: sentence,
  }),
  event("server.discarded", {
    server: name,
    component: feedComponentSchema,
    node: name,
    requestId: hash.nullable(),
    verdict: z.enum(["suspected", "convicted", "exonerated"]),
    cause: sentence,
  }),
  /** The action was refused and logged with its evidence. */
  event("server.misbehaved", {
    server: name,
    component: feedComponentSchema,
    node: name,
    act: z.enum(misbehaviourActs),
    requestId: hash.nullable(),
    ticketDigest: hash.nullable(),
    changeDigests: z.array(hash).max(8),
    reporters: z.array(name).max(64),
    confirmed: z.boolean(),
    count,
    cause: sentence,
  }),
  /** The replacement of a convicted replica or acceptance test server has reached a stage, or waits for another reason. */
  event("server.replacement", {
    server: name,
    component: feedComponentSchema,
    node: name,
    state: z.enum(replacementStates),
    cause: sentence,
  }),
  /** Application code in a worker attempted a forbidden action, which was blocked (ADR 0015). */
  event("worker.attempt", {
    server: name,
    node: name,
    act: z.enum(attemptActs),
    target: z.string().max(ATTEMPT_TARGET_LENGTH_MAX),
    witness: z.enum(attemptWitnesses),
    operation: name.nullable(),
    requestId: hash.nullable(),
    /** Number of identical attempts since the last event about them. */
    count,
  }),
  /** A replica's scrub found or repaired corrupt bytes on its disk. */
  event("storage.damage", {
    server: name,
    node: name,
    state: z.enum(["found", "repaired"]),
    /** Number of the record in the server's journal; -1 if no single record is affected, as in a snapshot. */
    record: z.int(),
    /** One of the objects concerned, where that is known. */
    object: name.nullable(),
    version: count,
    /** Describes the index that is damaged, if it is one that the replica keeps itself. */
    index: z.string().max(256).optional(),
    /** When the server saw it. */
    seenAt: time,
  }),
  event("degree.changed", {
    component: feedComponentSchema,
    wanted: count,
    previous: count,
    decidedBy: name,
    version: name,
  }),
  event("degree.progress", {
    component: feedComponentSchema,
    changeId: name,
    state: degreeChangeStateSchema,
    live: count,
    wanted: count,
    detail: sentence,
  }),
  event("quarantine.added", {
    requestId: hash,
    operation: name,
    title: sentence,
    client: name,
    host: name,
    reason: quarantineReasonSchema,
    check: name,
    /** The same for all requests with one operation and payload. */
    payloadKey: hash.optional(),
    /** What dry runs showed the failure to depend on. */
    cause: z.enum(failureCauses).optional(),
    /** A held request is rejected at this time unless it is reviewed. */
    heldUntil: z.iso.datetime().optional(),
  }),
  event("quarantine.changed", {
    requestId: hash,
    from: quarantineStateSchema,
    to: quarantineStateSchema,
    by: name,
    /** With a release: whether the request runs. */
    runs: z.boolean().optional(),
  }),
  event("host.blocked", {
    host: name,
    client: name.nullable(),
    requestId: hash.nullable(),
    until: time.nullable(),
  }),
  event("host.unblocked", { host: name, client: name.nullable(), by: name }),
  event("block.withheld", {
    host: name,
    client: name.nullable(),
    requestId: hash.nullable(),
    cause: sentence,
  }),
  event("incident.opened", {
    incidentId: name,
    title: sentence,
    subject: name,
    /** The kind of problem, such as `disk-full`. */
    about: name.optional(),
    /** The node of the affected server. */
    node: name.optional(),
    detail: sentence.optional(),
  }),
  event("incident.closed", {
    incidentId: name,
    title: sentence,
    subject: name,
    durationMs: count,
    about: name.optional(),
    /** Why it was closed. */
    resolution: sentence.optional(),
  }),
  event("epoch.opened", {
    objectClusters: count,
    slot: count,
    holder: name,
    cause: sentence,
  }),
  event("request.rejected", {
    requestId: hash.nullable(),
    client: name.nullable(),
    host: name,
    status: count,
    cause: sentence,
  }),
  event("signature.learned", {
    signatureId: name,
    operation: name,
    requestId: hash,
    summary: sentence,
  }),
  /** A learned signature was added or changed its mode, or any signature was removed. */
  event("signature.changed", {
    signatureId: name,
    operation: name,
    requestId: hash,
    change: z.enum(["learned", "changed", "removed"]),
    cause: sentence,
  }),
  /** Another application version now admits requests, or a version has passed its canary period. */
  event("application.changed", {
    hash,
    version: count,
    previous: hash.nullable(),
    action: z.enum(["deployed", "rolled-back", "trial-passed"]),
    by: name,
    cause: sentence,
  }),
  /** While open, failures of this check are not blamed on clients, because the acceptance test is suspected. */
  event("breaker.changed", {
    applicationVersion: hash,
    operation: name,
    check: name,
    state: z.enum(["open", "closed"]),
    cause: sentence,
  }),
  event("alert.delivery", {
    deliveryId: name,
    subscriptionId: name,
    channel: name,
    state: z.enum(["queued", "sent", "delayed", "failed"]),
    detail: sentence,
  }),
  event("audit.appended", {
    entry: count,
    actor: name,
    action: name,
    subject: name,
    summary: z.string().max(500).optional(),
  }),
]);
export type FeedEvent = z.infer<typeof feedEventSchema>;
export type FeedEventKind = FeedEvent["kind"];
export type FeedEventOf<Kind extends FeedEventKind> = Extract<FeedEvent, { kind: Kind }>;

/** An event as a producer submits it. The feed assigns its number and time. */
export type FeedFact = FeedEvent extends infer Each
  ? Each extends FeedEvent
    ? Omit<Each, "number" | "at">
    : never
  : never;

/** One end of a counted edge of the paper's Figure 1. */
export const trafficEndSchema = z.enum(["client", ...SERVER_COMPONENTS]);
export type TrafficEnd = z.infer<typeof trafficEndSchema>;

/** Rates on the edges of the topology and the depths of the three logs; sent about once a second, never kept. */
export const trafficCountersSchema = z.object({
  at: time,
  edges: z.array(
    z.object({
      from: trafficEndSchema,
      to: trafficEndSchema,
      total: count,
      ratePerSecond: z.number().nonnegative(),
    }),
  ),
  logs: z.object({ L1: count, L2: count, L3: count }),
  /** Age of the oldest request in L3 (ms), null when L3 is empty. */
  oldestPendingMs: z.number().nonnegative().nullable(),
  requestsPerSecond: z.number().nonnegative(),
  /** Time from arrival to reply over the last window (ms), null when nothing was answered in it. */
  latencyMs: z.object({ p50: z.number().nonnegative(), p99: z.number().nonnegative() }).nullable(),
});
export type TrafficCounters = z.infer<typeof trafficCountersSchema>;

/** First message on a new socket: the feed's range. If `oldest` > the reader's cursor + 1, the reader must reload. */
export const feedGreetingSchema = z.object({
  latest: count,
  oldest: count,
  gap: z.boolean(),
});
export type FeedGreeting = z.infer<typeof feedGreetingSchema>;

/** Handshake of the console feed: requests all events after this number, or only new ones if it is absent. */
export const feedHandshakeSchema = z.object({ after: count.optional() });

/** Socket.IO event names from the manager to a reader, for both ends. */
export interface FeedServerToClient {
  greeting: (greeting: FeedGreeting) => void;
  event: (event: FeedEvent) => void;
  traffic: (counters: TrafficCounters) => void;
}
