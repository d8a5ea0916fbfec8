/**
 * The TLS parameters of a connection URL, with the meaning they have in libpq. node-postgres gives them another one: it treats
 * `prefer` and `require` as `verify-full`, and `system` as a file name. docs/operate/postgres.md lists the remaining differences.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { homedir } from "node:os";
import { type ConnectionOptions, checkServerIdentity, type PeerCertificate, rootCertificates } from "node:tls";
import { decodeTextFile } from "@redoubt/shared";
import { readTrustEnvironment } from "./env.ts";

/** `false` is a connection without TLS. */
export type TlsAttempt = ConnectionOptions | false;

const MODES = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];
const TLS_PARAMETER = /^(ssl(mode|rootcert|cert|key|password|crl|negotiation)?|uselibpqcompat)(=|$)/;
/** These have their effect here or in node-postgres. examine.ts checks Prisma's `schema`. */
const SUPPORTED = `host port user password options application_name fallback_application_name client_encoding schema
  target_session_attrs channel_binding require_auth ssl_min_protocol_version ssl_max_protocol_version statement_timeout
  query_timeout lock_timeout idle_in_transaction_session_timeout`.split(/\s+/);
/** These only tune a connection, in libpq or Prisma. */
const IGNORED = `connect_timeout keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout
  load_balance_hosts sslcompression sslsni connection_limit pool_timeout socket_timeout statement_cache_size
  pgbouncer`.split(/\s+/);
/** Supported with the values that require nothing more. */
const SUPPORTED_VALUES = new Map([
  ["gssencmode", ["disable", "prefer"]],
  ["sslcertmode", ["disable", "allow"]],
]);
const TLS_VERSIONS = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"] as const;
/** The `sslmode` that each value of node-postgres's `ssl` parameter stands for. */
const MODE_BY_SSL = new Map([
  ["true", "verify-full"],
  ["1", "verify-full"],
  ["false", "disable"],
  ["0", "disable"],
  ["no-verify", "require"],
]);
/** Debian and Alpine, Red Hat, SUSE, macOS. */
const SYSTEM_BUNDLES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];
/** How OpenSSL names the certificates in a folder. */
const HASHED_NAME = /^[0-9a-f]{8}\.\d+$/;

/** A URL whose TLS parameters are wrong. The message never contains the URL. */
export class TlsSettingError extends Error {}

// The comments keep the console's bundler from copying every file that a path could name.
const exists = (path: string): boolean => existsSync(/* turbopackIgnore: true */ path);
const read = (path: string): string => decodeTextFile(readFileSync(/* turbopackIgnore: true */ path));
const list = (path: string): string[] => readdirSync(/* turbopackIgnore: true */ path);

/** The parameters of a URL. As in libpq and node-postgres, a repeated one has its last value. */
export const parametersOf = (url: string): URLSearchParams =>
  new URLSearchParams(Object.fromEntries(new URL(url).searchParams));

export const negotiationOf = (url: string): "postgres" | "direct" =>
  parametersOf(url).get("sslnegotiation") === "direct" ? "direct" : "postgres";

/** @throws TlsSettingError */
export function channelBindingOf(url: string): "disable" | "prefer" | "require" {
  const value = parametersOf(url).get("channel_binding") ?? "disable";
  if (value === "disable" || value === "prefer" || value === "require") return value;
  throw new TlsSettingError("channel_binding must be one of disable, prefer, require");
}

/** An unknown parameter may ask for a protection or another server, or be a misspelt one that does. */
function refuseUnsupported(parameters: URLSearchParams): void {
  for (const [name, value] of parameters) {
    if (TLS_PARAMETER.test(name) || SUPPORTED.includes(name) || IGNORED.includes(name)) continue;
    const values = SUPPORTED_VALUES.get(name);
    if (values?.includes(value)) continue;
    // A password with an unescaped "?" or "&" would end up here.
    const shown = /^[A-Za-z_]{1,40}$/.test(name) ? `the parameter ${name}` : "a parameter of the URL";
    throw new TlsSettingError(
      values
        ? `${name} must be one of ${values.join(", ")}`
        : `${shown} is not supported: give the URL without it (see docs/operate/postgres.md#tls)`,
    );
  }
}

/** The parameters of a URL that have no effect, and require nothing. */
export function ignoredParameters(url: string): string[] {
  const parameters = parametersOf(url);
  // Redoubt writes to each of its databases.
  const target = parameters.get("target_session_attrs") ?? "any";
  const ignoredTarget = /^(any|read-write|primary)$/.test(target) ? [] : [`target_session_attrs=${target}`];
  return [...IGNORED.filter((name) => parameters.has(name)), ...ignoredTarget];
}

/** The URL as passed to node-postgres, which would let any of these parameters replace the TLS options that it is given. */
export function withoutTlsParameters(url: string): string {
  const at = url.indexOf("?");
  if (at === -1) return url;
  const parameters = url.slice(at + 1).split("&");
  return `${url.slice(0, at)}?${parameters.filter((parameter) => !TLS_PARAMETER.test(parameter)).join("&")}`;
}

/**
 * The ways to connect, in the order in which they are tried. Reads the certificate files.
 * @throws TlsSettingError
 */
