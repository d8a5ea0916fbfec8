/**
 * The configuration manager's administration server: tRPC at /trpc, the live feed at /live, and /healthz. It is
 * stateless: the router handles calls, and the feed stores events.
 */
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type AnyTRPCRouter, TRPCError } from "@trpc/server";
import { createHTTPHandler } from "@trpc/server/adapters/standalone";
import { withTimeout } from "../../runtime/async/promises.ts";
import { type Actor, AdministrationError, type AuditTrail } from "./actor.ts";
import {
  type ApiTokenDirectory,
  type Authenticate,
  apiTokenIn,
  createAuthentication,
  type JwksProvider,
  withApiTokens,
  withSessionCheck,
} from "./authentication.ts";
import type { EventFeed, SessionDirectory } from "./feed.ts";
import { ADMINISTRATION_KEY_LENGTH_MAX, type Idempotency, type IdempotencyKeyStore } from "./idempotency.ts";
import { attachLive } from "./live.ts";
import { isAllowed, type Permission } from "./permissions.ts";
import type { Translation } from "./pseudonyms.ts";
import type { AdministrationContext } from "./trpc.ts";

/** A plain HTTP endpoint, for what does not fit a procedure. */
export interface Route {
  /** A path that ends with a slash matches everything below it. */
  path: string;
  /** Default: every method. */
  method?: string;
  serve(request: IncomingMessage, response: ServerResponse, caller: () => Promise<Actor | null>): Promise<unknown>;
}

export interface AdministrationServerOptions {
  /** Address to listen on; port 0 takes a free one. */
  listen: { host: string; port: number };
  router: AnyTRPCRouter;
  routes: readonly Route[];
  /** The one procedure that accepts a large body, and only from callers with the permission. */
  upload: { procedure: string; permission: Permission; lengthMax: number };
  audit: AuditTrail;
  idempotencyKeys: IdempotencyKeyStore;
  apiTokens: ApiTokenDirectory;
  feed: EventFeed;
  pseudonyms?: Translation;
  adminToken: string;
  otherAdminTokens?: () => readonly string[];
  jwks: JwksProvider;
  sessions: SessionDirectory;
  allowedOrigins: () => readonly string[];
  /** Resolves when the stored settings are loaded; until then only {@link ALWAYS_SHOWN} is served. Default: at once. */
  opened?: Promise<void>;
  /** Undefined if the manager is merely starting. */
  whyNotOpened?: () => string | undefined;
  onFault: (error: unknown) => void;
}

export interface AdministrationServer {
  url: string;
  close(): Promise<void>;
}

/** Body of an administrative call, except the upload of an application. @limit Sizes */
const BODY_BYTES_MAX = 256 * 1024;
/** Procedures that need no stored records: diagnosing a failing cluster must not wait for a database. */
const ALWAYS_SHOWN: readonly string[] = ["cluster.status", "monitoring.check"];
/** How long other calls wait for the records to load. */
const openingTimeoutMs = 5_000;

