/**
 * The certificate of the client API: two PEM files, one with the certificate and its chain, one with the key. They are polled, and a
 * renewed pair is used once it is valid and the two match.
 */
import { replaceFile } from "../disk/replace-file.ts";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { decodeTextFile } from "@redoubt/shared";
import { tryWrite } from "../disk/file-systems.ts";
import { fileVersion } from "../disk/file-version.ts";
import { succeeds } from "../try-or.ts";

export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
  /** Where a copy of the last usable pair is kept. */
  readonly lastGood?: string;
}

export interface ClientCertificate {
  readonly cert: string;
  readonly key: string;
  readonly names: readonly string[];
  /** Milliseconds since 1970. */
  readonly endsAt: number;
}

const POLL_MS = 10_000;

/** @throws {Error} naming the file and what is wrong with it */
export function readCertificate({ certificate, key, lastGood }: CertificateFiles, now = Date.now()): ClientCertificate {
  const [cert, secret] = [read(certificate), read(key)];
  const parsed = parse(certificate, "a certificate in PEM form expected", () => new X509Certificate(cert));
  const privateKey = parse(key, "a private key in PEM form, without a passphrase, expected", () =>
    createPrivateKey(secret),
  );
  if (!parsed.checkPrivateKey(privateKey)) throw new Error(`${key}: the key of ${certificate} expected`);
  const endsAt = Date.parse(parsed.validTo);
  if (endsAt <= now)
    throw new Error(`${certificate}: a valid certificate expected, this one expired on ${parsed.validTo}`);
  if (now < Date.parse(parsed.validFrom))
    throw new Error(`${certificate}: a valid certificate expected, this one is not valid before ${parsed.validFrom}`);
  parse(certificate, "an intact chain and a key that is strong enough for TLS expected", () =>
    createSecureContext({ cert, key: secret }),
  );
  const usable = { cert, key: secret, names: namesOf(parsed), endsAt };
  if (lastGood !== undefined) keepCopy(lastGood, usable);
  return usable;
}

/** For startup: if a renewal has broken the files, falls back to the last usable pair. */
export function readCertificateOrLastGood(files: CertificateFiles): ClientCertificate {
  try {
    return readCertificate(files);
  } catch (error) {
    if (files.lastGood === undefined || !existsSync(files.lastGood)) throw error;
    return JSON.parse(read(files.lastGood)) as ClientCertificate;
  }
}

function keepCopy(file: string, certificate: ClientCertificate): void {
  const text = JSON.stringify(certificate);
  tryWrite(() => {
    if (existsSync(file) && readFileSync(file, "utf8") === text) return;
    replaceFile(file, text, { mode: 0o600, flush: false, isShared: true });
  });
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

export interface CertificateListeners {
  onRenewed(certificate: ClientCertificate): void;
  /** Called once for each reason. The previous certificate stays in use. */
  onUnusable(reason: string): void;
}

/** Changes with the contents and with the targets of links. */
function stateOf({ certificate, key }: CertificateFiles): string {
  return `${fileVersion(certificate)}/${fileVersion(key)}`;
}

/** Unusable files are tried again at each poll, since time or a change of permissions can fix them. Returns a function that stops. */
export function watchCertificate(
  files: CertificateFiles,
  listeners: CertificateListeners,
  pollMs = POLL_MS,
): () => void {
  let inUse = isUsable(files) ? stateOf(files) : undefined;
  let reported: string | undefined;
  const timer = setInterval(() => {
    const state = stateOf(files);
    if (state === inUse) return;
    try {
      listeners.onRenewed(readCertificate(files));
      inUse = state;
      reported = undefined;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (reason !== reported) listeners.onUnusable(reason);
      reported = reason;
    }
  }, pollMs).unref();
  return () => clearInterval(timer);
}

function isUsable({ certificate, key }: CertificateFiles): boolean {
  return succeeds(() => readCertificate({ certificate, key }));
}

/** A URL for which the certificate is valid. Falls back to `address` if it has only wildcard names. */
export function certificateUrl({ names }: ClientCertificate, address: string, port: number): string {
  const name = names.find((each) => !each.startsWith("*")) ?? address;
  return `https://${name.includes(":") ? `[${name}]` : name}:${port}`;
}
