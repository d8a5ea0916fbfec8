/**
 * Options of the listener for remote clients: its address, its certificate, and the proxies trusted to report client
 * addresses. They are set with `redoubt up` and saved in the data folder. Unlike the rest of the cluster configuration,
 * they can be changed at every start.
 */
import { isIP } from "node:net";
import { PUBLIC_URL_LENGTH_MAX } from "@redoubt/application";
import { readCertificate } from "../adapters/certificates/certificate-files.ts";
import { UsageError } from "../runtime/command-errors.ts";
import type { Door, DoorOptions } from "../runtime/configuration/listener-file.ts";
import { CLOSED, LOCAL } from "../runtime/configuration/listener-settings.ts";
import { parseUserIssuers } from "../runtime/configuration/user-issuers.ts";
import { TrustedProxies } from "../traffic-regulator/http/client-address.ts";

/** Clears a value that an earlier start saved. */
export const NONE = "none";

const isLocal = (address: string): boolean => address.startsWith("127.") || address === "::1";

/** Each given flag replaces its saved value. Throws UsageError naming the flag. */
export function doorOf(recorded: Door | undefined, given: DoorOptions): Door | undefined {
  const { clientAddress, tlsCert, tlsKey, trustProxy } = given;
  const before = recorded ?? CLOSED;
  if (clientAddress !== undefined && isIP(clientAddress) === 0)
    throw new UsageError(`--client-address ${clientAddress}: an address of this machine expected, or 0.0.0.0 for all`);
  const door: Door = {
    address: clientAddress ?? before.address,
    trustedProxies: trustProxy.length > 0 ? trustProxy.filter((range) => range !== NONE) : before.trustedProxies,
  };
  const tls = tlsOf(before.tls, tlsCert, tlsKey);
  if (tls) door.tls = tls;
  const url = given.publicUrl ?? before.publicUrl;
  if (url !== undefined && url !== NONE) door.publicUrl = checkPublicUrl(url);
  const userIssuers = issuersOf(before.userIssuers, given.userIssuer);
  if (userIssuers.length > 0) door.userIssuers = userIssuers;
  named("--trust-proxy", () => new TrustedProxies(door.trustedProxies));
  if (!isLocal(door.address) && !door.tls && door.trustedProxies.length === 0)
    throw new UsageError(
      `--client-address ${door.address}: --tls-cert and --tls-key expected too, or --trust-proxy for a proxy that terminates TLS; client keys must not cross a network unencrypted`,
    );
  const isClosed = isLocal(door.address) && !door.tls && door.trustedProxies.length === 0;
  return isClosed && door.address === LOCAL && !door.publicUrl && !door.userIssuers ? undefined : door;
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

function issuersOf(before: Door["userIssuers"], flags: readonly string[] = []): NonNullable<Door["userIssuers"]> {
  if (flags.length === 0) return before ?? [];
  return named("--user-issuer", () => parseUserIssuers(flags.filter((flag) => flag !== NONE)));
}

/** @param flag what the names of the two flags begin with */
export function tlsOf(
  before: Door["tls"],
  certificate: string | undefined,
  key: string | undefined,
  flag = "--tls",
): Door["tls"] {
  if (certificate === NONE && (key === undefined || key === NONE)) return undefined;
  if ((certificate === undefined) !== (key === undefined))
    throw new UsageError(
      `${flag}-${key === undefined ? "key" : "cert"}: expected too; a certificate and its key must be given together`,
    );
  const files = certificate !== undefined && key !== undefined ? { certificate, key } : before;
  if (files) named(`${flag}-cert`, () => readCertificate(files));
  return files;
}

function named<Result>(flag: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    throw new UsageError(`${flag}: ${error instanceof Error ? error.message : error}`);
  }
}
