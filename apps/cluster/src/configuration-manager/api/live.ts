/**
 * The administration API's live feed: Socket.IO at /live, one way from the manager to readers.
 *
 * A reader sends its last seen event in the handshake, and gets all later events followed by new ones. Each socket
 * pulls from the feed with its own cursor, so replay and live delivery share one path and cannot overlap or leave a
 * gap. Authorisation is checked in the handshake and for every event. A socket closes when its token expires, or within
 * a second of its session's revocation. Socket.IO's own recovery is not used: it is memory-only, and fails if nothing
 * was received before the disconnect.
 */

import type { Server as HttpServer } from "node:http";
import { type FeedEvent, type FeedServerToClient, feedHandshakeSchema } from "@redoubt/shared";
import { Server, type Socket } from "socket.io";
import { inStep } from "../../runtime/in-step.ts";
import { AdministrationError } from "./actor.ts";
import type { Authenticate, Session } from "./authentication.ts";
import type { EventFeed, SessionDirectory } from "./feed.ts";
import { maySeeEvent } from "./permissions.ts";
import { type Translation, VERBATIM } from "./pseudonyms.ts";

export interface LiveOptions {
  authenticate: Authenticate;
  feed: EventFeed;
  pseudonyms?: Translation | undefined;
  sessions: SessionDirectory;
  /** Origins of the console's pages; a browser on any other page is refused. */
  allowedOrigins: () => readonly string[];
  /** Resolves, in a few seconds at most, with whether the feed can be served. */
  opened: () => Promise<boolean>;
  /** Called on internal errors while serving a socket. */
  onFault: (error: unknown) => void;
}

const path = "/live";
const socketsMax = 512;
/** The most unauthenticated connections. The oldest is closed to admit a new one. */
const unauthenticatedMax = 512;
const admissionLimitMs = 10_000;
const batchSize = 500;
/** A reader with this many unsent packets is disconnected, and resumes from its cursor. */
const unsentPacketsMax = 5_000;
const revocationIntervalMs = 1_000;

type NoEvents = Record<string, never>;
type LiveServer = Server<NoEvents, FeedServerToClient, NoEvents, { session: Session }>;
type LiveSocket = Socket<NoEvents, FeedServerToClient, NoEvents, { session: Session }>;

export function attachLive(http: HttpServer, options: LiveOptions): { close(): Promise<void> } {
  const io: LiveServer = new Server(http, {
    path,
    addTrailingSlash: false,
    serveClient: false,
    maxHttpBufferSize: 16 * 1024,
    pingInterval: 10_000,
    pingTimeout: 5_000,
    connectTimeout: admissionLimitMs,
  });
  const admitted = boundUnauthenticated(io);
  io.use((socket, next) => {
    admit(socket, io.of("/").sockets.size, options).then(
      (refusal) => next(refusal === null ? undefined : new Error(refusal)),
      (error: unknown) => {
        if (!(error instanceof AdministrationError)) options.onFault(error);
        next(new Error("unavailable"));
      },
    );
  });
  io.on("connection", (socket) => {
    admitted(socket);
    serve(socket, options);
  });
  const endWatch = watchRevocations(io, options.sessions, options.onFault);
  return {
    async close() {
      endWatch();
      await io.close();
    },
  };
}

/**
 * Bounds the connections that are still in their handshake, closing the oldest. Returns a function that marks a socket
 * as admitted.
 */
function boundUnauthenticated(io: LiveServer): (socket: LiveSocket) => void {
  const unauthenticated = new Set<LiveSocket["conn"]>();
  io.engine.on("connection", (connection: LiveSocket["conn"]) => {
    unauthenticated.add(connection);
    connection.once("close", () => unauthenticated.delete(connection));
    const [oldest] = unauthenticated;
    if (unauthenticated.size > unauthenticatedMax) oldest?.close(true);
  });
  return ({ conn }) => unauthenticated.delete(conn);
}

