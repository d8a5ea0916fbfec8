/**
 * Certificates live a day and processes longer: whoever keeps a server's identity makes a new one every few hours, and the
 * server takes it up when it finds the file changed. Connections that rest on the old one go on until it ends.
 *
 * A clock that is set, or a machine that sleeps for a day, ends all certificates at once: who holds the authority then makes
 * new ones without being asked over a link, which nobody has any more. That is the manager, and each agent of its machine.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { TLS_FILES } from "./data-layout.ts";

/** A third of a certificate's life: two more tries before it ends. */
const RENEW_AFTER_MS = 8 * 3_600_000;
/** How often keepers look at the certificate, and servers at the file. */
export const IDENTITY_LOOK_MS = 4_000;
const LAID_DOWN_LOOK_MS = 10;

/** When the certificate in this folder was laid down (ms since 1970); undefined when there is none. */
export const identityTime = (folder: string): number | undefined =>
  statSync(join(folder, TLS_FILES.certificate), { throwIfNoEntry: false })?.mtimeMs;

/** A process starts while its node agent still asks for its certificate, which comes last of the files. */
export async function identityLaidDown(folder: string): Promise<void> {
  while (identityTime(folder) === undefined) await new Promise((resume) => setTimeout(resume, LAID_DOWN_LOOK_MS));
}

/** `ended`: nobody takes it at this time, be it over or, after a clock was set back, not begun. */
export type IdentityAge = "fresh" | "old" | "ended";

/** Of the certificate in this folder; undefined when there is none. */
export function identityAge(folder: string, now = Date.now()): IdentityAge | undefined {
  if (identityTime(folder) === undefined) return undefined;
  const { begin, end } = validityOf(folder);
  if (now < begin || now >= end) return "ended";
  return now - begin > RENEW_AFTER_MS ? "old" : "fresh";
}

/** By folder: to take a certificate apart costs a resting agent more than all else it does. */
const validities = new Map<string, { readonly text: string; readonly begin: number; readonly end: number }>();

function validityOf(folder: string): { readonly begin: number; readonly end: number } {
  const text = readFileSync(join(folder, TLS_FILES.certificate), "utf8");
  const known = validities.get(folder);
  if (known?.text === text) return known;
  const { validFrom, validTo } = new X509Certificate(text);
  const validity = { text, begin: Date.parse(validFrom), end: Date.parse(validTo) };
  validities.set(folder, validity);
  return validity;
}

export function isIdentityOld(folder: string, now = Date.now()): boolean {
  const age = identityAge(folder, now);
  return age === "old" || age === "ended";
}
