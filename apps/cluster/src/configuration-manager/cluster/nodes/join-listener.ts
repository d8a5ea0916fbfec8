/**
 * The manager's join port. Anybody who reaches it can connect, so connections, handshakes, bytes and time are all
 * bounded. The addresses of known nodes count against no shared limit, so a flood cannot keep those nodes out.
 */
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type Server as TlsServer, type TLSSocket } from "node:tls";
import { trimOldest } from "@redoubt/shared";
import { openEvidenceVerifier } from "../../../adapters/certificates/index.ts";
import { issuerIn } from "../../../adapters/certificates/trust.ts";
import type { LinkIdentity } from "../../../adapters/link/index.ts";
import { secureContextOptions } from "../../../adapters/link/tls.ts";
import { publicNodeKey } from "../../../runtime/joining/client.ts";
import {
  connectionProof,
  JoinRefusal,
  type JoinReply,
  type JoinRequest,
  joinRequestSchema,
  REQUEST_BYTES_MAX,
  readJsonLine,
  type Welcome,
} from "../../../runtime/joining/protocol.ts";

/** Open connections to the join port from one address. @limit Hosts */
export const JOIN_CONNECTIONS_PER_ADDRESS_MAX = 8;
/** Open connections to the join port from all addresses that are not a node's. @limit Hosts */
const JOIN_CONNECTIONS_MAX = 128;
/** New connections to the join port per second from one address. @limit Hosts */
const JOINS_PER_ADDRESS_PER_SECOND_MAX = 10;
/** New connections to the join port per second from all addresses that are not a node's. @limit Hosts */
const JOINS_PER_SECOND_MAX = 50;
const REQUEST_TIMEOUT_MS = 5_000;
const CONNECTION_TIMEOUT_MS = 20_000;
const ADDRESSES_MAX = 4_096;

export interface JoinListenerParts {
  /** Read for every connection, since the certificate is renewed. */
  readonly identity: () => LinkIdentity;
  readonly isNodeAddress: (address: string) => boolean;
  /** The node key of the request is proved, and in its canonical form. */
  readonly answer: (request: JoinRequest, from: string) => Promise<Welcome>;
  readonly onError: (error: unknown) => void;
}

const addressOf = (socket: Socket): string => (socket.remoteAddress ?? "").replace(/^::ffff:/, "");

export class JoinListener {
  readonly #parts: JoinListenerParts;
  readonly #server: Server = createServer((socket) => this.#accept(socket));
  readonly #tls: TlsServer = createTlsServer({ handshakeTimeout: REQUEST_TIMEOUT_MS }, (tls) => void this.#serve(tls));
  readonly #open = new Map<Socket, { readonly address: string; readonly isNode: boolean }>();
  #certificatePem = "";
  /** Connections accepted in the current second. */
  #recent = { second: 0, unauthenticated: 0, byAddress: new Map<string, number>() };

  constructor(parts: JoinListenerParts) {
    this.#parts = parts;
    this.#tls.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  /** Resolves with the port. Rejects with the system's error, and may then be called again. */
  listen(address: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.removeAllListeners("error").removeAllListeners("listening").on("error", reject);
      this.#server.listen(port, address, () => resolve((this.#server.address() as { port: number }).port));
    });
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#open.keys()) socket.destroy();
    await closed;
  }

  #hasCapacity(address: string, isNode: boolean): boolean {
    const second = Math.floor(performance.now() / 1_000);
    if (second !== this.#recent.second) this.#recent = { second, unauthenticated: 0, byAddress: new Map() };
    const recent = this.#recent;
    const count = recent.byAddress.get(address) ?? 0;
    if (count >= JOINS_PER_ADDRESS_PER_SECOND_MAX || (!isNode && recent.unauthenticated >= JOINS_PER_SECOND_MAX))
      return false;
    const open = [...this.#open.values()];
    if (open.filter((each) => each.address === address).length >= JOIN_CONNECTIONS_PER_ADDRESS_MAX) return false;
    if (!isNode && open.filter((each) => !each.isNode).length >= JOIN_CONNECTIONS_MAX) return false;
    if (!isNode) recent.unauthenticated++;
    recent.byAddress.set(address, count + 1);
    trimOldest(recent.byAddress, ADDRESSES_MAX);
    return true;
  }

  #accept(socket: Socket): void {
    socket.on("error", () => undefined);
    const address = addressOf(socket);
    const isNode = this.#parts.isNodeAddress(address);
    if (!this.#hasCapacity(address, isNode) || !this.#loadIdentity()) {
      socket.destroy();
      return;
    }
    this.#open.set(socket, { address, isNode });
    const timer = setTimeout(() => socket.destroy(), CONNECTION_TIMEOUT_MS);
    socket.once("close", () => {
      clearTimeout(timer);
      this.#open.delete(socket);
    });
    this.#tls.emit("connection", socket);
  }

  /** False while the files are being replaced. */
  #loadIdentity(): boolean {
    try {
      const identity = this.#parts.identity();
      if (identity.certificatePem === this.#certificatePem) return true;
      // A joining host learns the authority's certificate from this chain.
      const cert = `${identity.certificatePem}\n${issuerIn(identity.authorityPem, identity.certificatePem) ?? identity.authorityPem}`;
      this.#tls.setSecureContext({ ...secureContextOptions(identity), cert });
      this.#certificatePem = identity.certificatePem;
      return true;
    } catch (error) {
      this.#parts.onError(error);
      return false;
    }
  }

  async #serve(socket: TLSSocket): Promise<void> {
    socket.on("error", () => undefined);
    const timer = setTimeout(() => socket.destroy(), REQUEST_TIMEOUT_MS);
    const line = await readJsonLine(socket, REQUEST_BYTES_MAX).catch(() => undefined);
    clearTimeout(timer);
    if (line === undefined || socket.destroyed) socket.destroy();
    else socket.end(`${JSON.stringify(await this.#reply(socket, line))}\n`);
  }

  async #reply(socket: TLSSocket, line: unknown): Promise<JoinReply> {
    try {
      const { data: request, error } = joinRequestSchema.safeParse(line);
      if (!request) throw new JoinRefusal(`${error.issues[0]?.path.join(".")}: ${error.issues[0]?.message}`);
      if (!openEvidenceVerifier(request.nodeKey)?.(connectionProof(socket), Buffer.from(request.proof, "hex")))
        throw new JoinRefusal("the request is not signed with its node key");
      return await this.#parts.answer({ ...request, nodeKey: publicNodeKey(request.nodeKey) }, addressOf(socket));
    } catch (error) {
      if (error instanceof JoinRefusal) return { ok: false, code: error.code, message: error.message };
      this.#parts.onError(error);
      return { ok: false, code: "retry", message: "the manager could not complete the request; see its log" };
    }
  }
}
