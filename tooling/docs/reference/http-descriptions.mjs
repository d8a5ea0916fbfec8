/** The prose of docs/reference/http.md. The generator fails when the source has a route, header or problem type that is missing here. */

/** @type {Record<string, [request: string, meaning: string]>} by the path or prefix in the source */
export const ROUTES = {
  "/v1/operations/": [
    "POST /v1/operations/{name}",
    "Runs an operation. The body is its input as JSON. A success is 200 with the operation's reply.",
  ],
  "/v1/requests/": [
    "GET /v1/requests/{id}",
    "Returns the state of a request. Only the client that sent it may ask; any other gets 404.",
  ],
  "/v1/openapi.json": ["GET /v1/openapi.json", "The OpenAPI 3.1 description of the active application. Needs no key."],
  "/healthz": ["GET /healthz", "Liveness check: 200 whenever the traffic regulator responds. Needs no key."],
  "/readyz": [
    "GET /readyz",
    "Readiness check: 200 if the regulator is ready for requests, otherwise 503. Needs no key.",
  ],
};

/** @type {Record<string, string>} */
export const REQUEST_HEADERS = {
  Authorization:
    "`Bearer` and a client key, or an end user's token. Operations that allow anonymous callers need none.",
  Traceparent: "The caller's span, for [distributed tracing](../operate/tracing.md). An invalid value is ignored.",
  "Idempotency-Key":
    "Makes a retry safe: requests of one client with the same key take effect at most once. Visible ASCII characters. Without it, every attempt is a new request.",
  "Content-Type": "`application/json`. The charset, if given, must be UTF-8.",
  "Content-Length": "Size of the body. Cannot be combined with `Transfer-Encoding`.",
  "Transfer-Encoding": "Only `chunked` is supported.",
  "Content-Encoding": "Compressed bodies are not supported and get 415.",
  Host: "Required in HTTP/1.1. It is never used to build links.",
  Expect: "Only `100-continue` is supported.",
  "X-Forwarded-For": "The client's address. Used only from a proxy that `redoubt up --trust-proxy` names.",
  Forwarded: "The same, in the form of RFC 7239.",
  Origin: "CORS: compared with the contract's `cors.origins`.",
  "Access-Control-Request-Method": "CORS preflight.",
  "Access-Control-Request-Headers": "CORS preflight.",
  "X-HTTP-Method-Override":
    "Not supported: any method but the request's own gets 400. So it does in `X-HTTP-Method` and `X-Method-Override`.",
  "If-Match": "Replies have no entity tags, so it gets 412, except for `*` on a `GET`.",
  "If-None-Match": "`*` gets 412 on any method but `GET` and `HEAD`. Otherwise the request is executed.",
  "If-Unmodified-Since": "Gets 412 on any method but `GET` and `HEAD`.",
  "Content-Range": "Partial writes are not supported and get 400.",
  "Webhook-Id":
    "On a [verified route](../develop/providers.md#incoming-webhooks) with Standard Webhooks: the event's ID.",
  "Webhook-Timestamp": "On such a route: the time of this delivery, in seconds since 1970.",
  "Webhook-Signature": "On such a route: the signatures.",
  "Svix-Id": "Svix's name for `Webhook-Id`.",
  "Svix-Timestamp": "Svix's name for `Webhook-Timestamp`.",
  "Svix-Signature": "Svix's name for `Webhook-Signature`.",
  "X-GitHub-Delivery": "On a verified route that identifies GitHub's events by delivery: the event's ID.",
  "Stripe-Signature": "On a verified route with Stripe's scheme: the time and the signatures.",
  "X-Hub-Signature-256": "On a verified route with GitHub's scheme: the signature.",
};

/** @type {Record<string, string>} */
export const RESPONSE_HEADERS = {
  "Redoubt-Next":
    "With a [CSV reply](../develop/routes.md#csv) that has more rows: the next page's cursor, percent-encoded.",
  "Redoubt-Reference": "With a 403 to a sanctioned caller: the ID of the request that caused the sanction.",
  "Redoubt-Request-Id":
    "The request's ID, for `GET /v1/requests/{id}`, `redoubt request show` and the console's search. Absent if the request was refused before admission.",
  "Idempotent-Replayed": "`true` if this is the stored reply to an earlier request with the same `Idempotency-Key`.",
  "Retry-After": "Seconds to wait before retrying or polling.",
  Location: "With 202 for a held request: the URL to poll.",
  Allow: "With 405: the methods that the path supports.",
  "WWW-Authenticate": "With 401: the authentication scheme.",
};

const RETRY = "Wait for `Retry-After`, then retry with the same key.";

