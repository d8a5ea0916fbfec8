/**
 * The receiving side of links. It accepts connections from the cluster's servers, and passes on their frames with the
 * identity from their certificate.
 *
 * Links are one-way, so no frame is sent back on a connection. The caller decides which component may send which
 * message, and calls `disconnect` on a violation. No input can crash the process: a bad certificate, garbage or an
 * oversized frame closes the connection and is reported.
 */
import type { AddressInfo, Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";
import type { PeerIdentity } from "../certificates/index.ts";
import { issuerIn } from "../certificates/trust.ts";
import { acknowledgeData } from "./acknowledgements.ts";
import { FrameReader } from "./frame-reader.ts";
import { DEFAULT_FRAME_BYTES_MAX, FRAME_HEADER_BYTES } from "./frames.ts";
import { Revocations } from "./revocations.ts";
import {
  ACKNOWLEDGED_PROTOCOL,
  closeAtExpiry,
  identifyPeer,
  isOfOtherRevision,
  LINK_PROTOCOL,
  type LinkIdentity,
  NO_COMMON_REVISION,
  secureContextOptions,
} from "./tls.ts";

export const DEFAULT_CONNECTIONS_MAX = 512;
export const CONNECTIONS_PER_PEER_MAX = 4;
/** Anyone who reaches the port can cause unlimited failures, which must not flood the logs. */
export const NAMELESS_REPORTS_PER_SECOND_MAX = 10;
const HANDSHAKE_TIMEOUT_MS = 5_000;
/** Not violations: an honest peer causes these when it is stopped, loses power or is cut off during the handshake. */
const INTERRUPTED = new Set<unknown>(["ECONNRESET", "EPIPE", "ETIMEDOUT", "EHOSTUNREACH", "ERR_TLS_HANDSHAKE_TIMEOUT"]);
const KEEP_ALIVE_DELAY_MS = 10_000;

export interface LinkServerOptions {
  readonly clusterName: string;
  readonly address: string;
  /** 0 lets the system choose; see `port`. */
  readonly port: number;
  readonly identity: LinkIdentity;
  /** The frame may be a view into a larger buffer; copy it to keep it for long. */
  readonly onFrame: (peer: PeerIdentity, frame: Buffer) => void;
  /**
   * A connection was closed because the peer misbehaved. `peer` is undefined if it never authenticated. At most 10
   * unauthenticated peers a second are reported; the statistics count all of them.
   */
  readonly onViolation: (peer: PeerIdentity | undefined, reason: string) => void;
  readonly onPeerConnected?: (peer: PeerIdentity) => void;
  readonly onPeerDisconnected?: (peer: PeerIdentity) => void;
  /** The peer was refused for its protocol revision, which is no misbehaviour. */
  readonly onOtherRevision?: (peer: PeerIdentity) => void;
  readonly revocations?: Revocations;
  /** Default 4 MiB. */
  readonly frameBytesMax?: number;
  /** Default 512. */
  readonly connectionsMax?: number;
}

export interface LinkServerStatistics {
  readonly connections: number;
  readonly framesIn: number;
  readonly bytesIn: number;
  /** Includes violations that were not reported. */
  readonly violations: number;
}

interface Connection {
  readonly socket: TLSSocket;
  readonly reader: FrameReader;
  readonly peer: PeerIdentity;
  readonly certificatePem: string;
}

/** Starts to listen. Rejects with the system's error (EADDRINUSE, …). */
export async function listenForLinks(options: LinkServerOptions): Promise<LinkServer> {
  const server = createServer({
    ...secureContextOptions(options.identity),
    ALPNProtocols: [ACKNOWLEDGED_PROTOCOL, LINK_PROTOCOL, NO_COMMON_REVISION],
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
  });
  server.maxConnections = options.connectionsMax ?? DEFAULT_CONNECTIONS_MAX;
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.port, options.address, () => {
      server.removeListener("error", reject);
      resolve();
    });
  });
  return new LinkServer(server, options);
}

export class LinkServer {
  readonly #server: Server;
  readonly #options: LinkServerOptions;
  readonly #revocations: Revocations;
  readonly #unsubscribe: () => void;
  readonly #connections = new Set<Connection>();
  /** All TCP connections, including unauthenticated ones. */
  readonly #sockets = new Set<Socket>();
  /** Set once the identity has been updated. */
  #authorityPem: string | undefined;
  #isPaused = false;
  #framesIn = 0;
  #bytesIn = 0;
  #violations = 0;
  #namelessSecond = 0;
  #namelessReports = 0;

