/**
 * Connections between the processes of a baseline group. Every process listens, and sends over connections that it
 * opened. The messages to one peer from one turn of the event loop form one frame: length, HMAC under the pair's key,
 * JSON.
 */
import { setTimeout as pause } from "node:timers/promises";
import { createHmac, timingSafeEqual } from "node:crypto";
import { connect, createServer, type Server, type Socket } from "node:net";

export interface OrderedRequest {
  readonly id: number;
  readonly operation: string;
  readonly input: unknown;
}

export type OrderedMessage =
  | ({ readonly kind: "request" } & OrderedRequest)
  | { readonly kind: "order"; readonly slot: number; readonly digest: string; readonly requests: OrderedRequest[] }
  | { readonly kind: "prepare" | "commit"; readonly slot: number; readonly digest: string }
  | { readonly kind: "reply"; readonly id: number; readonly status: number; readonly body: unknown };

const MAC_BYTES = 32;
const HEAD_BYTES = 4 + MAC_BYTES;
const CONNECT_AGAIN_MS = 20;

export interface GroupPlace {
  readonly self: number;
  /** Port of each process. */
  readonly ports: readonly number[];
  readonly secret: string;
}

export class OrderedLinks<Message = OrderedMessage> {
  readonly #place: GroupPlace;
  readonly #sockets: (Socket | undefined)[] = [];
  readonly #waiting: string[][];
  readonly #server: Server;
  #isFlushing = false;

  constructor(place: GroupPlace, onMessage: (from: number, message: Message) => void) {
    this.#place = place;
    this.#waiting = place.ports.map(() => []);
    this.#server = createServer({ noDelay: true }, (socket) => this.#receive(socket, onMessage));
    this.#server.listen(place.ports[place.self], "127.0.0.1");
  }

  /** Resolves when everybody can be sent to. */
  async open(): Promise<void> {
    await Promise.all(
      this.#place.ports.map(async (port, peer) => {
        if (peer !== this.#place.self) this.#sockets[peer] = await connected(port);
      }),
    );
  }

  send(to: number, message: Message): void {
    this.#sendText(to, JSON.stringify(message));
  }

  /** To several: encoded once. */
  sendAll(peers: readonly number[], message: Message): void {
    const text = JSON.stringify(message);
    for (const peer of peers) this.#sendText(peer, text);
  }

  close(): void {
    for (const socket of this.#sockets) socket?.destroy();
    this.#server.close();
  }

  #sendText(to: number, text: string): void {
    this.#waiting[to]?.push(text);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    setImmediate(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    for (const [peer, texts] of this.#waiting.entries()) {
      if (texts.length === 0) continue;
      const body = Buffer.from(`[${texts.join(",")}]`);
      const length = Buffer.allocUnsafe(4);
      length.writeUInt32LE(body.length);
      this.#sockets[peer]?.write(Buffer.concat([length, this.#mac(this.#place.self, peer, body), body]));
      texts.length = 0;
    }
  }

  #receive(socket: Socket, onMessage: (from: number, message: Message) => void): void {
    let received = Buffer.alloc(0);
    let from = -1;
    socket.on("error", () => socket.destroy());
    socket.on("data", (chunk: Buffer<ArrayBuffer>) => {
      received = received.length === 0 ? chunk : Buffer.concat([received, chunk]);
      while (received.length >= HEAD_BYTES && received.length >= HEAD_BYTES + received.readUInt32LE(0)) {
        const end = HEAD_BYTES + received.readUInt32LE(0);
        const body = received.subarray(HEAD_BYTES, end);
        const mac = received.subarray(4, HEAD_BYTES);
        const isFrom = (peer: number): boolean => timingSafeEqual(mac, this.#mac(peer, this.#place.self, body));
        if (!isFrom(from)) from = this.#place.ports.findIndex((_, peer) => isFrom(peer));
        if (from >= 0) for (const message of JSON.parse(body.toString()) as Message[]) onMessage(from, message);
        received = received.subarray(end);
      }
    });
  }

  #mac(from: number, to: number, body: Buffer): Buffer {
    return createHmac("sha256", `${this.#place.secret} ${from} ${to}`).update(body).digest();
  }
}

async function connected(port: number): Promise<Socket> {
  for (;;) {
    const socket = connect({ host: "127.0.0.1", port, noDelay: true });
    const isOpen = await new Promise<boolean>((resolve) => {
      socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
    });
    if (isOpen) return socket.on("error", () => socket.destroy());
    await pause(CONNECT_AGAIN_MS);
  }
}
