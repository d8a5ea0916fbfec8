/**
 * Certificate rotation. Certificates are valid for a day and processes run longer, so the owner of a server's identity
 * renews it every few hours, and the server reloads it when the file changes. Existing connections continue until the
 * old certificate expires.
 *
 * A clock change or a day's suspend invalidates all certificates at once, and no link is left to request new ones over.
 * The manager then issues its own, and agents get theirs at its join port with their node keys.
 */
import { setTimeout as pause } from "node:timers/promises";
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { isOfFirstAuthority } from "../adapters/certificates/trust.ts";
import { tryOr } from "../adapters/try-or.ts";
import { TLS_FILES } from "./data-layout.ts";

/** A third of a certificate's lifetime, which leaves two more attempts before it expires. */
const RENEW_AFTER_MS = 8 * 3_600_000;
/** How often owners check the certificate, and servers check the file. */
export const IDENTITY_POLL_MS = 4_000;
const IDENTITY_FILE_POLL_MS = 10;

/** When the certificate in this folder was written (ms since 1970); undefined if there is none. */
export const identityTime = (folder: string): number | undefined =>
  statSync(join(folder, TLS_FILES.certificate), { throwIfNoEntry: false })?.mtimeMs;

/** Changes with the certificate and with the trust bundle; undefined if there is no certificate. */
export function identityVersion(folder: string): string | undefined {
  const time = identityTime(folder);
  const bundle = statSync(join(folder, TLS_FILES.authority), { throwIfNoEntry: false });
  return time === undefined ? undefined : `${time} ${bundle?.mtimeMs}`;
}

/** Waits for the certificate, the last file written: a process starts while its agent is still requesting it. */
export async function identityWritten(folder: string): Promise<void> {
  while (identityTime(folder) === undefined) await pause(IDENTITY_FILE_POLL_MS);
}

/** `old`: due for renewal, by its age or because its authority is being replaced. `ended`: not currently valid, either expired or, after a clock was set back, not yet valid. */
export type IdentityAge = "fresh" | "old" | "ended";

/** The age class of the certificate in this folder; undefined if there is none. */
export function identityAge(folder: string, now = Date.now()): IdentityAge | undefined {
  if (identityTime(folder) === undefined) return undefined;
  const { begin, end, isOfIssuer } = validityOf(folder);
  if (now < begin || now >= end) return "ended";
  return now - begin > RENEW_AFTER_MS || !isOfIssuer ? "old" : "fresh";
}

interface Validity {
  readonly text: string;
  readonly bundle: string;
  readonly begin: number;
  readonly end: number;
  readonly isOfIssuer: boolean;
}

/** Cached by folder, because parsing a certificate costs an idle agent more than all its other work. */
const validities = new Map<string, Validity>();

function validityOf(folder: string): Validity {
  const text = readFileSync(join(folder, TLS_FILES.certificate), "utf8");
  const bundle = tryOr(() => readFileSync(join(folder, TLS_FILES.authority), "utf8"), "");
  const known = validities.get(folder);
  if (known?.text === text && known.bundle === bundle) return known;
  const { validFrom, validTo } = new X509Certificate(text);
  const isOfIssuer = tryOr(() => isOfFirstAuthority(bundle, text), true);
  const validity = { text, bundle, begin: Date.parse(validFrom), end: Date.parse(validTo), isOfIssuer };
  validities.set(folder, validity);
  return validity;
}

export function isIdentityOld(folder: string, now = Date.now()): boolean {
  const age = identityAge(folder, now);
  return age === "old" || age === "ended";
}
