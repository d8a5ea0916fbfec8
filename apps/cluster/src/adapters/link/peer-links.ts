/**
 * The sending side of a process's links: an address book with one PeerLink per server.
 *
 * All frames for a peer in one turn of the event loop are sent in one write, which costs 0.6 µs per message instead of
 * 6. Delivery is best effort. Frames are lost when a connection breaks or a queue overflows, and are never resent here.
 */
import { createSecureContext } from "node:tls";
import type { PeerIdentity } from "../certificates/index.ts";
import { issuerIn } from "../certificates/trust.ts";
import { STALL_TIMEOUT_MS } from "./acknowledgements.ts";
import { DEFAULT_FRAME_BYTES_MAX } from "./frames.ts";
import { type PeerAddress, PeerLink, type SharedLinkState } from "./peer-link.ts";
import { Revocations } from "./revocations.ts";
import { BlockPool } from "./send-queue.ts";
import { isLoopback, type LinkIdentity, secureContextOptions } from "./tls.ts";

export const DEFAULT_QUEUE_BYTES_MAX = 8 * 1024 * 1024;
const CLOSE_GRACE_MS = 500;

export interface PeerLinksOptions {
  readonly clusterName: string;
  readonly identity: LinkIdentity;
  /** The source address of connections: that of this node. */
  readonly localAddress?: string;
  readonly revocations?: Revocations;
  /** Bytes that may wait for one peer, default 8 MiB; beyond it the oldest frames are dropped. */
  readonly queueBytesMax?: number;
  /** Sending a longer frame is a bug and throws; default 4 MiB, as at the receiving end. */
  readonly frameBytesMax?: number;
  /** A connection whose data is not acknowledged for this long is replaced. Default: 5 s, and never on loopback. */
  readonly stallTimeoutMs?: number;
  /** The wrong peer answered, or the peer sent data on this one-way link. The connection is closed. */
  readonly onViolation: (peer: PeerIdentity | undefined, reason: string) => void;
  readonly onPeerConnected?: (peer: PeerIdentity) => void;
  readonly onPeerDisconnected?: (peer: PeerIdentity) => void;
}

export interface PeerLinksStatistics {
  readonly framesOut: number;
  readonly bytesOut: number;
  readonly writes: number;
  readonly dials: number;
  /** Dropped because a queue was full or emptied, or its server left the address book. */
  readonly droppedFrames: number;
  /** Handed to a connection that then broke; some may have arrived. */
  readonly lostFrames: number;
  /** Sent to a server that is not in the address book. */
  readonly unaddressedFrames: number;
  readonly connectedPeers: number;
  readonly pendingBytes: number;
}

export class PeerLinks {
  readonly #shared: SharedLinkState;
  readonly #frameBytesMax: number;
  readonly #unsubscribe: () => void;
  readonly #links = new Map<string, PeerLink>();
  /** Links to removed servers that are still closing. */
  readonly #closing = new Set<Promise<void>>();
  #identity: LinkIdentity;
  #toFlush: PeerLink[] = [];
  #droppedWithPeers = 0;
  #unaddressedFrames = 0;

