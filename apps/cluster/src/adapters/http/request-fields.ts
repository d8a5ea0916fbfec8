/** The header fields that the client API reads, and which of them may be repeated. Pure. */

/** Raw field values, trimmed. All properties are initialised, so that every request has the same shape. */
export class RequestFields {
  host: string | undefined = undefined;
  connection: string | undefined = undefined;
  contentLength: string | undefined = undefined;
  transferEncoding: string | undefined = undefined;
  expect: string | undefined = undefined;
  contentType: string | undefined = undefined;
  contentEncoding: string | undefined = undefined;
  authorization: string | undefined = undefined;
  idempotencyKey: string | undefined = undefined;
  forwardedFor: string | undefined = undefined;
  forwarded: string | undefined = undefined;
  origin: string | undefined = undefined;
  corsMethod: string | undefined = undefined;
  corsHeaders: string | undefined = undefined;
  methodOverride: string | undefined = undefined;
  ifMatch: string | undefined = undefined;
  ifNoneMatch: string | undefined = undefined;
  ifUnmodifiedSince: string | undefined = undefined;
  contentRange: string | undefined = undefined;
  webhookId: string | undefined = undefined;
  webhookTimestamp: string | undefined = undefined;
  webhookSignature: string | undefined = undefined;
  svixId: string | undefined = undefined;
  svixTimestamp: string | undefined = undefined;
  svixSignature: string | undefined = undefined;
  githubDelivery: string | undefined = undefined;
  stripeSignature: string | undefined = undefined;
  hubSignature: string | undefined = undefined;
  traceparent: string | undefined = undefined;
}

export interface KnownField {
  readonly key: keyof RequestFields;
  /** The canonical spelling, for error messages. */
  readonly name: string;
  /** Repeated lines form one list (RFC 9110 §5.3). Repeating any other field would make the request ambiguous. */
  readonly isList: boolean;
}

const KNOWN: readonly KnownField[] = [
  { key: "host", name: "Host", isList: false },
  { key: "connection", name: "Connection", isList: true },
  { key: "contentLength", name: "Content-Length", isList: false },
  { key: "transferEncoding", name: "Transfer-Encoding", isList: true },
  { key: "expect", name: "Expect", isList: true },
  { key: "contentType", name: "Content-Type", isList: false },
  { key: "contentEncoding", name: "Content-Encoding", isList: true },
  { key: "authorization", name: "Authorization", isList: false },
  { key: "idempotencyKey", name: "Idempotency-Key", isList: false },
  { key: "forwardedFor", name: "X-Forwarded-For", isList: true },
  { key: "forwarded", name: "Forwarded", isList: true },
  // Two origins are joined, and then match no allowed one.
  { key: "origin", name: "Origin", isList: true },
  { key: "corsMethod", name: "Access-Control-Request-Method", isList: true },
  { key: "corsHeaders", name: "Access-Control-Request-Headers", isList: true },
  { key: "methodOverride", name: "X-HTTP-Method-Override", isList: true },
  { key: "methodOverride", name: "X-HTTP-Method", isList: true },
  { key: "methodOverride", name: "X-Method-Override", isList: true },
  { key: "ifMatch", name: "If-Match", isList: true },
  { key: "ifNoneMatch", name: "If-None-Match", isList: true },
  { key: "ifUnmodifiedSince", name: "If-Unmodified-Since", isList: true },
  { key: "contentRange", name: "Content-Range", isList: true },
  // Only verified routes read these, and there a repeated one verifies nothing that a single one would not.
  { key: "webhookId", name: "Webhook-Id", isList: true },
  { key: "webhookTimestamp", name: "Webhook-Timestamp", isList: true },
  { key: "webhookSignature", name: "Webhook-Signature", isList: true },
  { key: "svixId", name: "Svix-Id", isList: true },
  { key: "svixTimestamp", name: "Svix-Timestamp", isList: true },
  { key: "svixSignature", name: "Svix-Signature", isList: true },
  { key: "githubDelivery", name: "X-GitHub-Delivery", isList: true },
  { key: "stripeSignature", name: "Stripe-Signature", isList: true },
  { key: "hubSignature", name: "X-Hub-Signature-256", isList: true },
  // A repeated one is invalid, and must be ignored instead of refused (W3C Trace Context).
  { key: "traceparent", name: "Traceparent", isList: true },
];

const BY_LENGTH: readonly (readonly KnownField[])[] = Array.from({ length: 32 }, (_, length) =>
  KNOWN.filter(({ name }) => name.length === length),
);

/** Finds the known field whose name is at `start` … `end`, ignoring case. The bytes must be a token. */
export function recogniseField(bytes: Uint8Array, start: number, end: number): KnownField | undefined {
  const length = end - start;
  if (length >= BY_LENGTH.length) return undefined;
  for (const field of BY_LENGTH[length] as readonly KnownField[]) {
    let at = 0;
    // Among token characters, setting this bit only folds the case of letters, for the names used here.
    while (at < length && ((bytes[start + at] as number) | 0x20) === (field.name.charCodeAt(at) | 0x20)) at++;
    if (at === length) return field;
  }
  return undefined;
}

const TOKEN = /^[!#$%&'*+.^_`|~0-9A-Za-z-]$/;
const IS_TOKEN: Uint8Array = Uint8Array.from({ length: 256 }, (_, code) =>
  TOKEN.test(String.fromCharCode(code)) ? 1 : 0,
);

/** The index of the first non-token byte at or after `start` (RFC 9110 §5.6.2). */
export function endOfToken(bytes: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && IS_TOKEN[bytes[at] as number] === 1) at++;
  return at;
}
