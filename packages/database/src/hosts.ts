/** URLs that name several servers, of which Redoubt uses the one that accepts writes (docs/operate/postgres.md#failover). */
import { unescape as decode } from "node:querystring";
import { isTransient } from "./failures.ts";
import { parametersOf } from "./tls.ts";

/** The head start of each server over the next, so that one that does not answer delays nothing for long. */
const STAGGER_MS = 250;

export interface Server {
  readonly host: string;
  readonly port: string;
  /** The URL of this server alone. */
  readonly url: string;
}

/** One port counts for all hosts. */
export function serversOf(url: string): Server[] {
  const parsed = new URL(url);
  const parameters = parametersOf(url);
  const hosts = (parameters.get("host") || decode(parsed.hostname) || "localhost").split(",");
  const ports = (parameters.get("port") || parsed.port).split(",");
  return hosts.map((host, index) => {
    const port = ports[ports.length > 1 ? index : 0] || "5432";
    if (hosts.length === 1) return { host, port, url };
    parsed.searchParams.set("host", host || "localhost");
    parsed.searchParams.set("port", port);
    return { host, port, url: parsed.href };
  });
}

/** With one server, only on request: a standby is still good for a backup. */
export const needsWritable = (url: string): boolean =>
  /^(read-write|primary)$/.test(parametersOf(url).get("target_session_attrs") ?? "") || serversOf(url).length > 1;

/** Database and servers of a URL, the same for its different spellings. */
export function locationOf(url: string): string {
  const servers = serversOf(url).map(({ host, port }) => `${host.startsWith("/") ? host : host.toLowerCase()}:${port}`);
  return `${decode(new URL(url).pathname.slice(1))} on ${servers.sort().join()}`;
}

/**
 * The first connection that succeeds. Servers are tried in their order, without waiting long for one that is silent.
 * @param discard gets the connections that succeed later
 */
export function firstConnection<Connection>(
  servers: readonly Server[],
  connect: (server: Server) => Promise<Connection>,
  discard: (connection: Connection) => void,
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const failures = new Map<Server, Error>();
    const waiting = [...servers];
    let timer: NodeJS.Timeout | undefined;
    let isConnected = false;
    const tryNext = (): void => {
      clearTimeout(timer);
      const server = waiting.shift();
      if (server === undefined || isConnected) return;
      if (waiting.length > 0) timer = setTimeout(tryNext, STAGGER_MS);
      connect(server).then(
        (connection) => {
          if (isConnected) return discard(connection);
          isConnected = true;
          clearTimeout(timer);
          resolve(connection);
        },
        (error: Error) => {
          if (failures.set(server, error).size === servers.length) reject(failureOf(failures));
          else tryNext();
        },
      );
    };
    tryNext();
  });
}

/** A wrong password or certificate says more than the servers that are down. */
function failureOf(failures: ReadonlyMap<Server, Error & { code?: string }>): Error {
  const errors = [...failures.values()];
  const telling = errors.length === 1 ? errors[0] : errors.find((error) => !isTransient(error));
  const each = [...failures].map(([{ host, port }, error]) => `${host}:${port}: ${error.message || error.code}`);
  return telling ?? new Error(`no database server accepts writes (${each.sort().join("; ")})`);
}
