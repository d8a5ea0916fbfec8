/**
 * Typed client of the administration API. It retries during a manager failover and turns API errors into CLI errors.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { shellWord } from "@redoubt/shared";
import { createTRPCClient, httpBatchLink, splitLink, TRPCClientError } from "@trpc/client";
import superjson from "superjson";
import { databaseRefusal, findCluster, isRunning } from "./data-folder.ts";
import { CommandFailure } from "./failure.ts";
import { authorityOf, originsOf, tokenOf } from "./remote/credentials.ts";
import { currentConnection } from "./remote/options.ts";
import { type Call, RemoteTransport, UNCONFIRMED } from "./remote/transport.ts";

const REQUEST_LIMIT_MS = 60_000;
const TAKEOVER_MS = 10_000;
const TRY_AGAIN_MS = 100;
const CONNECTION_FAILURES = ["ECONNREFUSED", "ECONNRESET", "EPIPE", "UND_ERR_SOCKET"];

export type Administration = ReturnType<typeof createTRPCClient<AdministrationRouter>>;

/** An authenticated way to the manager. */
export interface Access {
  /** @param path below the root of the administration API: /trpc/… or /isolated/… */
  readonly send: (path: string, call?: Call) => Promise<Response>;
  /** The error text for a manager that does not answer. */
  readonly unreachable: (cause: string) => string;
}

function connect({ send }: Access): Administration {
  const fetch = (path: unknown, init: unknown): Promise<Response> => send(String(path), init as Call);
  const options = { url: "/trpc", transformer: superjson, fetch };
  const link = splitLink<AdministrationRouter>({
    condition: ({ type }) => type === "mutation",
    // The retries of `send` repeat the key, so the manager makes the change once.
    true: httpBatchLink({ ...options, maxItems: 1, headers: () => ({ "idempotency-key": randomUUID() }) }),
    false: httpBatchLink(options),
  });
  return createTRPCClient<AdministrationRouter>({ links: [link] });
}

/** Retries, because nothing listens for a moment during a manager failover or restart. */
async function fetchWithRetries(data: string, url: string, init: RequestInit): Promise<Response> {
  const startedAt = performance.now();
  for (let wasSent = false; ;) {
    try {
      return await fetch(url, { ...init, signal: AbortSignal.timeout(REQUEST_LIMIT_MS) });
    } catch (error) {
      const isOver = performance.now() - startedAt > TAKEOVER_MS || !isRunning(data);
      const { code = "" } = ((error as Error).cause ?? {}) as { code?: string };
      wasSent ||= code !== "ECONNREFUSED";
      if (isOver || !CONNECTION_FAILURES.includes(code))
        throw wasSent && init.method === "POST" ? new Error(`${(error as Error).message}. ${UNCONFIRMED}`) : error;
    }
    await pause(TRY_AGAIN_MS);
  }
}

const withToken = (token: string, { method = "GET", headers, body }: Call = {}) => ({
  method,
  headers: { ...headers, authorization: `Bearer ${token}` },
  ...(body !== undefined && { body }),
});

/** An API token replaces the data folder's token. */
function localAccess(folder: string, apiToken: string | undefined): Access {
  const { data, url, token } = findCluster(folder, apiToken);
  return {
    // A download has no time limit.
    send: (path, call) =>
      path.startsWith("/trpc/")
        ? fetchWithRetries(data, url + path, withToken(token, call))
        : fetch(url + path, withToken(token, call)),
    unreachable: (cause) =>
      databaseRefusal(data) ??
      `the configuration manager at ${url} is not responding (${cause}); if the cluster is stopped, start it with: redoubt up --data ${shellWord(data)}`,
  };
}

function accessOf(data: string): Access {
  const connection = currentConnection();
  if (connection.url === undefined) return localAccess(data, tokenOf(connection));
  const origins = originsOf(connection.url);
  const token = tokenOf(connection);
  if (token === undefined)
    throw new CommandFailure(
      "a remote cluster needs an API token: give --token-file, or set REDOUBT_API_TOKEN_FILE or REDOUBT_API_TOKEN",
      2,
    );
  const transport = new RemoteTransport(origins, authorityOf(connection));
  return {
    send: (path, call) => transport.send(path.startsWith("/trpc/") ? `/api${path}` : path, withToken(token, call)),
    unreachable: (cause) => `no valid answer from the administration API at ${origins.join(", ")} (${cause})`,
  };
}

/** Runs work against the cluster of a data folder, or the one that `--url` names. */
export async function administer<Value>(
  data: string,
  work: (administration: Administration, access: Access) => Promise<Value>,
): Promise<Value> {
  const access = accessOf(data);
  return explained(access, () => work(connect(access), access));
}

/** The API of that cluster, for a command that makes a single call. Its errors are those of `administer`. */
export function apiOf(data: string): Administration {
  const access = accessOf(data);
  const wrap = <Part extends object>(part: Part): Part =>
    new Proxy(part, {
      get: (_, name) => wrap(Reflect.get(part, name) as object),
      apply: (_, self, input) => explained(access, () => Reflect.apply(part as () => Promise<unknown>, self, input)),
    });
  return wrap(connect(access));
}

async function explained<Value>(access: Access, work: () => Promise<Value>): Promise<Value> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    throw new CommandFailure(explain(error, access), isUsage(error) ? 2 : 1);
  }
}

/** Input that the manager rejects is a usage error, like input that the command itself rejects. */
const isUsage = (error: unknown): boolean =>
  error instanceof TRPCClientError && (error.data as { code?: string } | null | undefined)?.code === "BAD_REQUEST";

function explain(error: unknown, access: Access): string {
  if (!(error instanceof TRPCClientError)) return error instanceof Error ? error.message : String(error);
  if (error.cause instanceof CommandFailure) return error.cause.message;
  if (error.data === undefined || error.data === null) return access.unreachable(error.message);
  return issuesIn(error.message) ?? error.message;
}

/** Input errors arrive as a list of issues; each names its field. */
function issuesIn(message: string): string | undefined {
  try {
    const issues = JSON.parse(message) as { path: (string | number)[]; message: string }[];
    return issues.map((issue) => `${issue.path.join(".")}: ${issue.message}`).join("; ");
  } catch {
    return undefined;
  }
}
