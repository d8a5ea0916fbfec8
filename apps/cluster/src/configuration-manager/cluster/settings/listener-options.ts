/**
 * Options of the listener for remote clients: its address, its certificate, and the proxies trusted to report client
 * addresses.
 */
import { isIP } from "node:net";
import { PUBLIC_URL_LENGTH_MAX } from "@redoubt/application";
import { readCertificate } from "../../../adapters/certificates/certificate-files.ts";
import { UsageError } from "../../../runtime/command-errors.ts";
import type { ListenerOptions, ListenerSettings } from "../../../runtime/configuration/listener-file.ts";
import { CLOSED, LOCAL } from "../../../runtime/configuration/listener-settings.ts";
import { tracingOf } from "../../../runtime/configuration/tracing-settings.ts";
import { parseUserIssuers } from "../../../runtime/configuration/user-issuers.ts";
import { TrustedProxies } from "../../../traffic-regulator/http/client-address.ts";

/** Clears a value that an earlier start saved. */
export const NONE = "none";

const isLocal = (address: string): boolean => address.startsWith("127.") || address === "::1";

/** Each given flag replaces its saved value. Throws UsageError naming the flag. */
export function listenerOf(
  recorded: ListenerSettings | undefined,
  given: ListenerOptions,
  { readsFiles = true } = {},
): ListenerSettings | undefined {
  const { clientAddress, tlsCert, tlsKey, trustProxy } = given;
  const before = recorded ?? CLOSED;
  if (clientAddress !== undefined && isIP(clientAddress) === 0)
    throw new UsageError(`--client-address ${clientAddress}: an address of this machine expected, or 0.0.0.0 for all`);
  const listener: ListenerSettings = {
    address: clientAddress ?? before.address,
    trustedProxies: trustProxy.length > 0 ? trustProxy.filter((range) => range !== NONE) : before.trustedProxies,
  };
  const tls = tlsOf(before.tls, tlsCert, tlsKey, { readsFiles });
  if (tls) listener.tls = tls;
  const url = given.publicUrl ?? before.publicUrl;
  if (url !== undefined && url !== NONE) listener.publicUrl = checkPublicUrl(url);
  const userIssuers = issuersOf(before.userIssuers, given.userIssuer);
  if (userIssuers.length > 0) listener.userIssuers = userIssuers;
  const tracing = tracingOf(before.tracing, given);
  if (tracing) listener.tracing = tracing;
  named("--trust-proxy", () => new TrustedProxies(listener.trustedProxies));
  if (!isLocal(listener.address) && !listener.tls && listener.trustedProxies.length === 0)
    throw new UsageError(
      `--client-address ${listener.address}: --tls-cert and --tls-key expected too, or --trust-proxy for a proxy that terminates TLS; client keys must not cross a network unencrypted`,
    );
  const isClosed = isLocal(listener.address) && !listener.tls && listener.trustedProxies.length === 0;
  const isPlain = !listener.publicUrl && !listener.userIssuers && !tracing;
  return isClosed && listener.address === LOCAL && isPlain ? undefined : listener;
}

/** Returns it without a trailing slash, so that applications can append paths. */
function checkPublicUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname)
    throw new UsageError(
      "--public-url: an http or https URL such as https://api.example.com expected, without credentials, query or fragment",
    );
  if (url.href.length > PUBLIC_URL_LENGTH_MAX)
    throw new UsageError(`--public-url: at most ${PUBLIC_URL_LENGTH_MAX} characters expected`);
  return url.href.replace(/\/+$/, "");
}

function issuersOf(
  before: ListenerSettings["userIssuers"],
  flags: readonly string[] = [],
): NonNullable<ListenerSettings["userIssuers"]> {
  if (flags.length === 0) return before ?? [];
  return named("--user-issuer", () => parseUserIssuers(flags.filter((flag) => flag !== NONE)));
}

/** @param flag what the names of the two flags begin with */
export function tlsOf(
  before: ListenerSettings["tls"],
  certificate: string | undefined,
  key: string | undefined,
  { flag = "--tls", readsFiles = true } = {},
): ListenerSettings["tls"] {
  if (certificate === NONE && (key === undefined || key === NONE)) return undefined;
  if ((certificate === undefined) !== (key === undefined))
    throw new UsageError(
      `${flag}-${key === undefined ? "key" : "cert"}: expected too; a certificate and its key must be given together`,
    );
  const files = certificate !== undefined && key !== undefined ? { certificate, key } : before;
  if (files && readsFiles) named(`${flag}-cert`, () => readCertificate(files));
  return files;
}

function named<Result>(flag: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    throw new UsageError(`${flag}: ${error instanceof Error ? error.message : error}`);
  }
}
