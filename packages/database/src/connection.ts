/**
 * Every connection to a database is made here, so that all consumers get the same TLS handling and session settings.
 *
 * A connection pooler in transaction mode gives each transaction another session. Code in this package therefore relies on no
 * session state except `sessionSettings`: it uses SET LOCAL, transaction-level advisory locks and unnamed prepared statements.
 */
import pg from "pg";
import { requireAuthentication } from "./authentication.ts";
import { type PrimaryCheck, READ_ONLY, requirePrimary } from "./failover/primary.ts";
import { firstConnection, needsWritable, serversOf } from "./hosts.ts";
import { channelBindingOf, negotiationOf, type TlsAttempt, tlsAttempts, withoutTlsParameters } from "./tls.ts";

export const connectTimeoutMs = 10_000;
const idleTimeoutMs = 300_000;

/**
 * Prisma writes times without an offset and drops the offset of those it reads, so it is only correct in UTC. Startup
 * parameters override the defaults of the server, database and role, and PgBouncer restores these three in every transaction.
 */
const sessionSettings = { TimeZone: "UTC", DateStyle: "ISO, MDY", standard_conforming_strings: "on" };

type StartupParameters = Record<string, string>;

/** node-postgres has no option for startup parameters other than `options`, which PgBouncer refuses. */
const startupOf = (pg.Client.prototype as unknown as { getStartupConf(): StartupParameters }).getStartupConf;

interface ClientConfig extends pg.ClientConfig {
  /** Leaves the server's own session settings in place. */
  readonly keepsServerSettings?: boolean;
}

class Client extends pg.Client {
  readonly #settings: StartupParameters;
  readonly #hasOptions: boolean;

  constructor(config: ClientConfig = {}) {
    const binding = config.connectionString === undefined ? "disable" : channelBindingOf(config.connectionString);
    super({ ...config, enableChannelBinding: binding !== "disable" && Boolean(config.ssl) });
    if (config.connectionString !== undefined) requireAuthentication(this, config.connectionString);
    this.#settings = config.keepsServerSettings ? {} : sessionSettings;
    this.#hasOptions = /[?&]options=/.test(config.connectionString ?? "");
    // Without a listener, a connection that breaks between two queries would crash the process. adapter-pg removes its own
    // listener before it abandons a failed transaction. The caller gets the failure from its query.
    this.on("error", () => undefined);
  }

