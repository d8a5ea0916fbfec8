/**
 * Carries a drill's client traffic to the loopback address of a regulator's host. The client API may be closed to other
 * hosts, or accept only a proxy. The tunnel uses TLS with a key that is made for one run and sent over the cluster's links.
 */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import { connect as connectTls, createServer } from "node:tls";
import { portsOf } from "../../runtime/ports.ts";

const TLS = { ciphers: "ECDHE-PSK-CHACHA20-POLY1305", maxVersion: "TLSv1.2" } as const;
const CONNECTIONS_MAX = 1_024;
const HANDSHAKE_MS = 10_000;
const LOOPBACK = /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/;

export interface TunnelSettings {
  readonly portBase: number;
  /** In hexadecimal. */
  readonly key: string;
}

/** Each direction ends separately, so an answer still arrives after its request has ended. */
export function splice(one: Duplex, other: Duplex): void {
  const closeOnError = (error: Error | null): void => {
    if (error) for (const stream of [one, other]) stream.destroy();
  };
  pipeline(one, other, closeOnError);
  pipeline(other, one, closeOnError);
}

/** Resolves with a function that closes it. */
export async function openTunnel(address: string, { portBase, key }: TunnelSettings): Promise<() => Promise<void>> {
  const { clientApi, drillTunnel } = portsOf(portBase);
  const sources = new WeakMap<Socket, string>();
  // The identity is the loopback address that the client used, which the regulator should see too.
  const pskCallback = (socket: Socket, identity: string): Buffer => {
    sources.set(socket, LOOPBACK.test(identity) ? identity : "127.0.0.1");
    return Buffer.from(key, "hex");
  };
  const server = createServer({ ...TLS, pskCallback, handshakeTimeout: HANDSHAKE_MS, noDelay: true }, (socket) => {
    const localAddress = sources.get(socket) ?? "127.0.0.1";
    splice(socket, connect({ host: "127.0.0.1", port: clientApi, localAddress, noDelay: true }));
  });
  server.maxConnections = CONNECTIONS_MAX;
  server.on("tlsClientError", (_error, socket) => socket.destroy());
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  await once(server.listen(drillTunnel, address), "listening");
  return async () => {
    for (const socket of sockets) socket.destroy();
    await new Promise((closed) => server.close(closed));
  };
}

export const enterTunnel = (host: string, { portBase, key }: TunnelSettings, source = "127.0.0.1"): Socket =>
  connectTls({
    ...TLS,
    host,
    port: portsOf(portBase).drillTunnel,
    pskCallback: () => ({ psk: Buffer.from(key, "hex"), identity: source }),
    // The shared key authenticates the peer; there is no certificate.
    checkServerIdentity: () => undefined,
  }).setNoDelay();
