/**
 * The TLS settings of all links: TLS 1.3 only, mutual authentication, and only the cluster's own certificate authority.
 * Session resumption is disabled, because it would skip the checks for revocation and expiry.
 */
import { constants } from "node:crypto";
import type { SecureContextOptions, TLSSocket } from "node:tls";
import { PROTOCOL_REVISION } from "@redoubt/shared";
import { type ParsedIdentity, parsePeerIdentity } from "../certificates/index.ts";
import type { Revocations } from "./revocations.ts";

/** This server's certificate and key, and the authority that it trusts. */
export interface LinkIdentity {
  readonly certificatePem: string;
  readonly privateKeyPem: string;
  /** The certificate of the cluster's authority, and during a rotation that of the other one. */
  readonly authorityPem: string;
}

/** Node clamps longer timers to 1 ms; certificates expire sooner anyway. */
const TIMER_MS_MAX = 0x7fff_ffff;

export function secureContextOptions(identity: LinkIdentity): SecureContextOptions {
  return {
    cert: identity.certificatePem,
    key: identity.privateKeyPem,
    ca: identity.authorityPem,
    minVersion: "TLSv1.3",
    maxVersion: "TLSv1.3",
    secureOptions: constants.SSL_OP_NO_TICKET,
  };
}

/** Identifies the peer of an established connection. A revoked certificate also counts as a failure. */
export function identifyPeer(socket: TLSSocket, clusterName: string, revocations: Revocations): ParsedIdentity {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return { ok: false, reason: "the peer presented no certificate" };
  const parsed = parsePeerIdentity(certificate, clusterName);
  if (parsed.ok && revocations.has(parsed.identity.serial)) {
    return { ok: false, reason: `the certificate ${parsed.identity.serial} is revoked` };
  }
  return parsed;
}

/**
 * Calls `close` when a certificate expires, so that no connection outlives it. Returns a function that cancels the
 * timer.
 */
export function closeAtExpiry(expiresAtMs: number, close: () => void): () => void {
  const timer = setTimeout(close, Math.min(TIMER_MS_MAX, Math.max(0, expiresAtMs - Date.now())));
  timer.unref();
  return () => clearTimeout(timer);
}

/** Negotiated by ALPN. */
export const LINK_PROTOCOL = `redoubt/${PROTOCOL_REVISION}`;

/** The same protocol with acknowledgements, which a sender asks for on links between hosts. */
export const ACKNOWLEDGED_PROTOCOL = `${LINK_PROTOCOL}+ack`;

/**
 * Every revision offers this last, and sends nothing under it. Without a common protocol the handshake would fail like an
 * attack, before either side knows whom it refuses.
 */
export const NO_COMMON_REVISION = "redoubt/2";

export const isLoopback = (address: string): boolean => /^(127(\.\d+){3}|::1|localhost)$/.test(address);

export const isOfOtherRevision = ({ alpnProtocol }: TLSSocket): boolean =>
  alpnProtocol !== LINK_PROTOCOL && alpnProtocol !== ACKNOWLEDGED_PROTOCOL;
