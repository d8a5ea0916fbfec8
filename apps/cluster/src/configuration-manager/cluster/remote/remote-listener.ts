/**
 * The HTTPS port for other machines (docs/operate/remote.md): a reverse proxy in front of the administration API, the metrics and
 * the console, which all stay on loopback. Only API tokens are passed to the API, so the data folder's administration
 * token is of no use from elsewhere.
 */
import { once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { ARCHIVES_PATH } from "../../incidents/isolation/archive-download.ts";
import { apiTokenIn } from "../../api/authentication.ts";
import { forward, forwardUpgrade, respond, type Target } from "./forward.ts";

/** Open connections to the HTTPS administration port. @limit Administration */
const REMOTE_CONNECTIONS_MAX = 1_024;
const HANDSHAKE_MS = 10_000;
const IDLE_MS = 120_000;
const API_PATH = "/api/trpc/";

export interface KeyAndCertificate {
  readonly key: string;
  readonly cert: string;
}

export interface RemoteListenerOptions {
  readonly listen: { readonly host: string; readonly port: number };
  readonly certificate: KeyAndCertificate;
  readonly ports: { readonly administration: number; readonly console: number; readonly metrics: number };
  /** The origin from which the console accepts logins. */
  readonly consoleOrigin: () => string;
  /** Undefined if the metrics need no token. */
  readonly isValidToken: ((token: string) => Promise<boolean>) | undefined;
}

export interface RemoteListener {
  readonly port: number;
  renew(certificate: KeyAndCertificate): void;
  close(): Promise<void>;
}

const tlsOptions = ({ key, cert }: KeyAndCertificate) => ({ key, cert, minVersion: "TLSv1.2" }) as const;

/** Rejects if the address cannot be bound. */
export async function openRemoteListener(options: RemoteListenerOptions): Promise<RemoteListener> {
  const limits = { handshakeTimeout: HANDSHAKE_MS, headersTimeout: HANDSHAKE_MS, requestTimeout: IDLE_MS };
  const server = createServer({ ...tlsOptions(options.certificate), ...limits }, (request, response) => {
    answer(options, request, response).catch(() => {
      if (response.headersSent) response.destroy();
      else respond(response, 503, "The request cannot be handled now; try again in a moment.");
    });
  });
  server.maxConnections = REMOTE_CONNECTIONS_MAX;
  server.timeout = IDLE_MS;
  server.keepAliveTimeout = IDLE_MS;
  server.on("upgrade", (request, socket, head) => {
    socket.on("error", () => socket.destroy());
    if (/^\/live[/?]/.test(request.url ?? "")) forwardUpgrade(socket, head, consoleTarget(options, request));
    else socket.destroy();
  });
  // The server does not track upgraded connections, or those in a handshake.
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  await once(server.listen(options.listen), "listening");
  // Failing to accept one connection, for lack of file descriptors, must not end the manager.
  server.on("error", () => undefined);
  return {
    port: (server.address() as AddressInfo).port,
    renew: (certificate) => server.setSecureContext(tlsOptions(certificate)),
    async close() {
      for (const socket of sockets) socket.destroy();
      await new Promise((closed) => server.close(closed));
    },
  };
}

async function answer(options: RemoteListenerOptions, request: IncomingMessage, response: ServerResponse) {
  const { ports, isValidToken } = options;
  const { url = "", headers } = request;
  const token = apiTokenIn(headers.authorization);
  const toApi = (path: string): void =>
    forward(request, response, { name: "administration API", port: ports.administration, path, headers });
  if (!url.startsWith("/")) return respond(response, 400, "A path expected.");
  if (url === "/healthz") return toApi(url);
  if (token !== undefined && url.startsWith(API_PATH)) return toApi(url.slice("/api".length));
  if (token !== undefined && url.startsWith(ARCHIVES_PATH)) return toApi(url);
  if (url !== "/metrics") return forward(request, response, consoleTarget(options, request));
  if (isValidToken === undefined || (token !== undefined && (await isValidToken(token))))
    return forward(request, response, { name: "metrics server", port: ports.metrics, path: url, headers });
  response.setHeader("www-authenticate", "Bearer");
  respond(response, 401, "Send a valid API token of any role: Authorization: Bearer rat_...");
}

function consoleTarget({ ports, consoleOrigin }: RemoteListenerOptions, request: IncomingMessage): Target {
  const { "x-forwarded-for": chain = [], "x-forwarded-host": forwardedHost, host = "", origin } = request.headers;
  const peer = (request.socket.remoteAddress ?? "unknown").replace(/^::ffff:/, "");
  const headers: IncomingHttpHeaders = {
    ...request.headers,
    "x-forwarded-for": [chain, peer].flat().join(", "),
    "x-forwarded-host": forwardedHost ?? host,
    "x-forwarded-proto": "https",
    // A page of this port is the console's own under every name in the certificate, also after a failover.
    ...(origin === `https://${host}` && { origin: consoleOrigin() }),
  };
  return { name: "console", port: ports.console, path: request.url ?? "/", headers };
}
