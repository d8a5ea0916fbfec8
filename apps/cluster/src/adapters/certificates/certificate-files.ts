/**
 * The certificate that clients see: two PEM files of the administrator's, the certificate with its chain and the key. Whoever renews
 * them writes new files, or links to new ones; they are looked at now and then, and taken up when they fit together.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { decodeTextFile } from "@redoubt/shared";

export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

export interface ClientCertificate {
  readonly cert: string;
  readonly key: string;
  readonly names: readonly string[];
  /** Milliseconds since 1970. */
  readonly endsAt: number;
}

const LOOK_MS = 10_000;

/** @throws {Error} naming the file and what is wrong with it */
export function readCertificate({ certificate, key }: CertificateFiles, now = Date.now()): ClientCertificate {
  const [cert, secret] = [read(certificate), read(key)];
  const parsed = parse(certificate, "a certificate in PEM form expected", () => new X509Certificate(cert));
  const privateKey = parse(key, "a private key in PEM form, without a passphrase, expected", () =>
    createPrivateKey(secret),
  );
  if (!parsed.checkPrivateKey(privateKey)) throw new Error(`${key}: the key of ${certificate} expected`);
  const endsAt = Date.parse(parsed.validTo);
  if (endsAt <= now)
    throw new Error(`${certificate}: a valid certificate expected, this one ended on ${parsed.validTo}`);
  return { cert, key: secret, names: namesOf(parsed), endsAt };
}

function read(file: string): string {
  try {
    return decodeTextFile(readFileSync(file));
  } catch (error) {
    throw new Error(`${file}: cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
}

function parse<Parsed>(file: string, expected: string, make: () => Parsed): Parsed {
  try {
    return make();
  } catch {
    throw new Error(`${file}: ${expected}`);
  }
}

const namesOf = (certificate: X509Certificate): string[] =>
  [...(certificate.subjectAltName ?? "").matchAll(/(?:DNS|IP Address):([^\s,"]+)/g)].map(([, name]) => name as string);

/** Changes with the contents and with where links lead. */
function stateOf({ certificate, key }: CertificateFiles): string {
  const look = (file: string): string => {
    const found = statSync(file, { throwIfNoEntry: false });
    return found ? `${found.ino}:${found.mtimeMs}:${found.size}` : "";
  };
  return `${look(certificate)}/${look(key)}`;
}

export interface CertificateListeners {
  onRenewed(certificate: ClientCertificate): void;
  /** Told once for each state of the files; what was in use stays in use. */
  onUnusable(reason: string): void;
}

/** Returns how to stop. */
export function watchCertificate(
  files: CertificateFiles,
  listeners: CertificateListeners,
  lookMs = LOOK_MS,
): () => void {
  let known = stateOf(files);
  const timer = setInterval(() => {
    const state = stateOf(files);
    if (state === known) return;
    known = state;
    try {
      listeners.onRenewed(readCertificate(files));
    } catch (error) {
      listeners.onUnusable(error instanceof Error ? error.message : String(error));
    }
  }, lookMs).unref();
  return () => clearInterval(timer);
}

/** The URL under which clients find the certificate valid; `address` stands in when it has only wildcard names. */
export function certificateUrl({ names }: ClientCertificate, address: string, port: number): string {
  const name = names.find((each) => !each.startsWith("*")) ?? address;
  return `https://${name.includes(":") ? `[${name}]` : name}:${port}`;
}
