/**
 * The sending side of one link: its queue, its connection and its reconnect backoff.
 *
 * It connects when there is something to send, and keeps the connection until it breaks. After a failure it backs off
 * exponentially, with jitter. A connection that lasts less than a second counts as a failure, because a peer rejects
 * our certificate only after the handshake has appeared to succeed. An idle link has no timer.
 */
import { connect, type SecureContext, type TLSSocket } from "node:tls";
import type { PeerIdentity } from "../certificates/index.ts";
import { expectAcknowledgements } from "./acknowledgements.ts";
import type { Revocations } from "./revocations.ts";
import { type BlockPool, type FrameBlock, SendQueue } from "./send-queue.ts";
import {
  ACKNOWLEDGED_PROTOCOL,
  closeAtExpiry,
  identifyPeer,
  isOfOtherRevision,
  LINK_PROTOCOL,
  NO_COMMON_REVISION,
} from "./tls.ts";

const RETRY_DELAY_FIRST_MS = 20;
/** A restarting peer is back within a second or two. A longer retry delay could double that downtime. */
const RETRY_DELAY_MAX_MS = 250;
const SETTLED_AFTER_MS = 1_000;
const CONNECT_TIMEOUT_MS = 5_000;
const RECONNECT_GRACE_MS = 2_000;
const KEEP_ALIVE_DELAY_MS = 10_000;
/** Acknowledgements are single bytes, two a second. More than this at once is other data. */
const ACKNOWLEDGEMENT_BYTES_MAX = 1_024;
/** The limit of the socket's buffer. The rest waits in the queue, where old frames can still be dropped. */
const SOCKET_BYTES_MAX = 1_048_576;

/** A server's address, and what its certificate must contain besides its name. */
export interface PeerAddress {
  readonly address: string;
  readonly port: number;
  readonly component: string;
}

/** What the links of a process share. */
export interface SharedLinkState {
  readonly clusterName: string;
  readonly localAddress: string | undefined;
  readonly queueBytesMax: number;
  readonly pool: BlockPool;
  readonly stallTimeoutMs: (address: string) => number | undefined;
  readonly revocations: Revocations;
  /** Replaced when the process gets a new certificate. */
  secureContext: SecureContext;
  readonly counters: { framesOut: number; bytesOut: number; writes: number; dials: number; lostFrames: number };
  readonly onViolation: (peer: PeerIdentity | undefined, reason: string) => void;
  readonly onPeerConnected: ((peer: PeerIdentity) => void) | undefined;
  readonly onPeerDisconnected: ((peer: PeerIdentity) => void) | undefined;
}

export class PeerLink {
  readonly server: string;
  /** True while the link waits for this turn's flush. */
  isFlushQueued = false;
  readonly #shared: SharedLinkState;
  readonly #queue: SendQueue;
  #address: PeerAddress;
  #socket: TLSSocket | undefined;
  /** The connection that is about to replace the current one. */
  #next: { readonly socket: TLSSocket; isSecure: boolean } | undefined;
  #peer: PeerIdentity | undefined;
  /** Set on a connection whose receiver acknowledges data. */
  #onWritten: (() => void) | undefined;
  #bytesInSocket = 0;
  #failures = 0;
  #nextDialAtMs = 0;
  #retryTimer: NodeJS.Timeout | undefined;
  #isMoving = false;
  #isClosed = false;

  constructor(server: string, address: PeerAddress, shared: SharedLinkState) {
    this.server = server;
    this.#address = address;
    this.#shared = shared;
    this.#queue = new SendQueue(shared.pool, shared.queueBytesMax);
  }

  get isConnected(): boolean {
    return this.#peer !== undefined;
  }

  /** Bytes that were sent but have not left the process. */
  get pendingBytes(): number {
    return this.#queue.bytes + this.#bytesInSocket;
  }

  get droppedFrames(): number {
    return this.#queue.droppedFrames;
  }

  push(frame: Uint8Array): void {
    this.#queue.push(frame, this.#bytesInSocket);
  }

  dropQueued(): void {
    this.#queue.clear();
  }

