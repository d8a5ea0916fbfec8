/**
 * Certificates, keys and signatures, which identify a server on a link and prove what it has signed. Issuing is kept
 * apart in certificate-authority.ts, because only the manager needs it and its libraries take a fifth of a server's
 * startup time.
 */
export type { CertificateAuthority } from "./certificate-authority.ts";
export {
  generateEvidenceKeyPair,
  generateLinkKeyPair,
  type KeyPairPem,
  openEvidenceSigner,
  openEvidenceVerifier,
} from "./keys.ts";
export { type ParsedIdentity, type PeerIdentity, parsePeerIdentity } from "./names.ts";
export { authorityPin } from "./pin.ts";
