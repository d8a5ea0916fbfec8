/** Opens the HTTPS port on the primary manager, and keeps its certificate current. */
import { hostname, networkInterfaces } from "node:os";
import { readCertificate, watchCertificate } from "../../../adapters/certificates/certificate-files.ts";
import { type CertificateAuthority, generateLinkKeyPair } from "../../../adapters/certificates/index.ts";
import { isWildcard, type RemoteSettings } from "../../../runtime/configuration/remote-file.ts";
import { portsOf } from "../../../runtime/ports.ts";
import type { ServerProcess } from "../../../runtime/server-process.ts";
import type { ApiTokenDirectory } from "../../api/authentication.ts";
import { type KeyAndCertificate, openRemoteListener, type RemoteListener } from "./remote-listener.ts";

const CHECK_MS = 5_000;
const RENEW_AFTER_MS = 8 * 3_600_000;

export interface RemoteParts {
  readonly server: Pick<ServerProcess, "environment" | "log">;
  readonly settings: RemoteSettings;
  readonly portBase: number;
  readonly authority: Pick<CertificateAuthority, "issueHostCertificate">;
  readonly tokens: Pick<ApiTokenDirectory, "authenticate">;
  readonly consoleOrigin: () => string;
}

export interface ServedRemote {
  /** Why the port is not open. */
  problem(): string | undefined;
  close(): Promise<void>;
}

/** Never rejects: a manager must keep managing even if this port cannot be opened. It logs the cause and retries. */
export async function serveRemote(parts: RemoteParts): Promise<ServedRemote> {
  const { server, settings } = parts;
  const { log } = server;
  let listener: RemoteListener | undefined;
  let given = readGiven(parts);
  let issued: (KeyAndCertificate & { readonly at: number }) | undefined;
  let lastProblem: string | undefined;
  let checking = Promise.resolve();

  const check = async (): Promise<void> => {
    // The absolute value also catches a clock that was set back.
    if (!given && (!issued || Math.abs(Date.now() - issued.at) > RENEW_AFTER_MS)) {
      issued = { at: Date.now(), ...(await issue(parts)) };
      listener?.renew(given ?? issued);
    }
    const certificate = given ?? issued;
    if (certificate) listener ??= await listen(parts, certificate);
  };
  const report = (error: unknown): void => {
    if (String(error) !== lastProblem) log.error({ error: String(error) }, "the HTTPS port cannot be served; retrying");
    lastProblem = String(error);
  };
  const checkNext = (): Promise<void> => {
    checking = checking.then(check).catch(report);
    return checking;
  };

  const stopWatching =
    settings.tls &&
    watchCertificate(settings.tls, {
      onRenewed: (renewed) => {
        given = renewed;
        listener?.renew(renewed);
      },
      onUnusable: (reason) => log.error({ reason }, "the certificate files of the HTTPS port cannot be used"),
    });
  const timer = setInterval(() => void checkNext(), CHECK_MS).unref();
  await checkNext();
  return {
    problem: () => (listener ? undefined : lastProblem),
    async close() {
      clearInterval(timer);
      stopWatching?.();
      await checking;
      await listener?.close();
    },
  };
}

/** Until unusable files are repaired, the cluster's authority certifies the port. */
function readGiven({ settings }: RemoteParts): KeyAndCertificate | undefined {
  try {
    return settings.tls && readCertificate(settings.tls);
  } catch {
    // The watcher reports the cause.
    return undefined;
  }
}

async function issue({ authority, settings, server }: RemoteParts): Promise<KeyAndCertificate> {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
  const names = [...settings.names, hostname(), "localhost", settings.address, server.environment.address, ...own];
  const { privateKeyPem, publicKeyPem } = await generateLinkKeyPair();
  const unique = [...new Set(names)].filter((name) => !isWildcard(name));
  return { key: privateKeyPem, cert: await authority.issueHostCertificate(unique, publicKeyPem) };
}

async function listen(parts: RemoteParts, certificate: KeyAndCertificate): Promise<RemoteListener> {
  const { settings, server, tokens, consoleOrigin } = parts;
  const ports = portsOf(parts.portBase);
  const isValidToken = settings.openMetrics
    ? undefined
    : async (token: string) => (await tokens.authenticate(token)) !== null;
  const open = (host: string): Promise<RemoteListener> =>
    openRemoteListener({
      listen: { host, port: ports.remoteAdministration },
      certificate,
      ports,
      consoleOrigin,
      isValidToken,
    });
  return open(settings.address).catch((error: NodeJS.ErrnoException) => {
    // After a failover, the configured address belongs to another host.
    if (error.code === "EADDRNOTAVAIL") return open(server.environment.address);
    throw error;
  });
}