  /** Writes the queued frames, or starts connecting if there is no connection. */
  flush(): void {
    this.isFlushQueued = false;
    if (this.#queue.bytes === 0 || this.#isClosed) return;
    if (this.#socket === undefined) this.#dialWhenAllowed();
    else if (this.#peer !== undefined && this.#socket.writable) this.#write(this.#socket);
  }

  #write(socket: TLSSocket): void {
    const capacity = SOCKET_BYTES_MAX - this.#bytesInSocket;
    // If the socket is full, sending resumes when an earlier write completes.
    if (capacity <= 0) return;
    const blocks = this.#queue.take(capacity);
    if (blocks.length > 1) socket.cork();
    for (const block of blocks) this.#writeBlock(socket, block);
    if (blocks.length > 1) socket.uncork();
    this.#shared.counters.writes++;
    this.#onWritten?.();
  }

  #writeBlock(socket: TLSSocket, block: FrameBlock): void {
    const { counters, pool } = this.#shared;
    counters.framesOut += block.frames;
    counters.bytesOut += block.used;
    this.#bytesInSocket += block.used;
    socket.write(block.bytes.subarray(0, block.used), (error) => {
      this.#bytesInSocket -= block.used;
      if (error != null) counters.lostFrames += block.frames;
      pool.give(block.bytes);
      // Not on 'drain', which comes before this callback and would still find the socket full.
      if (this.#queue.bytes > 0 && !this.isFlushQueued) this.flush();
    });
  }

  #dialWhenAllowed(): void {
    if (this.#retryTimer !== undefined) return;
    const waitMs = this.#nextDialAtMs - performance.now();
    if (waitMs <= 0) {
      this.#dial();
      return;
    }
    this.#retryTimer = setTimeout(() => {
      this.#retryTimer = undefined;
      this.flush();
    }, waitMs);
  }