  constructor(options: PeerLinksOptions) {
    const revocations = options.revocations ?? new Revocations();
    this.#identity = options.identity;
    this.#frameBytesMax = options.frameBytesMax ?? DEFAULT_FRAME_BYTES_MAX;
    this.#shared = {
      clusterName: options.clusterName,
      localAddress: options.localAddress,
      queueBytesMax: options.queueBytesMax ?? DEFAULT_QUEUE_BYTES_MAX,
      pool: new BlockPool(),
      stallTimeoutMs: (address) => options.stallTimeoutMs ?? (isLoopback(address) ? undefined : STALL_TIMEOUT_MS),
      revocations,
      secureContext: createSecureContext(secureContextOptions(options.identity)),
      counters: { framesOut: 0, bytesOut: 0, writes: 0, dials: 0, lostFrames: 0 },
      onViolation: options.onViolation,
      onPeerConnected: options.onPeerConnected,
      onPeerDisconnected: options.onPeerDisconnected,
    };
    this.#unsubscribe = revocations.subscribe(() => {
      for (const link of this.#links.values()) link.checkRevoked();
    });
  }

  /**
   * Replaces the address book. Removed servers are disconnected and their queued frames dropped. Frames for a server
   * whose address changed go to the new address.
   */
  setPeers(peers: ReadonlyMap<string, PeerAddress>): void {
    for (const [server, link] of this.#links) {
      if (peers.has(server)) continue;
      this.#links.delete(server);
      this.#retire(link, 0);
    }
    for (const [server, address] of peers) {
      const link = this.#links.get(server);
      if (link === undefined) this.#links.set(server, new PeerLink(server, address, this.#shared));
      else link.moveTo(address);
    }
  }

  #retire(link: PeerLink, graceMs: number): void {
    const closed = link.close(graceMs).then(() => {
      this.#droppedWithPeers += link.droppedFrames;
      this.#closing.delete(closed);
    });
    this.#closing.add(closed);
  }

  /**
   * Queues a frame (1 byte … frameBytesMax; copied) for the end of this turn of the event loop.
   * False if the server is not in the address book. Throws RangeError for a frame that no receiver would accept.
   */
  send(server: string, frame: Uint8Array): boolean {
    if (frame.length === 0 || frame.length > this.#frameBytesMax) {
      throw new RangeError(`frame is ${frame.length} bytes long, expected 1 … ${this.#frameBytesMax}`);
    }
    const link = this.#links.get(server);
    if (link === undefined) {
      this.#unaddressedFrames++;
      return false;
    }
    link.push(frame);
    if (!link.isFlushQueued) {
      link.isFlushQueued = true;
      this.#toFlush.push(link);
      if (this.#toFlush.length === 1) setImmediate(() => this.#flush());
    }
    return true;
  }

  #flush(): void {
    const links = this.#toFlush;
    this.#toFlush = [];
    for (const link of links) link.flush();
  }

  /** The bytes queued for a server, which senders check before sending more. 0 for unknown servers. */
  pendingBytes(server: string): number {
    return this.#links.get(server)?.pendingBytes ?? 0;
  }

  /** Drops the frames that still wait for a server, so that its next process does not get them. */
  dropQueued(server: string): void {
    this.#links.get(server)?.dropQueued();
  }

  isConnected(server: string): boolean {
    return this.#links.get(server)?.isConnected ?? false;
  }

  /** Reconnects immediately, skipping the back-off, to a server known to be up (because it connected to us, say). */
  wake(server: string): void {
    this.#links.get(server)?.wake();
  }

  /** Drops the connection to a server, to recover from a stalled one; the next frame reconnects. */
  disconnect(server: string): void {
    this.#links.get(server)?.disconnect();
  }

  /** Uses this certificate for new connections. Existing ones stay open, unless a rotation has replaced the authority of either end. */
  updateIdentity(identity: LinkIdentity): void {
    this.#shared.secureContext = createSecureContext(secureContextOptions(identity));
    const issuerOf = ({ authorityPem, certificatePem }: LinkIdentity) => issuerIn(authorityPem, certificatePem);
    const hasNewIssuer = issuerOf(identity) !== issuerOf(this.#identity);
    const isRetired = ({ certificatePem }: PeerLink): boolean =>
      identity.authorityPem !== this.#identity.authorityPem &&
      (certificatePem === undefined || issuerIn(identity.authorityPem, certificatePem) === undefined);
    for (const link of this.#links.values()) if (hasNewIssuer || isRetired(link)) link.reconnect();
    this.#identity = identity;
  }

  get statistics(): PeerLinksStatistics {
    const links = [...this.#links.values()];
    const sum = (count: (link: PeerLink) => number) => links.reduce((total, link) => total + count(link), 0);
    return {
      ...this.#shared.counters,
      droppedFrames: this.#droppedWithPeers + sum((link) => link.droppedFrames),
      unaddressedFrames: this.#unaddressedFrames,
      connectedPeers: sum((link) => Number(link.isConnected)),
      pendingBytes: sum((link) => link.pendingBytes),
    };
  }

  /** Sends what can be sent at once and closes all connections. */
  async close(): Promise<void> {
    this.#unsubscribe();
    this.#flush();
    for (const link of this.#links.values()) this.#retire(link, CLOSE_GRACE_MS);
    this.#links.clear();
    await Promise.all(this.#closing);
  }
}
