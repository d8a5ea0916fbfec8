/**
 * Lets the console and the command line on a standby manager's host reach the active manager (ADR 0040). The standby listens
 * on its own loopback administration port, and forwards each connection over mutual TLS. Both ends must be managers, and
 * callers still need their tokens.
 */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from "node:tls";
import { type LinkIdentity, Revocations } from "../../../adapters/link/index.ts";
import { identifyPeer, secureContextOptions } from "../../../adapters/link/tls.ts";
import { succeeds } from "../../../adapters/try-or.ts";
import { LEASE_MS } from "./lease.ts";

const LOOPBACK = "127.0.0.1";
/** A manager that pauses for less than its lease is still the active one, so its callers wait for it. */
const CONNECT_TIMEOUT_MS = LEASE_MS;
const KEEP_ALIVE_DELAY_MS = 10_000;
const CONNECTIONS_MAX = 1_024;

export interface RelayParts {
  readonly clusterName: string;
  /** Read for every connection, because certificates are renewed. */
  readonly identity: () => LinkIdentity;
  readonly administrationPort: number;
  readonly relayPort: number;
}

export interface Listener {
  /** Closes the connections but not the port. */
  disconnect(): void;
  close(): Promise<void>;
}

/** The standby's side. @param target the active manager's address; undefined while there is none */
export function forwardAdministration(parts: RelayParts, target: () => string | undefined): Promise<Listener> {
  const server = createServer({ allowHalfOpen: true }, (local) => {
    const host = target();
    if (host === undefined) return void local.destroy();
    const options = { host, port: parts.relayPort, allowHalfOpen: true, checkServerIdentity: () => undefined };
    const remote = connectTls({ ...options, ...secureContextOptions(parts.identity()) });
    closeTogether(local, remote);
    remote.setTimeout(CONNECT_TIMEOUT_MS, () => remote.destroy());
    remote.once("secureConnect", () => {
      remote.setTimeout(0);
      if (isManager(remote, parts)) local.pipe(remote).pipe(local);
      else remote.destroy();
    });
  });
  return listen(server, LOOPBACK, parts.administrationPort);
}

/** The active manager's side. */
export async function acceptForwarded(parts: RelayParts, address: string): Promise<Listener> {
  const options = {
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: CONNECT_TIMEOUT_MS,
    allowHalfOpen: true,
  };
  const server = createTlsServer({ ...options, ...secureContextOptions(parts.identity()) }, (remote) => {
    if (!isManager(remote, parts)) return void remote.destroy();
    const local = connect({ host: LOOPBACK, port: parts.administrationPort, allowHalfOpen: true });
    closeTogether(local, remote);
    local.pipe(remote).pipe(local);
  });
  server.on("tlsClientError", (_error, socket) => socket.destroy());
  let loaded = "";
  // While the files are being replaced, the previous ones stay in use.
  const reload = (): void => {
    const identity = parts.identity();
    if (loaded === identity.certificatePem + identity.authorityPem) return;
    server.setSecureContext(secureContextOptions(identity));
    loaded = identity.certificatePem + identity.authorityPem;
  };
  server.prependListener("connection", () => succeeds(reload));
  return listen(server, address, parts.relayPort);
}

function isManager(socket: TLSSocket, { clusterName }: RelayParts): boolean {
  const parsed = identifyPeer(socket, clusterName, new Revocations());
  return parsed.ok && parsed.identity.component === "configuration-manager";
}

function closeTogether(local: Socket, remote: Socket): void {
  remote.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
  local.setNoDelay(true);
  // "close" follows every error. After an orderly close, the other side still sends what it has buffered.
  local
    .on("error", () => undefined)
    .once("close", () => (local.readableEnded ? remote.destroySoon() : remote.destroy()));
  remote
    .on("error", () => undefined)
    .once("close", () => (remote.readableEnded ? local.destroySoon() : local.destroy()));
}

async function listen(server: Server, host: string, port: number): Promise<Listener> {
  const sockets = new Set<Socket>();
  server.maxConnections = CONNECTIONS_MAX;
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  await once(server.listen({ host, port }), "listening");
  const disconnect = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    disconnect,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        disconnect();
      }),
  };
}