export function tlsAttempts(url: string): TlsAttempt[] {
  const parameters = parametersOf(url);
  refuseUnsupported(parameters);
  const mode = modeOf(parameters);
  const isSocket = /^(\/|%2f)/i.test(parameters.get("host") || new URL(url).hostname);
  const needsTls = channelBindingOf(url) === "require";
  if (mode === "disable" || isSocket) {
    if (needsTls) throw new TlsSettingError("channel_binding=require needs TLS, which this URL turns off");
    return [false];
  }
  const secure = { ...verification(mode, parameters), ...clientCertificate(parameters), ...versions(parameters) };
  if (needsTls || negotiationOf(url) === "direct") return [secure];
  if (mode === "allow") return [false, secure];
  return mode === "prefer" ? [secure, false] : [secure];
}

/** `ssl=…` and `no-verify` are node-postgres's own spellings, which recorded URLs can contain. */
function modeOf(parameters: URLSearchParams): string {
  const isSystem = parameters.get("sslrootcert") === "system";
  const ssl = parameters.get("ssl");
  const named = parameters.get("sslmode") ?? MODE_BY_SSL.get(ssl ?? "");
  if (ssl && named === undefined) throw new TlsSettingError("ssl must be true or false; use sslmode for other modes");
  const given = named ?? (isSystem ? "verify-full" : "prefer");
  const mode = given === "no-verify" ? "require" : given;
  if (!MODES.includes(mode)) throw new TlsSettingError(`sslmode must be one of ${MODES.join(", ")}`);
  // Anybody can get a publicly trusted certificate for some name, so without the name check it proves nothing.
  if (isSystem && mode !== "verify-full")
    throw new TlsSettingError(`sslrootcert=system requires sslmode=verify-full, not ${mode}`);
  return mode;
}

function versions(parameters: URLSearchParams): ConnectionOptions {
  const [minVersion, maxVersion] = ["ssl_min_protocol_version", "ssl_max_protocol_version"].map((name) => {
    const given = parameters.get(name)?.toLowerCase();
    const version = TLS_VERSIONS.find((each) => each.toLowerCase() === given);
    if (given && !version) throw new TlsSettingError(`${name} must be one of ${TLS_VERSIONS.join(", ")}`);
    return version;
  });
  return { ...(minVersion && { minVersion }), ...(maxVersion && { maxVersion }) };
}

/** The contents of the file that a parameter names, or else of its default in ~/.postgresql if that exists. */
function fileOf(parameters: URLSearchParams, name: string, defaultName: string): string | undefined {
  const named = parameters.get(name);
  const path = named || [homedir(), ".postgresql", defaultName].join("/");
  if (!named && !exists(path)) return undefined;
  try {
    return read(path);
  } catch (error) {
    throw new TlsSettingError(`the ${name} file ${path} cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
}

function verification(mode: string, parameters: URLSearchParams): ConnectionOptions {
  const ca = parameters.get("sslrootcert") === "system" ? undefined : fileOf(parameters, "sslrootcert", "root.crt");
  if (ca === undefined && !mode.startsWith("verify-")) return { rejectUnauthorized: false };
  const revocations = () => fileOf(parameters, "sslcrl", "root.crl")?.split(/(?<=-----END X509 CRL-----)\s*(?=-----)/);
  if (ca === undefined) {
    const crl = parameters.get("sslcrl") ? revocations() : undefined;
    return { rejectUnauthorized: true, ca: systemAuthorities(), ...(crl && { crl }), checkServerIdentity: checkName };
  }
  if (!ca.includes("CERTIFICATE-----")) throw new TlsSettingError("the sslrootcert file contains no PEM certificate");
  return {
    rejectUnauthorized: true,
    ca,
    crl: revocations(),
    checkServerIdentity: mode === "verify-full" ? checkName : () => undefined,
  };
}

/** Unlike Node.js, libpq also finds an IP address in a DNS name or in the common name. */
function checkName(host: string, certificate: PeerCertificate): Error | undefined {
  const names = certificate.subjectaltname?.split(", ") ?? [];
  const isCommonName = certificate.subject?.CN === host && !names.some((name) => name.startsWith("IP Address:"));
  if (isIP(host) !== 0 && (isCommonName || names.includes(`DNS:${host}`))) return undefined;
  return checkServerIdentity(host, certificate);
}

function clientCertificate(parameters: URLSearchParams): ConnectionOptions {
  if (parameters.get("sslcertmode") === "disable") return {};
  const cert = fileOf(parameters, "sslcert", "postgresql.crt");
  if (cert === undefined) return {};
  const key = fileOf(parameters, "sslkey", "postgresql.key");
  if (key === undefined) throw new TlsSettingError("a client certificate needs its private key: set sslkey");
  return { cert, key, passphrase: parameters.get("sslpassword") ?? undefined };
}

/** Node.js's own list only where the system has none. */
function systemAuthorities(): string[] {
  const { file = SYSTEM_BUNDLES.find(exists), folders, extraFile } = readTrustEnvironment();
  const hashed = folders.filter(exists).flatMap((folder) =>
    list(folder)
      .filter((name) => HASHED_NAME.test(name))
      .map((name) => [folder, name].join("/")),
  );
  const files = [file, extraFile, ...hashed].filter((path): path is string => path !== undefined && exists(path));
  return [...(file === undefined ? rootCertificates : []), ...files.map(read)];
}