  /** Only the URL counts, not a PGOPTIONS in the environment. */
  getStartupConf(): StartupParameters {
    const { options, ...parameters } = startupOf.call(this);
    return { ...parameters, ...(this.#hasOptions && options ? { options } : {}), ...this.#settings };
  }
}

const configOf = (url: string, timeoutMs: number): pg.ClientConfig => ({
  connectionString: withoutTlsParameters(url),
  connectionTimeoutMillis: timeoutMs,
  keepAlive: true,
  // The system's default is two hours. A query whose server has vanished without a reset fails after about twenty seconds.
  keepAliveInitialDelayMillis: 10_000,
  sslnegotiation: negotiationOf(url),
});

/** Whether the server was reached, and might accept the connection if TLS were switched on or off. */
function mayDependOnTls(error: unknown): boolean {
  // pg_hba.conf refusals, and the code that PgBouncer uses for all of its own.
  if (error instanceof pg.DatabaseError) return /^(28|08P01)/.test(error.code ?? "");
  const { syscall = "", message, code } = error as NodeJS.ErrnoException;
  if (code === READ_ONLY) return false;
  return !(error instanceof AggregateError || ["connect", "getaddrinfo"].includes(syscall) || /timeout/.test(message));
}

/** Falls back to the second TLS mode if the first is refused, as `sslmode=prefer` and `allow` require. */
async function connectEitherWay<Connection>(
  [first = false, second]: readonly TlsAttempt[],
  connect: (ssl: TlsAttempt) => Promise<Connection>,
): Promise<Connection> {
  try {
    return await connect(first);
  } catch (firstError) {
    if (second === undefined || !mayDependOnTls(firstError)) throw firstError;
    return connect(second).catch((secondError: unknown) => {
      throw weightOf(secondError) > weightOf(firstError) ? secondError : firstError;
    });
  }
}

/** Of two failures, report the one that does not merely ask for the other TLS mode. */
function weightOf(error: unknown): number {
  const { message, code } = error as NodeJS.ErrnoException;
  if (/does not support SSL/.test(message)) return 0;
  return code === "28000" || /SSL required/.test(message) ? 1 : 2;
}

const close = (client: pg.Client): void => void client.end().catch(() => undefined);

/** Connects to one of the URL's servers, and returns the URL of that one. */
function connectToAny(
  url: string,
  timeoutMs: number,
  options: Pick<ClientConfig, "keepsServerSettings"> = {},
): Promise<{ client: pg.Client; url: string }> {
  const connect = async (serverUrl: string, ssl: TlsAttempt) => {
    const client = new Client({ ...configOf(serverUrl, timeoutMs), ...options, ssl });
    try {
      await client.connect();
      if (needsWritable(url)) await requirePrimary(client, url, { timeoutMs });
      return { client, url: serverUrl };
    } catch (error) {
      close(client);
      throw error;
    }
  };
  return firstConnection(
    serversOf(url),
    async (server) => connectEitherWay(tlsAttempts(server.url), (ssl) => connect(server.url, ssl)),
    ({ client }) => close(client),
  );
}

/** A single connection, which the caller closes. */
export async function connectClient(
  url: string,
  options: Pick<ClientConfig, "keepsServerSettings"> = {},
): Promise<pg.Client> {
  return (await connectToAny(url, connectTimeoutMs, options)).client;
}

/** Rejects unless a pool could work on the database now. It connects and checks as a pool does, but never reuses a connection. */
export async function probePrimary(url: string, check: Omit<PrimaryCheck, "mayBeReadOnly">): Promise<void> {
  const client = await connectClient(url);
  await requirePrimary(client, url, check).finally(() => close(client));
}

type ConnectCallback = (error: Error | undefined, client: pg.PoolClient | undefined, done: () => void) => void;

/**
 * Connects at the first query and reconnects after connections are lost. It keeps the TLS mode that worked while it has
 * connections. When it has none or has failed to connect, it rereads the certificate files, and looks for the server that
 * accepts writes.
 *
 * A connection is checked each time it is handed out, for reads too. If it has stopped reaching the primary, all are replaced.
 */
export class Pool extends pg.Pool {
  readonly #url: string;
  readonly #timeoutMs: number;
  readonly #hasSeveralServers: boolean;
  readonly #isStamped: boolean;
  /** For each connection that has been used, the value of `#drops` at that time. */
  readonly #used = new WeakMap<pg.PoolClient, number>();
  #drops = 0;
  #attempts: readonly TlsAttempt[] | undefined;
  /** The URL of the server in use. */
  #server: Promise<string> | undefined;
  #isLocating = false;

  constructor(url: string, connectionsMax: number, timeoutMs: number, { isStamped = false } = {}) {
    super({ ...configOf(url, timeoutMs), max: connectionsMax, idleTimeoutMillis: idleTimeoutMs, Client });
    this.#isStamped = isStamped;
    this.#url = url;
    this.#timeoutMs = timeoutMs;
    this.#hasSeveralServers = serversOf(url).length > 1;
    this.on("error", () => undefined);
  }

  override connect(): Promise<pg.PoolClient>;
  override connect(callback: ConnectCallback): void;
  override connect(callback?: ConnectCallback): Promise<pg.PoolClient> | undefined {
    const connecting = this.#checkOut();
    if (callback === undefined) return connecting;
    connecting.then(
      (client) => callback(undefined, client, client.release),
      (error: Error) => callback(error, undefined, () => undefined),
    );
    return undefined;
  }

  async #checkOut(): Promise<pg.PoolClient> {
    for (;;) {
      const client = await (this.#hasSeveralServers ? this.#connectToWritable() : this.#connect(this.#url));
      const [usedAt, drops] = [this.#used.get(client), this.#drops];
      const isNew = usedAt === undefined;
      // A single address has no better server to offer than the one that a new connection reaches.
      const mayBeReadOnly = isNew && !needsWritable(this.#url);
      try {
        if (isNew || usedAt === drops) {
          const check = { timeoutMs: this.#timeoutMs, isStamped: this.#isStamped, mayBeReadOnly };
          await requirePrimary(client, this.#url, check);
          this.#used.set(client, drops);
          return client;
        }
      } catch (error) {
        if (drops === this.#drops) this.#dropAll();
        if (isNew) {
          client.release(true);
          throw error;
        }
      }
      client.release(true);
    }
  }

  /** Each connection is closed when its turn comes, without a check that might wait for a server that has vanished. */
  #dropAll(): void {
    this.#drops++;
    this.#attempts = undefined;
    if (!this.#isLocating) this.#server = undefined;
  }

  async #connectToWritable(): Promise<pg.PoolClient> {
    if (this.totalCount === 0 && !this.#isLocating) this.#server = undefined;
    this.#server ??= this.#locate();
    const server = this.#server;
    try {
      const url = await server;
      this.options.connectionString = withoutTlsParameters(url);
      return await this.#connect(url);
    } catch (error) {
      if (this.#server === server) this.#server = undefined;
      throw error;
    }
  }

  async #locate(): Promise<string> {
    this.#isLocating = true;
    try {
      const { client, url } = await connectToAny(this.#url, this.#timeoutMs);
      close(client);
      return url;
    } finally {
      this.#isLocating = false;
    }
  }

  async #connect(url: string): Promise<pg.PoolClient> {
    if (this.#attempts === undefined || this.totalCount === 0) this.#attempts = tlsAttempts(url);
    const attempts = this.#attempts;
    try {
      return await connectEitherWay(attempts, (ssl) => {
        this.#attempts = [ssl, ...attempts.filter((other) => other !== ssl)];
        this.options.ssl = ssl;
        return super.connect();
      });
    } catch (error) {
      this.#attempts = undefined;
      throw error;
    }
  }
}
