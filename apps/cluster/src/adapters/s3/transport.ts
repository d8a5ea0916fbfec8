/**
 * Sends the SDK's requests like other outbound HTTP, so that the proxy settings apply. A response is read whole, which makes the SDK
 * retry a download that breaks off.
 */
import { Readable } from "node:stream";
import type { StorageOptions } from "./index.ts";

/** Bytes in each request of an upload or download. An S3 object has at most 10 000 such parts. @limit Backups */
export const S3_PART_BYTES = 16 * 1024 * 1024;
/** Silence of the S3 server after which a request is repeated. @limit Backups */
const S3_SILENCE_MS = 60_000;
/** Deletions outlast an interruption, so they must not take long. */
const DELETE_MS = 10_000;
const SLICE_BYTES = 64 * 1024;

interface SignedRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Readonly<Record<string, string | null>>;
  readonly headers: Record<string, string>;
  readonly body?: string | Uint8Array;
}

interface Answer {
  readonly response: { statusCode: number; headers: Record<string, string>; body: Readable };
}

/** As in the signature, which encodes more characters than encodeURIComponent does. */
const encode = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

/** The timeout starts again with each slice, so a slow link is not mistaken for a silent server. */
function* slicesOf(body: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0; at < body.length; at += SLICE_BYTES) yield body.subarray(at, at + SLICE_BYTES);
}

async function send(request: SignedRequest, { dispatcher, signal }: StorageOptions): Promise<Answer> {
  const { method, protocol, hostname, port, path, query = {}, headers, body = null } = request;
  const search = Object.entries(query).map(([name, value]) => `${encode(name)}=${encode(value ?? "")}`);
  const answer = await (await dispatcher()).request({
    origin: `${protocol}//${hostname}${port ? `:${port}` : ""}`,
    path: search.length === 0 ? path : `${path}?${search.join("&")}`,
    method,
    headers,
    body: body instanceof Uint8Array ? Readable.from(slicesOf(body)) : body,
    signal: method === "DELETE" ? AbortSignal.timeout(DELETE_MS) : signal,
    headersTimeout: S3_SILENCE_MS,
    bodyTimeout: S3_SILENCE_MS,
  });
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of answer.body as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > S3_PART_BYTES) throw new Error(`the server's answer exceeds ${S3_PART_BYTES} bytes`);
    pieces.push(piece);
  }
  const received = Object.fromEntries(Object.entries(answer.headers).map(([name, value]) => [name, String(value)]));
  return { response: { statusCode: answer.statusCode, headers: received, body: Readable.from(pieces) } };
}

export const transportOf = (options: StorageOptions) => ({
  handle: (request: SignedRequest): Promise<Answer> =>
    send(request, options).catch((error: unknown) => {
      // The SDK retries by name, and knows only the codes of Node.js's own client.
      if (/^UND_ERR_(SOCKET|\w+_TIMEOUT|RES_CONTENT_LENGTH_MISMATCH)$/.test(String((error as { code?: unknown }).code)))
        throw Object.assign(new Error((error as Error).message), { name: "TimeoutError" });
      throw error;
    }),
});
