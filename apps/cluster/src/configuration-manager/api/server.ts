/**
 * The configuration manager's administration server: tRPC at /trpc, the live feed at /live, and /healthz. It is
 * stateless: the port handles calls, and the feed stores events.
 */
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { TRPCError } from "@trpc/server";
import { createHTTPHandler } from "@trpc/server/adapters/standalone";
import { BACKUP_CALLS_PATH } from "../../archive/host-operations.ts";
import type { AdministrationPort } from "../administration-port/port.ts";
import { relayBackupCall } from "../backups/backup-relay.ts";
import { ARCHIVES_PATH, sendArchive } from "../isolation/archive-download.ts";
import { apiTokenIn, createAuthentication, type JwksProvider, withApiTokens } from "./authentication.ts";
import { AdministrationError } from "./actor.ts";
import type { EventFeed, SessionDirectory } from "./feed.ts";
import { attachLive } from "./live.ts";
import { isAllowed } from "./permissions.ts";
import { UPLOAD_LENGTH_MAX } from "../applications/procedures.ts";
import { administrationRouter } from "../router.ts";
import type { AdministrationContext } from "./trpc.ts";

export interface AdministrationServerOptions {
  /** Address to listen on; port 0 takes a free one. */
  listen: { host: string; port: number };
  port: AdministrationPort;
  feed: EventFeed;
  adminToken: string;
  jwks: JwksProvider;
  /** Null if revocation cannot be checked (login database down). Tokens still expire within five minutes. */
  sessions: SessionDirectory | null;
  allowedOrigins: () => readonly string[];
  /** Resolves when the stored settings are loaded; until then only {@link ALWAYS_SHOWN} is served. Default: at once. */
  opened?: Promise<void>;
  onFault: (error: unknown) => void;
}

export interface AdministrationServer {
  url: string;
  close(): Promise<void>;
}

const bodySizeMax = 256 * 1024;
const UPLOAD_PATH = /^\/trpc\/applications\.upload(\?|$)/;
/** Procedures that need no stored records: diagnosing a failing cluster must not wait for a database. */
const ALWAYS_SHOWN: readonly string[] = ["cluster.status", "monitoring.check"];
/** How long other calls wait for the records to load. */
const openingPatienceMs = 5_000;

/** Resolves when the server listens; rejects when the address is taken. */
export async function startAdministrationServer(options: AdministrationServerOptions): Promise<AdministrationServer> {
  const opening = watchOpening(options.opened ?? Promise.resolve());
  const apiTokens = options.port.tokens;
  const authenticate = createAuthentication({ adminToken: options.adminToken, jwks: options.jwks, apiTokens });
  const handlerUpTo = (maxBodySize: number): RequestListener =>
    createHTTPHandler({
      router: administrationRouter,
      basePath: "/trpc/",
      maxBodySize,
      async createContext({ req, info }): Promise<AdministrationContext> {
        if (!info.calls.every(({ path }) => ALWAYS_SHOWN.includes(path)) && !(await opening.soon()))
          throw new TRPCError({ code: "SERVICE_UNAVAILABLE", message: "The manager is starting; try in a moment." });
        const session = await authenticate(req.headers.authorization).catch((error: unknown) => {
          if (!(error instanceof AdministrationError)) throw error;
          throw new TRPCError({ code: "SERVICE_UNAVAILABLE", message: error.message });
        });
        const refused = session === null ? apiTokenIn(req.headers.authorization) : undefined;
        if (refused !== undefined)
          throw new TRPCError({ code: "UNAUTHORIZED", message: await apiTokens.whyRefused(refused) });
        return { actor: session?.actor ?? null, port: options.port, feed: options.feed };
      },
      onError({ error }) {
        if (error.code === "INTERNAL_SERVER_ERROR") options.onFault(error.cause ?? error);
      },
    });
  const [ordinary, large] = [handlerUpTo(bodySizeMax), handlerUpTo(UPLOAD_LENGTH_MAX + bodySizeMax)];
  const trpc: RequestListener = async (request, response) => {
    if (!UPLOAD_PATH.test(request.url ?? "")) return ordinary(request, response);
    // Only a caller who may deploy can make the manager hold a large body. The others get their refusal as usual.
    const session = await authenticate(request.headers.authorization).catch(() => null);
    (session !== null && isAllowed(session.actor.role, "application.deploy") ? large : ordinary)(request, response);
  };
  const http = createServer(
    { requestTimeout: 60_000, headersTimeout: 10_000 },
    answer(trpc, opening.isOver, options.port, authenticate),
  );
  const live = attachLive(http, {
    authenticate,
    feed: options.feed,
    sessions: withApiTokens(options.sessions, apiTokens),
    allowedOrigins: options.allowedOrigins,
    opened: opening.soon,
    onFault: options.onFault,
  });
  await new Promise<void>((resolve, reject) => {
    http.once("error", reject);
    http.listen(options.listen, () => resolve());
  });
  const { address, port, family } = http.address() as AddressInfo;
  return {
    url: `http://${family === "IPv6" ? `[${address}]` : address}:${port}`,
    async close() {
      http.closeAllConnections();
      await live.close();
    },
  };
}