/** @type {Record<string, [meaning: string, action: string]>} */
export const PROBLEMS = {
  "malformed-request": [
    "The HTTP message or its JSON is invalid, or the input does not match the operation's schema.",
    "Fix the fields that `errors` lists.",
  ],
  "encryption-required": [
    "The cluster has a TLS certificate, and plain HTTP came from another machine that is not a trusted proxy.",
    "Use `https://`.",
  ],
  unauthenticated: [
    "The client key or user token is missing, unknown, expired or revoked.",
    "Send a valid key, or log in again.",
  ],
  forbidden: ["The caller has none of the roles that the operation allows.", "Use a client that has such a role."],
  rejected: [
    "The request was quarantined, a screening rule rejects it, or its caller or address is blocked. `detail` says what happened and `until` when a [sanction](../security/sanctions.md) ends. No check, rule or signature is named.",
    "Do not retry. Give an operator the `reference` or the `requestId`; they can release the request or lift the block.",
  ],
  paused: [
    "This operation is [paused](../security/sanctions.md#sanctions) for this end user, whose inputs made it fail repeatedly. Other operations work.",
    "Wait until the time in `until`, or give an operator the `reference`.",
  ],
  "origin-not-allowed": [
    "A CORS preflight came from an origin that the contract does not list.",
    "Add the origin to the contract's `cors.origins`.",
  ],
  "unknown-operation": [
    "The active application has no operation of this name.",
    "Check the name in `/v1/openapi.json`.",
  ],
  "not-found": ["No route matches the path.", "Check the path."],
  "unknown-request": [
    "The regulator does not know this request ID, no longer has it, or it belongs to another client.",
    "Check the ID and the client key. To get a lost reply, resend the request with its `Idempotency-Key`.",
  ],
  "method-not-allowed": ["The path exists, but not with this method.", "Use a method from the `Allow` header."],
  "request-timeout": [
    "The headers or the body arrived too slowly. Nothing was executed.",
    "Retry on a new connection.",
  ],
  cancelled: [
    "An administrator cancelled the request while it was pending. Nothing was changed.",
    "Do not retry with the same key. A request with a new key is a new request.",
  ],
  "key-expired": [
    "This request was first sent before the idempotency window, so its reply is no longer available. It was not executed again.",
    "Read the application's state to learn the outcome. Use a new key only for a new request.",
  ],
  "too-large": ["The body exceeds `inputBytesMax`.", "Send a smaller body."],
  "target-too-long": ["The request line exceeds `headerBytesMax`.", "Shorten the path or the query string."],
  "unsupported-media-type": [
    "The body is not declared as UTF-8 JSON, or it is compressed.",
    "Send uncompressed `application/json`.",
  ],
  "precondition-failed": [
    "The request has a condition, such as `If-Match`, that Redoubt cannot evaluate. It was not executed.",
    "Remove the header, and put the condition into the operation's input.",
  ],
  "expectation-failed": ["`Expect` has a value other than `100-continue`.", "Remove the header."],
  duplicate: [
    "The request would create an object that exists or store a unique value twice, and the operation has no refusal for that. `objectType` and `constraint` name what it conflicts with, and `constraintKind` is `key` or `unique`. Nothing was changed.",
    "Do not retry unchanged. Remove the duplicate, and use a new key.",
  ],
  invariant: [
    "The request would violate an invariant, and the operation has no refusal for that. `objectType` and `constraint` name the invariant, and `constraintKind` is `overlap`, `transition`, `immutable` or `predicate`. Nothing was changed.",
    "Do not retry unchanged. Correct the request, and use a new key.",
  ],
  "key-reused": [
    "The client has already used this `Idempotency-Key` with another operation or input.",
    "Use a new key for a new request. A retry must have the same input.",
  ],
  "limit-exceeded": [
    "Running the request would exceed a limit, such as the size of an object or of the reply. Nothing was changed; `detail` names the limit.",
    "Do not retry unchanged. Ask for less, for example a smaller page.",
  ],
  "quota-used-up": ["Rate limit: the caller has used up its quota of requests for the idempotency window.", RETRY],
  "too-many-requests": [
    "This caller has used its share of a busy cluster or has too many requests in flight, too many connections are waiting for this request, or a screening rule would hold it and the review queue is full.",
    `${RETRY} Send fewer requests at once.`,
  ],
  "rate-limited": [
    "Rate limit: the rate of a screening rule or of `redoubt load set` is exceeded, or an end user's address has too many failed logins, password checks or concurrent requests.",
    RETRY,
  ],
  "header-too-large": [
    "The request line and headers together exceed `headerBytesMax`.",
    "Send fewer or smaller headers.",
  ],
  "application-fault": [
    "The application's handler threw an error, or, in a development cluster, an acceptance test failed. Nothing was changed.",
    "Report the `requestId` to the developers. `detail` says whether the same key will work once the application is fixed.",
  ],
  "too-many-attempts": [
    "Too many attempts were interrupted through nobody's fault, for example on an overloaded cluster. Nothing was changed, and the client is not blamed.",
    "Send the request later with a new key, or in smaller parts.",
  ],
  "unreadable-reply": [
    "The request took effect, but its stored reply cannot be decoded.",
    "Do not resend it with a new key. Report the `requestId` to an operator.",
  ],
  "not-implemented": [
    "The HTTP method or transfer coding is not supported.",
    "Use a supported one; `errors` lists them.",
  ],
  "not-ready": [
    "The traffic regulator is starting, stopping or failing over, its disk is full, or it cannot check user tokens at the moment. This attempt was not admitted.",
    RETRY,
  ],
  "below-quorum": [
    "Too few state replicas or state masters are reachable to form a quorum, so no request can be committed. Nothing acknowledged is lost. With a `requestId`, the request was admitted and may still take effect; without one, this attempt was not admitted.",
    `${RETRY} An operator must bring the servers back; \`redoubt status\` shows which are down.`,
  ],
  overloaded: [
    "Backpressure: the cluster has too many pending requests or connections, or answered none while this one waited. This attempt was not admitted.",
    `${RETRY} Use exponential backoff.`,
  ],
  withheld: [
    "The request had no effect, and the client is not blamed. Usually the circuit breaker is open because an acceptance test is failing for legitimate requests.",
    `${RETRY} If \`detail\` says that the key cannot be used again, use a new one.`,
  ],
  "outcome-unknown": [
    "Timeout: the request did not finish in time, or the regulator stopped while it was pending. It may still take effect.",
    "Retry with the same key, never with a new one, or poll `GET /v1/requests/{id}`.",
  ],
  "version-not-supported": ["The request is neither HTTP/1.1 nor HTTP/1.0.", "Use HTTP/1.1."],
};