  #connect(): TLSSocket {
    const { address, port } = this.#address;
    const { localAddress, secureContext, counters } = this.#shared;
    counters.dials++;
    const stallTimeoutMs = this.#shared.stallTimeoutMs(address);
    return connect({
      host: address,
      port,
      ...(localAddress === undefined ? {} : { localAddress }),
      secureContext,
      ALPNProtocols: [
        ...(stallTimeoutMs === undefined ? [] : [ACKNOWLEDGED_PROTOCOL]),
        LINK_PROTOCOL,
        NO_COMMON_REVISION,
      ],
      rejectUnauthorized: true,
      // The certificate names a server, not a host; #verify checks it before anything is written.
      checkServerIdentity: () => undefined,
    });
  }

  #dial(): void {
    const stallTimeoutMs = this.#shared.stallTimeoutMs(this.#address.address);
    const { socket, isSecure } = this.#next ?? { socket: this.#connect(), isSecure: false };
    this.#next = undefined;
    this.#onWritten = undefined;
    this.#socket = socket;
    let establishedAtMs = Number.POSITIVE_INFINITY;
    let cancelExpiry = () => {};
    socket.setNoDelay(true);
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy());
    // 'close' follows every error. Only an invalid certificate is reported: it means that an impostor is listening.
    socket.on("error", () => {
      const refused: Error | string | null = socket.authorizationError;
      if (refused) this.#reportPeer(`the certificate is refused (${String(refused)})`);
    });
    const onSecure = (): void => {
      socket.setTimeout(0);
      socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
      const expiresAtMs = this.#verify(socket);
      if (expiresAtMs === undefined) return;
      establishedAtMs = performance.now();
      if (stallTimeoutMs !== undefined && socket.alpnProtocol === ACKNOWLEDGED_PROTOCOL)
        this.#onWritten = expectAcknowledgements(socket, stallTimeoutMs);
      cancelExpiry = closeAtExpiry(expiresAtMs, () => socket.destroy());
      this.flush();
    };
    socket.on("data", (bytes: Buffer) => {
      if (this.#onWritten && bytes.length <= ACKNOWLEDGEMENT_BYTES_MAX) return;
      socket.destroy();
      this.#shared.onViolation(this.#peer, "sent data on a one-way link");
    });
    socket.once("close", () => {
      cancelExpiry();
      this.#onClose(performance.now() - establishedAtMs);
    });
    if (isSecure) onSecure();
    else socket.once("secureConnect", onSecure);
  }

  /** Authenticates the peer. Returns the certificate's expiry time, or undefined if it is not the expected server. */
  #verify(socket: TLSSocket): number | undefined {
    const { clusterName, revocations, onViolation, onPeerConnected } = this.#shared;
    const parsed = identifyPeer(socket, clusterName, revocations);
    const { server } = this;
    const { component } = this.#address;
    if (parsed.ok && parsed.identity.server === server && parsed.identity.component === component) {
      if (isOfOtherRevision(socket)) {
        socket.destroy();
        return undefined;
      }
      this.#peer = parsed.identity;
      onPeerConnected?.(parsed.identity);
      return parsed.expiresAtMs;
    }
    socket.destroy();
    if (parsed.ok) {
      const { identity } = parsed;
      onViolation(
        identity,
        `${identity.component}/${identity.server} answered where ${component}/${server} was dialled`,
      );
    } else {
      this.#reportPeer(parsed.reason);
    }
    return undefined;
  }

  #reportPeer(reason: string): void {
    this.#shared.onViolation(undefined, `dialling ${this.#address.component}/${this.server}: ${reason}`);
  }

  #onClose(livedMs: number): void {
    const peer = this.#peer;
    this.#socket = undefined;
    this.#peer = undefined;
    if (this.#isMoving || livedMs >= SETTLED_AFTER_MS) this.#failures = 0;
    else this.#failures++;
    const delayMs = Math.min(RETRY_DELAY_MAX_MS, RETRY_DELAY_FIRST_MS * 2 ** Math.min(this.#failures, 10));
    this.#nextDialAtMs = this.#isMoving ? 0 : performance.now() + delayMs * (0.5 + Math.random() / 2);
    this.#isMoving = false;
    if (peer !== undefined) this.#shared.onPeerDisconnected?.(peer);
    if (this.#next?.socket.destroyed) this.#next = undefined;
    if (this.#next) this.#dial();
    else this.flush();
  }

  /** Closes the connection if the peer's certificate is revoked. */
  checkRevoked(): void {
    if (this.#peer !== undefined && this.#shared.revocations.has(this.#peer.serial)) this.#socket?.destroy();
  }

  /** Resets the back-off, because the peer is known to be up. */
  wake(): void {
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    this.#failures = 0;
    this.#nextDialAtMs = 0;
    this.flush();
  }

  /** Changes the peer's address; queued frames go to the new one. */
  moveTo(address: PeerAddress): void {
    const before = this.#address;
    if (address.address === before.address && address.port === before.port && address.component === before.component)
      return;
    this.#address = address;
    this.#next?.socket.destroy();
    this.#isMoving = this.#socket !== undefined;
    this.#socket?.destroy();
    this.wake();
  }

  /** Of the established connection's peer. */
  get certificatePem(): string | undefined {
    return this.#peer && this.#socket?.getPeerX509Certificate()?.toString();
  }

  /**
   * Replaces the connection. The new one is made first, because a peer takes a closed connection for a crash. It is used
   * once the peer has read all of the old one, so no frame is lost or overtaken.
   */
  reconnect(): void {
    const old = this.#socket;
    if (old === undefined) return;
    this.#isMoving = true;
    this.#next?.socket.destroy();
    if (this.#peer === undefined) {
      old.destroy();
      return;
    }
    const next = { socket: this.#connect(), isSecure: false };
    this.#next = next;
    const timer = setTimeout(() => next.socket.destroy(), CONNECT_TIMEOUT_MS).unref();
    const endOld = (): void => {
      clearTimeout(timer);
      if (this.#next !== next) return;
      old.end();
      setTimeout(() => old.destroy(), RECONNECT_GRACE_MS).unref();
    };
    next.socket.on("error", () => undefined).once("close", endOld);
    next.socket.once("secureConnect", () => {
      next.isSecure = true;
      endOld();
    });
  }

  /** Drops the connection; it reconnects when there is something to send. */
  disconnect(): void {
    this.#socket?.destroy();
  }

  /** Sends what fits, closes the connection after it, and drops the rest. Resolves when the connection is closed. */
  async close(graceMs: number): Promise<void> {
    this.flush();
    this.#isClosed = true;
    clearTimeout(this.#retryTimer);
    this.#queue.clear();
    this.#next?.socket.destroy();
    const socket = this.#socket;
    if (socket === undefined) return;
    const closed = new Promise<void>((resolve) => socket.once("close", () => resolve()));
    if (this.#peer === undefined || graceMs === 0) socket.destroy();
    else socket.end();
    const timer = setTimeout(() => socket.destroy(), graceMs);
    await closed;
    clearTimeout(timer);
  }
}