function watchOpening(opened: Promise<void>) {
  let isOver = false;
  const over = opened.then(() => {
    isOver = true;
  });
  // The code that loads the records reports the failure.
  over.catch(() => undefined);
  return {
    isOver: () => isOver,
    /** False if loading does not finish within the timeout. */
    async soon(): Promise<boolean> {
      if (isOver) return true;
      let timer: NodeJS.Timeout | undefined;
      const limit = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, openingPatienceMs);
      });
      await Promise.race([over.catch(() => undefined), limit]);
      clearTimeout(timer);
      return isOver;
    },
  };
}

function answer(
  trpc: RequestListener,
  isOpen: () => boolean,
  port: AdministrationPort,
  authenticate: ReturnType<typeof createAuthentication>,
): RequestListener {
  return (request: IncomingMessage, response: ServerResponse) => {
    const path = request.url?.split("?", 1)[0] ?? "/";
    if (path.startsWith("/trpc/")) return trpc(request, response);
    response.setHeader("content-type", "application/json");
    response.setHeader("cache-control", "no-store");
    if (path === "/healthz") return response.writeHead(isOpen() ? 200 : 503).end(`{"ok":${isOpen()}}`);
    if (path === BACKUP_CALLS_PATH) {
      const asked = authenticate(request.headers.authorization).catch(() => null);
      return void asked.then((session) => relayBackupCall(session?.actor ?? null, request, response, port.backupRelay));
    }
    if (path.startsWith(ARCHIVES_PATH)) {
      const asked = authenticate(request.headers.authorization);
      return void asked.then(
        (session) => sendArchive(session?.actor ?? null, request, response, port),
        () => response.writeHead(503).end('{"error":"The token cannot be checked now; try again in a moment."}'),
      );
    }
    if (path === "/unsubscribe" && request.method === "POST") return void endSubscription(request, response, port);
    if (path === "/reached") {
      const isOurs = port.consoleAddress.arrived(queryOf(request).get("by") ?? "");
      return response.end(`{"reached":${isOurs}}`);
    }
    response.writeHead(404).end('{"error":"not found"}');
  };
}

const queryOf = ({ url }: IncomingMessage): URLSearchParams => new URL(url ?? "/", "http://manager").searchParams;

/** One-click unsubscribe (RFC 8058): the only change that needs no login, just the link from a message. */
async function endSubscription(
  request: IncomingMessage,
  response: ServerResponse,
  { alerts, audit }: AdministrationPort,
): Promise<void> {
  request.resume();
  const query = queryOf(request);
  try {
    const link = { subscriptionId: query.get("subscription") ?? "", token: query.get("token") ?? "" };
    await alerts.unsubscribe(link, audit);
    response.writeHead(200).end('{"unsubscribed":true}');
  } catch (error) {
    const isKnown = error instanceof AdministrationError;
    const status = isKnown && error.code === "not-found" ? 404 : 503;
    response.writeHead(status).end(JSON.stringify({ error: isKnown ? error.message : "Try again in a moment." }));
  }
}
