/**
 * A plain HTTP client with a configurable source address. The tests avoid the project's own client, so that they do not
 * share its bugs.
 */
import { randomUUID } from "node:crypto";
import { Agent, type IncomingHttpHeaders, request } from "node:http";
import { Agent as SecureAgent, request as requestSecurely } from "node:https";
import { pause } from "./wait.ts";

/** Parsed output, whose shape the tests assert. */
export type Json = ReturnType<typeof JSON.parse>;

const agent = new Agent({ keepAlive: true, maxSockets: 256 });
const secureAgent = new SecureAgent({ keepAlive: true });

export interface Reply {
  status: number;
  headers: IncomingHttpHeaders;
  text: string;
  /** undefined if the body is not JSON */
  json: Json;
}

export interface Caller {
  url: string;
  key: string;
  localAddress?: string;
  /** for an https url */
  secure?: { ca: string; servername: string };
}

/** Sends one request, without retries. */
export function send(
  { url, key, localAddress, secure }: Caller,
  path: string,
  {
    method = "POST",
    body = "",
    headers = {},
    limitMs = 15_000,
  }: { method?: string; body?: string; headers?: Record<string, string>; limitMs?: number } = {},
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const begin = secure ? requestSecurely : request;
    const sent = begin(
      `${url}${path}`,
      {
        method,
        agent: secure ? secureAgent : agent,
        ...secure,
        signal: AbortSignal.timeout(limitMs),
        headers: {
          authorization: `Bearer ${key}`,
          ...(body === "" ? {} : { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
          ...headers,
        },
        ...(localAddress === undefined ? {} : { localAddress }),
      },
      (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk) => chunks.push(chunk));
        response.once("error", reject);
        response.once("end", () => {
          const text = Buffer.concat(chunks).toString("utf8");
          resolve({ status: response.statusCode ?? 0, headers: response.headers, text, json: parse(text) });
        });
      },
    );
    sent.on("error", reject);
    sent.end(body);
  });
}

function parse(text: string) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Calls one operation, with or without an idempotency key. */
export const call = (caller: Caller, operation: string, input: unknown, idempotencyKey?: string) =>
  send(caller, `/v1/operations/${operation}`, {
    body: JSON.stringify(input),
    headers: idempotencyKey === undefined ? {} : { "idempotency-key": idempotencyKey },
  });

/** Only a load balancer sends 502, when its connection to a regulator breaks. */
const REPEATED = new Set([429, 502, 503, 504]);

/**
 * Retries one operation with the same idempotency key until the response is not retryable.
 * @returns rejects when the deadline passes or the signal comes first
 */
export async function callUntilAnswered(
  caller: Caller,
  operation: string,
  input: unknown,
  options: { idempotencyKey?: string; deadlineMs?: number; signal?: AbortSignal; onRetry?(cause: string): void } = {},
): Promise<Reply & { attempts: number }> {
  const { idempotencyKey = randomUUID(), deadlineMs = 30_000, signal } = options;
  const deadline = performance.now() + deadlineMs;
  let last = "";
  for (let attempts = 1; ; attempts++) {
    signal?.throwIfAborted();
    try {
      const reply = await call(caller, operation, input, idempotencyKey);
      if (!REPEATED.has(reply.status)) return { ...reply, attempts };
      last = `${reply.status} ${reply.text.slice(0, 200)}`;
    } catch (error) {
      last = error instanceof Error ? error.message : String(error);
    }
    if (performance.now() > deadline) {
      throw new Error(`${operation} ${JSON.stringify(input)}: no answer after ${attempts} attempts, last: ${last}`);
    }
    options.onRetry?.(last);
    await pause(Math.min(500, 20 * attempts));
  }
}

export function closeConnections() {
  agent.destroy();
  secureAgent.destroy();
}
