/**
 * The cluster's certificate authority: one P-256 key in DATA/ca that certifies identities on the links between servers.
 *
 * Anyone who reads the key can impersonate any server, so opening fails unless only the owner can access the file. It
 * issues short-lived certificates and keeps no list of them; the configuration manager handles revocation.
 */
import { replaceFile } from "../disk/replace-file.ts";
import "reflect-metadata";
import { createPrivateKey, X509Certificate as NodeCertificate, randomBytes, webcrypto } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import * as x509 from "@peculiar/x509";
import { generateLinkKeyPair, parseLinkPublicKey } from "./keys.ts";
import { checkName, clusterUri, parseClusterName, serverUri } from "./names.ts";
import { AUTHORITY_CERTIFICATE, stagedVersions } from "./staged-secrets.ts";

const KEY_FILE = "key.pem";
const CERTIFICATE_FILE = "certificate.pem";
const HOUR_MS = 3_600_000;
/**
 * The authority never expires: otherwise a clock that was wrong at cluster creation would invalidate everything once
 * corrected. The later date is RFC 5280's (4.1.2.5) notation for no expiry.
 */
const AUTHORITY_VALIDITY = { notBefore: new Date("2000-01-01T00:00:00Z"), notAfter: new Date("9999-12-31T23:59:59Z") };
/** Certificates are backdated to allow for clock skew between hosts. */
const BACKDATE_MS = 300_000;
export const LEAF_LIFETIME_HOURS_MAX = 24;

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const LEAF_EXTENSIONS = [
  new x509.BasicConstraintsExtension(false, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
  new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
];
const HOST_EXTENSIONS = [
  new x509.BasicConstraintsExtension(false, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
  new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
];

/** What a certificate is asked for. */
export interface CertificateRequest {
  readonly component: string;
  readonly server: string;
  /** P-256 public key, SPKI in PEM form. */
  readonly publicKeyPem: string;
  /** At most 24; default 24. */
  readonly lifetimeHours?: number;
}

export interface IssuedCertificate {
  readonly certificatePem: string;
  /** Upper-case hex, as a peer's certificate shows it. */
  readonly serial: string;
  readonly expiresAt: Date;
}

export interface CertificateAuthority {
  readonly clusterName: string;
  readonly certificatePem: string;
  /** The trust bundle: this certificate and, during a rotation, that of the other authority. */
  readonly trustedPem: string;
  /** Throws RangeError naming the field that is wrong. */
  issueCertificate(request: CertificateRequest): Promise<IssuedCertificate>;
  /** A certificate (PEM) for an HTTPS server with these host names and addresses. No link accepts it as an identity. */
  issueHostCertificate(names: readonly string[], publicKeyPem: string): Promise<string>;
}

/** 16 bytes, the first in 0x40 … 0x7f: positive and without leading zeros, so every tool prints the same digits. */
function newSerial(): string {
  const bytes = randomBytes(16);
  bytes[0] = 0x40 | ((bytes[0] as number) & 0x3f);
  return bytes.toString("hex").toUpperCase();
}

function importSigningKey(privateKeyPem: string): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(privateKeyPem).export({ type: "pkcs8", format: "der" });
  return webcrypto.subtle.importKey("pkcs8", der, ALGORITHM, false, ["sign"]);
}

async function publicKeyOf(publicKeyPem: string): Promise<x509.PublicKey> {
  return new x509.PublicKey(parseLinkPublicKey(publicKeyPem).export({ type: "spki", format: "der" }));
}

export function certificateAuthorityExists(directory: string): boolean {
  return existsSync(join(directory, CERTIFICATE_FILE));
}

/** The key and certificate of a new authority. Nothing is written. */
export async function newAuthority(clusterName: string): Promise<{ privateKeyPem: string; certificatePem: string }> {
  const { privateKeyPem, publicKeyPem } = await generateLinkKeyPair();
  return { privateKeyPem, certificatePem: await signAuthority(clusterName, privateKeyPem, publicKeyPem) };
}

/** Creates an authority in `directory` (created if missing, mode 0700). Throws if one exists. */
export async function createCertificateAuthority(
  directory: string,
  clusterName: string,
): Promise<CertificateAuthority> {
  checkName("clusterName", clusterName);
  if (certificateAuthorityExists(directory))
    throw new Error(`there is a certificate authority in ${directory} already`);
  const { privateKeyPem, certificatePem } = await newAuthority(clusterName);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  // The certificate is written last: without it, a key left by a crash has signed nothing and may be replaced.
  replaceFile(join(directory, KEY_FILE), privateKeyPem, { mode: 0o600, isShared: true });
  replaceFile(join(directory, CERTIFICATE_FILE), certificatePem, { mode: 0o644, isShared: true });
  return openCertificateAuthority(directory);
}

/**
 * Opens the authority, and reissues its certificate for the same key if it is expired or not yet valid. Call only while
 * no server is running.
 */
export async function renewedCertificateAuthority(directory: string, now = Date.now()): Promise<CertificateAuthority> {
  const authority = await openCertificateAuthority(directory);
  const { validFrom, validTo, publicKey } = new NodeCertificate(authority.certificatePem);
  if (Date.parse(validFrom) <= now && now + LEAF_LIFETIME_HOURS_MAX * HOUR_MS < Date.parse(validTo)) return authority;
  const publicKeyPem = publicKey.export({ type: "spki", format: "pem" }).toString();
  const privateKeyPem = readFileSync(join(directory, KEY_FILE), "utf8");
  const certificatePem = await signAuthority(authority.clusterName, privateKeyPem, publicKeyPem);
  replaceFile(join(directory, CERTIFICATE_FILE), certificatePem, { mode: 0o644, isShared: true });
  return openCertificateAuthority(directory);
}

async function signAuthority(clusterName: string, privateKeyPem: string, publicKeyPem: string): Promise<string> {
  const publicKey = await publicKeyOf(publicKeyPem);
  const name = `CN=Redoubt cluster ${clusterName}`;
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: newSerial(),
      subject: name,
      issuer: name,
      ...AUTHORITY_VALIDITY,
      publicKey,
      signingKey: await importSigningKey(privateKeyPem),
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        new x509.SubjectAlternativeNameExtension([{ type: "url", value: clusterUri(clusterName) }]),
        await x509.SubjectKeyIdentifierExtension.create(publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  return certificate.toString("pem");
}

/**
 * Opens the authority in `directory`. Throws if a file is missing, key and certificate do not match, or other users can
 * read the key.
 */
export async function openCertificateAuthority(directory: string): Promise<CertificateAuthority> {
  const keyPath = join(directory, KEY_FILE);
  const inFile = readFileSync(join(directory, CERTIFICATE_FILE), "utf8");
  const mode = statSync(keyPath).mode & 0o777;
  if ((mode & 0o077) !== 0) {
    throw new Error(
      `${keyPath} is accessible to other users (mode ${mode.toString(8)}); expected 600: the cluster's keys may be compromised`,
    );
  }
  const privateKeyPem = readFileSync(keyPath, "utf8");
  // A rotation replaces the two files one after the other, so the key decides which authority this is.
  const staged = stagedVersions(directory, AUTHORITY_CERTIFICATE);
  const isOfKey = (pem: string): boolean => new NodeCertificate(pem).checkPrivateKey(createPrivateKey(privateKeyPem));
  const certificatePem = staged.find(isOfKey) ?? inFile;
  const parsed = new NodeCertificate(certificatePem);
  const clusterName = parseClusterName(parsed);
  if (clusterName === undefined || !parsed.ca) throw new Error(`${directory} holds no cluster CA certificate`);
  if (!isOfKey(certificatePem)) throw new Error(`${keyPath} is not the key of the certificate beside it`);
  const signingKey = await importSigningKey(privateKeyPem);
  const authority = new x509.X509Certificate(certificatePem);
  const authorityKey = await x509.AuthorityKeyIdentifierExtension.create(authority.publicKey, false, webcrypto);
  return {
    clusterName,
    certificatePem,
    trustedPem: [...new Set([certificatePem, ...staged])].join("\n"),
    issueCertificate: (request) => issue(request, clusterName, authority.subject, signingKey, authorityKey),
    async issueHostCertificate(names, publicKeyPem) {
      const notBefore = new Date(Date.now() - BACKDATE_MS);
      const alternatives = names.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value }) as const);
      const certificate = await x509.X509CertificateGenerator.create(
        {
          serialNumber: newSerial(),
          subject: "CN=Redoubt administration",
          issuer: authority.subject,
          notBefore,
          notAfter: new Date(notBefore.getTime() + LEAF_LIFETIME_HOURS_MAX * HOUR_MS),
          publicKey: await publicKeyOf(publicKeyPem),
          signingKey,
          signingAlgorithm: ALGORITHM,
          extensions: [...HOST_EXTENSIONS, new x509.SubjectAlternativeNameExtension(alternatives), authorityKey],
        },
        webcrypto,
      );
      return certificate.toString("pem");
    },
  };
}