  /** Use listenForLinks. */
  constructor(server: Server, options: LinkServerOptions) {
    this.#server = server;
    this.#options = options;
    this.#revocations = options.revocations ?? new Revocations();
    this.#unsubscribe = this.#revocations.subscribe(() => this.#closeRevoked());
    server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    server.on("secureConnection", (socket) => this.#accept(socket));
    server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => this.#reportHandshake(error, socket));
  }

  /** The port it listens on. */
  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get statistics(): LinkServerStatistics {
    return {
      connections: this.#connections.size,
      framesIn: this.#framesIn,
      bytesIn: this.#bytesIn,
      violations: this.#violations,
    };
  }

  /** The connected peers, one entry per connection. */
  get peers(): readonly PeerIdentity[] {
    return [...this.#connections].map(({ peer }) => peer);
  }

  #report(peer: PeerIdentity, reason: string): void {
    this.#violations++;
    this.#options.onViolation(peer, reason);
  }

  #reportHandshake(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    // An invalid certificate shows up here as a hang-up during the handshake. Only this field reveals the cause.
    const refused: Error | string | null = socket.authorizationError;
    if (refused) this.#reportNameless(`handshake failed: the certificate is refused (${String(refused)})`);
    else if (!INTERRUPTED.has(error.code)) this.#reportNameless(`handshake failed: ${error.message.trim()}`);
    // Node.js leaves the connection open after a timeout.
    socket.destroy();
  }

  #reportNameless(reason: string): void {
    this.#violations++;
    const second = Math.floor(performance.now() / 1_000);
    if (second !== this.#namelessSecond) {
      this.#namelessSecond = second;
      this.#namelessReports = 0;
    }
    if (this.#namelessReports++ < NAMELESS_REPORTS_PER_SECOND_MAX) this.#options.onViolation(undefined, reason);
  }

  #accept(socket: TLSSocket): void {
    // Without a listener, a connection error such as a reset would crash the process. 'close' follows it.
    socket.on("error", () => undefined);
    const parsed = identifyPeer(socket, this.#options.clusterName, this.#revocations);
    if (!parsed.ok) {
      socket.destroy();
      this.#reportNameless(parsed.reason);
      return;
    }
    const certificatePem = String(socket.getPeerX509Certificate());
    // A handshake is checked against the authorities that were trusted when it began.
    const isRetired = !this.#trusts(certificatePem);
    if (isRetired || isOfOtherRevision(socket)) {
      if (!isRetired) this.#options.onOtherRevision?.(parsed.identity);
      socket.destroy();
      return;
    }
    const reader = this.#readFrames(socket, parsed.identity);
    const connection: Connection = { socket, reader, peer: parsed.identity, certificatePem };
    this.#closeOldest(parsed.identity);
    this.#connections.add(connection);
    const cancelExpiry = closeAtExpiry(parsed.expiresAtMs, () => socket.destroy());
    socket.on("close", () => {
      cancelExpiry();
      this.#connections.delete(connection);
      // A peer that closes a connection in good order while it has another is reconnecting, and has not gone.
      const hasAnother = this.peers.some(({ server }) => server === connection.peer.server);
      if (!(socket.readableEnded && hasAnother)) this.#options.onPeerDisconnected?.(connection.peer);
    });
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
    this.#options.onPeerConnected?.(connection.peer);
    if (socket.alpnProtocol === ACKNOWLEDGED_PROTOCOL) acknowledgeData(socket);
    if (this.#isPaused) reader.pause();
  }

  #readFrames(socket: TLSSocket, peer: PeerIdentity): FrameReader {
    return new FrameReader(socket, {
      frameBytesMax: this.#options.frameBytesMax ?? DEFAULT_FRAME_BYTES_MAX,
      onFrame: (frame) => {
        this.#framesIn++;
        this.#bytesIn += FRAME_HEADER_BYTES + frame.length;
        this.#options.onFrame(peer, frame);
      },
      onViolation: (violation) => this.#report(peer, violation),
    });
  }

  /** A server needs one connection, or a few during a restart. More are an attempt to exhaust our connections. */
  #closeOldest(peer: PeerIdentity): void {
    const same = [...this.#connections].filter(
      (other) => other.peer.server === peer.server && other.peer.component === peer.component,
    );
    if (same.length >= CONNECTIONS_PER_PEER_MAX) same[0]?.socket.destroy();
  }

  #closeRevoked(): void {
    for (const { socket, peer } of this.#connections) if (this.#revocations.has(peer.serial)) socket.destroy();
  }

  /** Closes all connections of a server. */
  disconnect(server: string): void {
    for (const { socket, peer } of this.#connections) if (peer.server === server) socket.destroy();
  }

  /** Stops reading from all peers, so that TCP applies backpressure when the owner cannot keep up. */
  pause(): void {
    this.#isPaused = true;
    for (const { reader } of this.#connections) reader.pause();
  }

  resume(): void {
    this.#isPaused = false;
    for (const { reader } of this.#connections) reader.resume();
  }

  /** Uses this certificate for new connections. Existing ones stay open, unless their peer's authority is no longer trusted. */
  updateIdentity(identity: LinkIdentity): void {
    this.#server.setSecureContext(secureContextOptions(identity));
    this.#authorityPem = identity.authorityPem;
    for (const { socket, certificatePem } of this.#connections) if (!this.#trusts(certificatePem)) socket.destroy();
  }

  #trusts(certificatePem: string): boolean {
    return this.#authorityPem === undefined || issuerIn(this.#authorityPem, certificatePem) !== undefined;
  }

  /** Closes the port and all connections. */
  async close(): Promise<void> {
    this.#unsubscribe();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const { socket } of this.#connections) socket.destroy();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }
}
