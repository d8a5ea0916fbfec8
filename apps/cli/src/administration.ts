/**
 * Typed client of the administration API. It retries during a manager failover and turns API errors into CLI errors.
 */
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { shellWord } from "@redoubt/shared";
import { createTRPCClient, httpBatchLink, TRPCClientError } from "@trpc/client";
import superjson from "superjson";
import { type Access, findCluster, isRunning } from "./data-folder.ts";
import { readEnvironment } from "./env.ts";
import { CommandFailure } from "./failure.ts";

const REQUEST_LIMIT_MS = 60_000;
const TAKEOVER_MS = 10_000;
const TRY_AGAIN_MS = 100;

export type Administration = ReturnType<typeof createTRPCClient<AdministrationRouter>>;

export function connect(access: Access): Administration {
  return createTRPCClient<AdministrationRouter>({
    links: [
      httpBatchLink({
        url: `${access.url}/trpc`,
        transformer: superjson,
        headers: { authorization: `Bearer ${access.token}` },
        fetch: (input, init) => fetchPatiently(access.data, String(input), init as RequestInit),
      }),
    ],
  });
}

/** Retries, because nothing listens for a moment during a manager failover or restart. */
async function fetchPatiently(data: string, url: string, init: RequestInit): Promise<Response> {
  const startedAt = performance.now();
  for (;;) {
    try {
      return await fetch(url, { ...init, signal: AbortSignal.timeout(REQUEST_LIMIT_MS) });
    } catch (error) {
      const isOver = performance.now() - startedAt > TAKEOVER_MS || !isRunning(data);
      if (isOver || !mayRepeat(error, init.method)) throw error;
    }
    await new Promise((resume) => setTimeout(resume, TRY_AGAIN_MS));
  }
}

/** A refused connection had no effect. An interrupted call may have had one, so only reads are retried. */
function mayRepeat(error: unknown, method = "GET"): boolean {
  const { code } = ((error as Error).cause ?? {}) as { code?: string };
  return code === "ECONNREFUSED" || (method === "GET" && (code === "ECONNRESET" || code === "UND_ERR_SOCKET"));
}

/** An API token in the environment replaces the data folder's token; with a URL too, no data folder is needed. */
function accessOf(data: string): Access {
  const { apiToken, apiUrl } = readEnvironment();
  if (apiToken === undefined) return findCluster(data);
  if (apiUrl === undefined) return findCluster(data, apiToken);
  return { data, url: `${new URL(apiUrl).origin}/api`, token: apiToken };
}

/** Runs work against the cluster of a data folder. */
export async function administer<Value>(
  data: string,
  work: (administration: Administration, access: Access) => Promise<Value>,
): Promise<Value> {
  const access = accessOf(data);
  try {
    return await work(connect(access), access);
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
  if (error.data === undefined || error.data === null) {
    return `the configuration manager at ${access.url} is not responding (${error.message}); if the cluster is stopped, start it with: redoubt up --data ${shellWord(access.data)}`;
  }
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
