/**
 * The messages between a drill's process and the manager, over the inherited IPC channel (`process.send`). The drill
 * sends requests; the manager executes them, because an audited command authorised this drill. The drill computes the
 * verdict, using only the events it receives and what its own clients observed.
 *
 * The manager contains no fault-injection code. It starts `drills/run.js`, and lets one process of a server run an
 * entry file that the drill names.
 */
import type { FeedEvent } from "@redoubt/shared";
import { SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";

/** First argument of the drill's process, as JSON. */
export interface DrillAssignment {
  readonly drillId: string;
  /** Comma-separated names from the catalogue, or ALL. */
  readonly drill: string;
  readonly data: string;
  readonly clientUrl: string;
  readonly portBase: number;
  /** Servers are then reached through their agents, and `clientUrl` may lead nowhere. */
  readonly hasSeveralHosts: boolean;
}

const server = z.string().min(1).max(64);

const orderSchema = z.discriminatedUnion("kind", [
  /** Replaces the server's process by one that runs `entry` (below `drills/`), once, or each time until it is restored. */
  z.object({
    kind: z.literal("replaceServer"),
    server,
    lasting: z.boolean().optional(),
    entry: z
      .string()
      .regex(/^drills\/[a-z0-9-]+\.js( [A-Za-z0-9-]{1,40}){0,2}$/, "expected drills/<name>.js and words"),
  }),
  /** Replaces the server's process by an honest one. */
  z.object({ kind: z.literal("restoreServer"), server }),
  /** Drains servers temporarily; their work moves to others. */
  z.object({ kind: z.literal("drain"), servers: z.array(server).max(64) }),
  z.object({ kind: z.literal("endDrain"), servers: z.array(server).max(64) }),
  /** Creates a client for the drill and returns its key. */
  z.object({ kind: z.literal("addClient"), client: z.string().min(1).max(63), roles: z.array(z.string()).max(16) }),
  z.object({ kind: z.literal("revokeClient"), client: z.string().min(1).max(63) }),
  /** Lifts blocks that the drill caused. */
  z.object({ kind: z.literal("unblock"), host: z.string().min(1).max(200) }),
  /** Rejuvenates the servers one at a time, as on an administrator's request. */
  z.object({ kind: z.literal("renew"), servers: z.array(server).min(1).max(64) }),
  /** Sets a component's number of servers until the drill ends. */
  z.object({ kind: z.literal("wantServers"), component: z.enum(SERVER_COMPONENTS), count: z.int().min(1).max(16) }),
  /** Returns the content address of the active version. */
  z.object({ kind: z.literal("currentVersion") }),
  /** Deploys a version that is already on this node, and returns once it is active. */
  z.object({ kind: z.literal("deploy"), hash: z.string().regex(/^[0-9a-f]{64}$/) }),
  /** Rolls back to the previous version. */
  z.object({ kind: z.literal("rollBack") }),
  /** Every replica reads the newest versions of this object from its disk, as for the state explorer. */
  z.object({ kind: z.literal("readObject"), object: z.string().min(1).max(200) }),
  /** The convictions and the progress of their replacement. */
  z.object({ kind: z.literal("convictions") }),
  /** Dismisses a conviction that the drill caused. */
  z.object({ kind: z.literal("dismiss"), server }),
  /** Runs one of the drill's own actions on the server's host, through its agent. Input and result are JSON. */
  z.object({ kind: z.literal("onHost"), server, action: z.string().max(64), input: z.string() }),
  /** The cluster's status, as administrators see it. */
  z.object({ kind: z.literal("status") }),
]);
export type DrillOrder = z.infer<typeof orderSchema>;

const evidenceSchema = z.object({
  event: z.number(),
  kind: z.string(),
  server: z.string(),
  cause: z.string(),
  requestId: z.string().nullable(),
  reporters: z.array(z.string()),
  changeDigests: z.array(z.string()),
  measured: z.string().optional(),
  leakedReplies: z.number().optional(),
});

const resultSchema = z.object({
  drill: z.string(),
  title: z.string(),
  detected: z.boolean(),
  by: z.string().nullable(),
  evidence: evidenceSchema.nullable(),
  detectedInMs: z.number().nullable(),
  containedInMs: z.number().nullable(),
  wrongReplyReleased: z.number(),
  bystandersHarmed: z.number(),
  requests: z.number(),
  verdict: z.enum(["detected", "leaked", "survived", "failed", "open"]),
  reason: z.string().optional(),
  replacement: z.object({ server: z.string(), rebuilt: z.boolean(), restoredInMs: z.number() }).optional(),
});

/** Drill → manager. */
export const fromDrillSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("order"), id: z.number().int(), order: orderSchema }),
  /** One drill's result; several may follow. */
  z.object({ kind: z.literal("result"), result: resultSchema }),
  z.object({ kind: z.literal("done") }),
  z.object({ kind: z.literal("failed"), error: z.string().max(2_000) }),
]);
export type FromDrill = z.infer<typeof fromDrillSchema>;

/** Manager → drill. Events are those of the feed since the drill was started, in order. */
export type ToDrill =
  | { readonly kind: "event"; readonly event: FeedEvent }
  | { readonly kind: "answer"; readonly id: number; readonly ok: true; readonly value: unknown }
  | { readonly kind: "answer"; readonly id: number; readonly ok: false; readonly error: string };
