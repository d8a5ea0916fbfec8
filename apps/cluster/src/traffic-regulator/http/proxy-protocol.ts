/**
 * Reads the header of HAProxy's PROXY protocol, versions 1 and 2, with which a TCP load balancer names the client of a
 * connection. Only connections from trusted proxies are read this way, and the header is optional.
 */
import type { Socket } from "node:net";
import { parseIpAddress } from "@redoubt/shared";

const V1_START = Buffer.from("PROXY ");
const V1_LENGTH_MAX = 107;
const V1_LINE = /^PROXY (?:TCP[46] (\S+) \S+ \d{1,5} \d{1,5}|UNKNOWN(?: \S+ \S+ \d+ \d+)?)$/;
const V2_START = Buffer.from("\r\n\r\n\0\r\nQUIT\n");
const V2_FIXED_LENGTH = 16;
/** Version 2 with the commands LOCAL, for the balancer's own health checks, and PROXY. */
const V2_COMMAND = { local: 0x20, proxy: 0x21 } as const;
/** Bytes of an address, by family: IPv4 and IPv6. */
const V2_ADDRESS_BYTES: Readonly<Record<number, number>> = { 1: 4, 2: 16 };

export interface ProxyHeader {
  /** 0 if the bytes are not such a header. */
  readonly length: number;
  readonly source?: string | undefined;
}

const NONE: ProxyHeader = { length: 0 };

const mayStartWith = (bytes: Buffer, start: Buffer): boolean =>
  bytes.subarray(0, start.length).equals(start.subarray(0, bytes.length));

/** Undefined until enough bytes have arrived. */
export function parseProxyHeader(bytes: Buffer): ProxyHeader | undefined {
  if (mayStartWith(bytes, V2_START)) return parseVersion2(bytes);
  if (!mayStartWith(bytes, V1_START)) return NONE;
  const end = bytes.subarray(0, V1_LENGTH_MAX).indexOf("\r\n");
  if (end < 0) return bytes.length < V1_LENGTH_MAX ? undefined : NONE;
  const match = V1_LINE.exec(bytes.toString("latin1", 0, end));
  if (!match) return NONE;
  const source = match[1] === undefined ? undefined : parseIpAddress(match[1]);
  return match[1] !== undefined && source === undefined ? NONE : { length: end + 2, source };
}

function parseVersion2(bytes: Buffer): ProxyHeader | undefined {
  if (bytes.length < V2_FIXED_LENGTH) return undefined;
  const command = bytes.readUInt8(12);
  if (command !== V2_COMMAND.local && command !== V2_COMMAND.proxy) return NONE;
  const length = V2_FIXED_LENGTH + bytes.readUInt16BE(14);
  if (bytes.length < length) return undefined;
  const size = V2_ADDRESS_BYTES[bytes.readUInt8(13) >> 4];
  if (command === V2_COMMAND.local || size === undefined) return { length };
  if (length < V2_FIXED_LENGTH + 2 * size) return NONE;
  const address = bytes.subarray(V2_FIXED_LENGTH, V2_FIXED_LENGTH + size);
  const text = size === 4 ? address.join(".") : address.toString("hex").replace(/(.{4})(?!$)/g, "$1:");
  return { length, source: parseIpAddress(text) };
}

const keyOf = ({ remoteAddress, remotePort, localAddress }: Socket): string =>
  `${remoteAddress} ${remotePort} ${localAddress}`;

export class ProxiedConnections {
  /** By the connection's endpoints, which a TLS socket shares with the socket that it wraps. */
  readonly #sources = new Map<string, string>();
  readonly #undecided = new Set<Socket>();

  /** Removes the header, if there is one, and passes the socket on. */
  take(socket: Socket, timeoutMs: number, next: () => void): void {
    const key = keyOf(socket);
    let bytes = Buffer.alloc(0);
    const giveUp = (): void => void socket.destroy();
    const timer = setTimeout(giveUp, timeoutMs).unref();
    const read = (piece: Buffer): void => {
      bytes = Buffer.concat([bytes, piece]);
      const header = parseProxyHeader(bytes);
      if (!header) return;
      clearTimeout(timer);
      this.#undecided.delete(socket);
      socket.off("data", read).off("end", giveUp).pause();
      if (header.source !== undefined) this.#sources.set(key, header.source);
      if (bytes.length > header.length) socket.unshift(bytes.subarray(header.length));
      next();
      socket.resume();
    };
    this.#undecided.add(socket);
    socket.on("data", read).on("end", giveUp).on("error", giveUp);
    socket.once("close", () => {
      clearTimeout(timer);
      this.#undecided.delete(socket);
      this.#sources.delete(key);
    });
  }

  /** The client that the connection's header named. */
  sourceOf(socket: Socket): string | undefined {
    return this.#sources.size === 0 ? undefined : this.#sources.get(keyOf(socket));
  }

  /** Closes only the sockets that have not been passed on. */
  close(): void {
    for (const socket of this.#undecided) socket.destroy();
  }
}
