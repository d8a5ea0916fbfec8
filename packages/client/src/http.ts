/**
 * One HTTP exchange with the protected service over keep-alive connections. It follows no redirects; retries are in
 * client.ts.
 */
import { Agent, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { LIMITS } from "@redoubt/shared";

export interface Endpoint {
  readonly origin: URL;
  readonly key: string | undefined;
  readonly localAddress: string | undefined;
  readonly agent: Agent;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bodyText: string;
}

/** The format that the service accepts for a key or token. */
const KEY = /^[\x21-\x7e]{1,8192}$/;
/** The maximum delay of a Node.js timer; a longer one fires immediately. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** Problem documents and the envelope of a reply need a little more than the reply itself. */
const ANSWER_BYTES_MAX = 2 * LIMITS.replyBytesMax;

/** Throws RangeError naming the option at fault: `url` must be http, without path, query or credentials. */
export function openEndpoint(options: {
  readonly url: string;
  readonly key?: string | undefined;
  readonly localAddress?: string | undefined;
  readonly connectionsMax: number;
}): Endpoint {
  const { url, key, localAddress, connectionsMax } = options;
  const origin = URL.canParse(url) ? new URL(url) : undefined;
  // Any other URL component would make these differ.
  if (origin?.protocol !== "http:" || origin.href !== `${origin.origin}/`)
    throw new RangeError(`url is ${JSON.stringify(url)}, expected http://<address>:<port>`);
  if (key !== undefined && !KEY.test(key))
    throw new RangeError("key is not 1 to 8192 visible ASCII characters, expected a client key or a token");
  if (!Number.isInteger(connectionsMax) || connectionsMax < 1)
    throw new RangeError(`connectionsMax is ${connectionsMax}, expected 1 or more`);
  const agent = new Agent({ keepAlive: true, maxSockets: connectionsMax, scheduling: "lifo" });
  return { origin, key, localAddress, agent };
}

/**
 * Sends GET without `body`, else POST. Resolves with any response; rejects on a connection failure, a timeout (ms) or
 * an oversized response.
 */
export function exchange(
  { origin, key, localAddress, agent }: Endpoint,
  path: string,
  body: string | undefined,
  headers: Readonly<Record<string, string>>,
  limitMs: number,
): Promise<HttpAnswer> {
  const waitMs = Math.min(TIMER_MS_MAX, Math.max(1, Math.ceil(limitMs)));
  const signal = AbortSignal.timeout(waitMs);
  return new Promise((resolve, reject) => {
    // An abort error does not include the reason.
    const fail = (error: unknown): void =>
      reject(signal.aborted ? new Error(`no response within ${waitMs} ms`, { cause: error }) : error);
    const sent = request(
      {
        // An IPv6 address has brackets in a URL only.
        host: origin.hostname.replace(/^\[|\]$/g, ""),
        port: origin.port === "" ? 80 : Number(origin.port),
        method: body === undefined ? "GET" : "POST",
        path,
        agent,
        signal,
        headers: {
          ...(key === undefined ? {} : { authorization: `Bearer ${key}` }),
          ...(body === undefined
            ? {}
            : { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
          ...headers,
        },
        ...(localAddress === undefined ? {} : { localAddress }),
      },
      (response) => readAnswer(response).then(resolve, fail),
    );
    sent.on("error", fail);
    sent.end(body);
  });
}

async function readAnswer(response: IncomingMessage): Promise<HttpAnswer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > ANSWER_BYTES_MAX) throw new Error(`response is larger than ${ANSWER_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    bodyText: Buffer.concat(chunks).toString("utf8"),
  };
}
