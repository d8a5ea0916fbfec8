/** Serves TLS and plain HTTP on one port, telling them apart by a connection's first byte. */
import type { Socket } from "node:net";
import { createServer, type Server } from "node:tls";
import type { ClientCertificate } from "../../adapters/certificates/certificate-files.ts";

/** First byte of a TLS connection. */
const HANDSHAKE = 0x16;

export interface TlsListenerPorts {
  readonly certificate: ClientCertificate;
  /** Time until the first byte. */
  readonly idleTimeoutMs: number;
  readonly handshakeTimeoutMs: number;
  onSecure(socket: Socket): void;
  onPlain(socket: Socket): void;
}

export class TlsListener {
  readonly #ports: TlsListenerPorts;
  readonly #server: Server;
  /** Sockets that have not been handed on as plain HTTP. */
  readonly #undecided = new Set<Socket>();

  constructor(ports: TlsListenerPorts) {
    this.#ports = ports;
    const { cert, key } = ports.certificate;
    const options = { cert, key, minVersion: "TLSv1.2", handshakeTimeout: ports.handshakeTimeoutMs } as const;
    this.#server = createServer({ ...options, ALPNProtocols: ["http/1.1"], allowHalfOpen: true }, (socket) =>
      ports.onSecure(socket),
    );
    // Closes the connection after a TLS error.
    this.#server.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  renew({ cert, key }: ClientCertificate): void {
    this.#server.setSecureContext({ cert, key, minVersion: "TLSv1.2" });
  }

  take(socket: Socket): void {
    this.#undecided.add(socket);
    const giveUp = (): void => void socket.destroy();
    socket.once("close", () => this.#undecided.delete(socket));
    socket.on("error", giveUp);
    socket.once("end", giveUp);
    socket.setTimeout(this.#ports.idleTimeoutMs, giveUp);
    socket.once("data", (bytes: Buffer) => {
      socket.pause();
      socket.off("end", giveUp);
      socket.setTimeout(0, giveUp);
      socket.off("timeout", giveUp);
      socket.unshift(bytes);
      if (bytes[0] === HANDSHAKE) this.#server.emit("connection", socket);
      else {
        this.#undecided.delete(socket);
        this.#ports.onPlain(socket);
        socket.resume();
      }
    });
  }

  /** Closes only the sockets that have not been handed on. */
  close(): void {
    for (const socket of this.#undecided) socket.destroy();
  }
}
