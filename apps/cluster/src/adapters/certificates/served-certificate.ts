/** Reads the validity period of the certificate that a TLS server presents, which may differ from the one in its files. */
import { isIP } from "node:net";
import { connect, type DetailedPeerCertificate } from "node:tls";

export interface Validity {
  /** Milliseconds since 1970. */
  readonly startsAt: number;
  readonly endsAt: number;
}

const TIMEOUT_MS = 4_000;

/** Undefined if no handshake completes. Nothing is sent over the connection, so the peer need not be trusted. */
export function readServedCertificate(host: string, port: number): Promise<Validity | undefined> {
  return new Promise((resolve) => {
    const name = isIP(host) === 0 ? { servername: host } : {};
    const socket = connect({ host, port, ...name, rejectUnauthorized: false }, () => {
      resolve(validityOf(socket.getPeerCertificate(true)));
      socket.end();
    });
    const timer = setTimeout(() => socket.destroy(), TIMEOUT_MS).unref();
    socket.resume();
    socket.on("error", () => undefined);
    socket.once("close", () => {
      clearTimeout(timer);
      resolve(undefined);
    });
  });
}

/** A certificate is only as valid as its issuer. Certificates further up are ignored, since clients may take another path. */
function validityOf(leaf: DetailedPeerCertificate): Validity | undefined {
  const chain = [leaf, leaf.issuerCertificate ?? leaf];
  const startsAt = Math.max(...chain.map(({ valid_from }) => Date.parse(valid_from)));
  const endsAt = Math.min(...chain.map(({ valid_to }) => Date.parse(valid_to)));
  return Number.isNaN(startsAt + endsAt) ? undefined : { startsAt, endsAt };
}