/** Resolves when the server listens; rejects when the address is taken. */
export async function startAdministrationServer(options: AdministrationServerOptions): Promise<AdministrationServer> {
  const opening = watchOpening(options.opened ?? Promise.resolve());
  const { router, routes, upload, audit, apiTokens } = options;
  const authenticate = withSessionCheck(createAuthentication(options), options.sessions);
  const handlerUpTo = (maxBodySize: number): RequestListener =>
    createHTTPHandler({
      router,
      basePath: "/trpc/",
      maxBodySize,
      async createContext({ req, res, info }): Promise<AdministrationContext> {
        if (!info.calls.every(({ path }) => ALWAYS_SHOWN.includes(path)) && !(await opening.soon()))
          throw new TRPCError({
            code: "SERVICE_UNAVAILABLE",
            message: options.whyNotOpened?.() ?? "The manager is starting; try in a moment.",
          });
        const session = await authenticate(req.headers.authorization).catch((error: unknown) => {
          if (!(error instanceof AdministrationError)) throw error;
          throw new TRPCError({ code: "SERVICE_UNAVAILABLE", message: error.message });
        });
        const refused = session === null ? apiTokenIn(req.headers.authorization) : undefined;
        if (refused !== undefined)
          throw new TRPCError({ code: "UNAUTHORIZED", message: await apiTokens.whyRefused(refused) });
        const idempotency = idempotencyOf(req, res, info.calls.length, options.idempotencyKeys);
        return { actor: session?.actor ?? null, audit, pseudonyms: options.pseudonyms, idempotency, maxBodySize };
      },
      onError({ error }) {
        if (error.code === "INTERNAL_SERVER_ERROR") options.onFault(error.cause ?? error);
      },
    });
  const [ordinary, large] = [handlerUpTo(BODY_BYTES_MAX), handlerUpTo(upload.lengthMax + BODY_BYTES_MAX)];
  const trpc: RequestListener = async (request, response) => {
    if (pathOf(request) !== `/trpc/${upload.procedure}`) return ordinary(request, response);
    // Only a caller who may deploy can make the manager hold a large body. The others get their refusal as usual.
    const session = await authenticate(request.headers.authorization).catch(() => null);
    (session !== null && isAllowed(session.actor.role, upload.permission) ? large : ordinary)(request, response);
  };
  const http = createServer(
    // Only callers close idle connections. The console's proxy keeps them for ever, and a busy manager would close one
    // whose next call it has not read yet.
    { requestTimeout: 60_000, headersTimeout: 10_000, keepAliveTimeout: 0 },
    answer(trpc, opening.isOver, routes, authenticate),
  );
  const live = attachLive(http, {
    authenticate,
    feed: options.feed,
    pseudonyms: options.pseudonyms,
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

function idempotencyOf(
  { method, headers }: IncomingMessage,
  response: ServerResponse,
  calls: number,
  store: IdempotencyKeyStore,
): Idempotency | undefined {
  const key = headers["idempotency-key"];
  if (key === undefined || method !== "POST") return undefined;
  const refusal = (expected: string) =>
    new TRPCError({ code: "BAD_REQUEST", message: `Idempotency-Key: expected ${expected}` });
  if (typeof key !== "string" || !/^[!-~]+$/.test(key) || key.length > ADMINISTRATION_KEY_LENGTH_MAX)
    throw refusal(`1 to ${ADMINISTRATION_KEY_LENGTH_MAX} visible ASCII characters`);
  if (calls > 1) throw refusal("one change for each key, not a batch");
  return { key, store, onOutcome: (isReplayed) => response.setHeader("idempotent-replayed", String(isReplayed)) };
}

function watchOpening(opened: Promise<void>) {
  let isOver = false;
  const over = opened.then(() => {
    isOver = true;
  });
  // The code that loads the records reports the failure.
  const settled = over.catch(() => undefined);
  return {
    isOver: () => isOver,
    /** False if loading does not finish within the timeout. */
    async soon(): Promise<boolean> {
      if (!isOver) await withTimeout(settled, openingTimeoutMs, undefined);
      return isOver;
    },
  };
}

function answer(
  trpc: RequestListener,
  isOpen: () => boolean,
  routes: readonly Route[],
  authenticate: Authenticate,
): RequestListener {
  return (request: IncomingMessage, response: ServerResponse) => {
    const path = pathOf(request);
    if (path.startsWith("/trpc/")) return trpc(request, response);
    response.setHeader("content-type", "application/json");
    response.setHeader("cache-control", "no-store");
    if (path === "/healthz") return response.writeHead(isOpen() ? 200 : 503).end(`{"ok":${isOpen()}}`);
    const route = routes.find((each) => (each.path.endsWith("/") ? path.startsWith(each.path) : path === each.path));
    if (!route || (route.method ?? request.method) !== request.method)
      return response.writeHead(404).end('{"error":"not found"}');
    const caller = async () => (await authenticate(request.headers.authorization))?.actor ?? null;
    void route.serve(request, response, caller);
  };
}

const pathOf = ({ url }: IncomingMessage): string => url?.split("?", 1)[0] ?? "/";
export const queryOf = ({ url }: IncomingMessage): URLSearchParams =>
  new URL(url ?? "/", "http://manager").searchParams;
