/** The header fields that the client API reads, and which of them may be repeated. Pure. */
import type { HttpProblem } from "./http-problems.ts";

const NAMES = {
  host: "Host",
  contentLength: "Content-Length",
  transferEncoding: "Transfer-Encoding",
  expect: "Expect",
  contentType: "Content-Type",
  contentEncoding: "Content-Encoding",
  authorization: "Authorization",
  idempotencyKey: "Idempotency-Key",
  forwardedFor: "X-Forwarded-For",
  forwarded: "Forwarded",
  origin: "Origin",
  corsMethod: "Access-Control-Request-Method",
  corsHeaders: "Access-Control-Request-Headers",
  methodOverride: "X-HTTP-Method-Override",
  ifMatch: "If-Match",
  ifNoneMatch: "If-None-Match",
  ifUnmodifiedSince: "If-Unmodified-Since",
  contentRange: "Content-Range",
  webhookId: "Webhook-Id",
  webhookTimestamp: "Webhook-Timestamp",
  webhookSignature: "Webhook-Signature",
  svixId: "Svix-Id",
  svixTimestamp: "Svix-Timestamp",
  svixSignature: "Svix-Signature",
  githubDelivery: "X-GitHub-Delivery",
  stripeSignature: "Stripe-Signature",
  hubSignature: "X-Hub-Signature-256",
  traceparent: "Traceparent",
} as const;

type Key = keyof typeof NAMES;

/** Raw field values, trimmed. */
export type RequestFields = { [Each in Key]?: string | undefined };

const KEYS: ReadonlyMap<string, Key> = new Map([
  ...(Object.keys(NAMES) as Key[]).map((key) => [NAMES[key].toLowerCase(), key] as const),
  ["x-http-method", "methodOverride"],
  ["x-method-override", "methodOverride"],
]);

/**
 * Repeating one of these makes a request ambiguous, and `node:http` would silently use the first. The lines of any other field
 * form one list (RFC 9110 §5.3). Two origins then match no allowed one, and two trace parents are ignored as invalid.
 */
const SINGLE: ReadonlySet<Key> = new Set(["host", "contentType", "authorization", "idempotencyKey"]);

/** @param raw names and values in turn, as in `rawHeaders` */
export function readFields(raw: readonly string[]): RequestFields | HttpProblem {
  const fields: RequestFields = {};
  for (let at = 0; at < raw.length; at += 2) {
    const key = KEYS.get((raw[at] as string).toLowerCase());
    if (key === undefined) continue;
    const before = fields[key];
    if (before !== undefined && SINGLE.has(key))
      return { name: "malformed-request", field: NAMES[key], expected: "one", got: "two" };
    fields[key] = before === undefined ? raw[at + 1] : `${before}, ${raw[at + 1]}`;
  }
  return fields;
}

/** Trailers are not used, so a field that would change a request's meaning must not be ignored there. */
export function trailerProblem(raw: readonly string[]): HttpProblem | undefined {
  const keys = raw.map((name, at) => (at % 2 === 0 ? KEYS.get(name.toLowerCase()) : undefined));
  const key = keys.find((each) => each !== undefined && each !== "traceparent");
  return key && { name: "malformed-request", field: NAMES[key], expected: "in the header", got: "a trailer" };
}