/** Null when the socket may connect, else the reason. Refusals are made here because a refused upgrade leaves clients hanging. */
async function admit(socket: LiveSocket, connected: number, options: LiveOptions): Promise<string | null> {
  const { origin, authorization } = socket.handshake.headers;
  // WebSockets ignore CORS, so the origin must be checked here. Non-browser clients send none.
  if (origin !== undefined && !options.allowedOrigins().includes(origin)) return "origin not allowed";
  if (connected >= socketsMax) return "too many readers";
  const session = await options.authenticate(authorization);
  if (session === null) return "unauthorized";
  if (!(await options.opened())) return "unavailable";
  if (!feedHandshakeSchema.safeParse(socket.handshake.auth).success) {
    return "after: expected the number of the last event seen";
  }
  socket.data.session = session;
  return null;
}

function serve(socket: LiveSocket, options: LiveOptions): void {
  const { feed, pseudonyms = VERBATIM } = options;
  const { session } = socket.data;
  const { after } = feedHandshakeSchema.parse(socket.handshake.auth);
  // A cursor ahead of the feed predates a reset of the feed, so the reader must reload everything.
  const gap = after !== undefined && (after > feed.latest || after + 1 < feed.oldest);
  let cursor = after === undefined || gap ? feed.latest : after;
  let pumping = false;
  let wanted = false;
  const unsentPackets = countUnsent(socket);

  const deliver = (event: FeedEvent) => {
    cursor = event.number;
    if (maySeeEvent(session.actor.role, event.kind)) socket.emit("event", pseudonyms.conceal(event));
  };
  const pump = async () => {
    wanted = true;
    if (pumping) return;
    pumping = true;
    try {
      while (wanted && socket.connected) {
        wanted = false;
        const batch = await feed.since(cursor, batchSize);
        for (const event of batch) deliver(event);
        if (batch.length === batchSize) wanted = true;
        if (unsentPackets() > unsentPacketsMax) socket.disconnect(true);
      }
    } catch (error) {
      options.onFault(error);
      socket.disconnect(true);
    } finally {
      pumping = false;
    }
  };
  const stopEvents = feed.subscribe((event) => {
    if (!pumping && event.number === cursor + 1 && unsentPackets() <= unsentPacketsMax) deliver(event);
    else void pump();
  });
  const stopTraffic = feed.subscribeTraffic((counters) => {
    if (unsentPackets() === 0) socket.emit("traffic", counters);
  });
  const expiry = endAtExpiry(socket, session);
  socket.on("disconnect", () => {
    stopEvents();
    stopTraffic();
    clearTimeout(expiry);
  });
  socket.emit("greeting", { latest: feed.latest, oldest: feed.oldest, gap });
  void pump();
}

function endAtExpiry(socket: LiveSocket, session: Session): NodeJS.Timeout | undefined {
  if (session.expiresAtMs === null) return undefined;
  const expiry = setTimeout(() => socket.disconnect(true), Math.max(0, session.expiresAtMs - Date.now()));
  expiry.unref();
  return expiry;
}

/** Counts packets that are queued for the reader but not yet handed to the transport. */
function countUnsent(socket: LiveSocket): () => number {
  let unsent = 0;
  socket.conn.on("packetCreate", () => {
    unsent += 1;
  });
  socket.conn.on("flush", (packets: readonly unknown[]) => {
    unsent = Math.max(0, unsent - packets.length);
  });
  return () => unsent;
}

function watchRevocations(io: LiveServer, sessions: SessionDirectory, onFault: (error: unknown) => void): () => void {
  let asking = false;
  const check = async () => {
    if (asking) return;
    asking = true;
    try {
      const sockets = [...io.of("/").sockets.values()];
      const ids = sockets.map((socket) => socket.data.session.sessionId).filter((id) => id !== null);
      if (ids.length === 0) return;
      const revoked = await sessions.revoked([...new Set(ids)]);
      for (const socket of sockets) {
        const { sessionId } = socket.data.session;
        if (sessionId !== null && revoked.has(sessionId)) socket.disconnect(true);
      }
    } catch (error) {
      onFault(error);
    } finally {
      asking = false;
    }
  };
  return inStep(() => void check(), revocationIntervalMs);
}