async function issue(
  request: CertificateRequest,
  clusterName: string,
  issuer: string,
  signingKey: webcrypto.CryptoKey,
  authorityKey: x509.Extension,
): Promise<IssuedCertificate> {
  const { lifetimeHours = LEAF_LIFETIME_HOURS_MAX } = request;
  const component = checkName("component", request.component);
  const server = checkName("server", request.server);
  if (!(lifetimeHours > 0 && lifetimeHours <= LEAF_LIFETIME_HOURS_MAX)) {
    throw new RangeError(
      `lifetimeHours is ${lifetimeHours}, expected more than 0 and at most ${LEAF_LIFETIME_HOURS_MAX}`,
    );
  }
  const now = Date.now();
  // Never valid for more than a day in all, back-dating included. Certificates count whole seconds.
  const expiresAtMs =
    Math.floor(Math.min(now + lifetimeHours * HOUR_MS, now - BACKDATE_MS + LEAF_LIFETIME_HOURS_MAX * HOUR_MS) / 1000) *
    1000;
  const serial = newSerial();
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: serial,
      subject: `CN=${server}`,
      issuer,
      notBefore: new Date(now - BACKDATE_MS),
      notAfter: new Date(expiresAtMs),
      publicKey: await publicKeyOf(request.publicKeyPem),
      signingKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        ...LEAF_EXTENSIONS,
        new x509.SubjectAlternativeNameExtension([{ type: "url", value: serverUri(clusterName, component, server) }]),
        authorityKey,
      ],
    },
    webcrypto,
  );
  return { certificatePem: certificate.toString("pem"), serial, expiresAt: new Date(expiresAtMs) };
}
