/**
 * Turns a provider's webhook into the request that adds it to the outbox (ADR 0047). The signature is the only credential, so a
 * forgery is refused before the core sees it, and no block or sanction concerns these routes.
 */
import { createHash } from "node:crypto";
import {
  EFFECT_LIMITS,
  type EffectContract,
  isKeptAt,
  keptFieldsOf,
  type OutboxOperation,
  type RouteVerification,
  receiptOf,
} from "@redoubt/application/internal";
import { type AdmitRequest, problemResponse } from "@redoubt/protocol";
import { canonicalJson, LIMITS, OUTBOX_PRINCIPAL, type WebhookSecretsMessage } from "@redoubt/shared";
import type { Answer } from "../../../adapters/http/http-problems.ts";
import type { HttpRequest } from "../../../adapters/http/message-stream.ts";
import type { Selection } from "../../../adapters/http/strict-json.ts";
import { verifyWebhook } from "../../../adapters/webhook/signatures.ts";
import type { OwnRoute } from "../../../applications/routes/route-table.ts";
import type { ServedContract } from "../../../applications/served-contract.ts";
import { invalidInput, mediaTypeProblem, type ParsedInput, parseBody, tooLarge } from "../request-input.ts";
import { withPublicUrl } from "./route-input.ts";
import type { Route } from "./routes.ts";
import { WebhookRefusals } from "./webhook-refusals.ts";

export const RECEIVE_OPERATION: OutboxOperation = "$outbox-receive";
/** Copies of a webhook within this time are one request, so that replaying it costs the cluster nothing. */
const COPIES_MS = 10_000;
const TOO_LARGE = "The event is too large to be stored.";
const PROBLEMS = { 400: "malformed-request", 413: "too-large", 415: "unsupported-media-type" } as const;

export type Receipt = Pick<AdmitRequest, "clientId" | "operation" | "key" | "inputText">;

const problemOf = ({ problem }: Extract<ParsedInput, { ok: false }>): Answer =>
  problemResponse(PROBLEMS[problem.status], problem);

/** Body of an incoming webhook, including what its schema drops. GitHub sends up to 25 MB. @limit Sizes */
const WEBHOOK_BYTES_MAX = 25 * 1024 * 1024;

export const webhookBytesMax = (found: Route): number | undefined =>
  found.kind === "own" && found.route.verify ? WEBHOOK_BYTES_MAX : undefined;

/** What counts towards a sender's share of the cluster. Of a webhook, no more than an effect's size goes beyond the regulator. */
export const chargedPart = (route: OwnRoute | undefined, body: Buffer): Buffer =>
  route?.verify ? body.subarray(0, LIMITS.effectBytesMax) : body;

/** What the operation's input keeps of a body, and the ID of Stripe's events. */
function selectionOf(
  { rules, scheme }: EffectContract,
  { bodyField }: OwnRoute,
  toInput: (body: unknown) => unknown,
): Selection {
  const input = keptFieldsOf(rules);
  const kept = bodyField === undefined ? input : (input.field(bodyField) ?? input);
  return {
    kept: { ...kept, field: (name) => kept.field(name) ?? (scheme === "stripe" && name === "id" ? kept : undefined) },
    isKeptAt(body) {
      const isKept = isKeptAt(rules, toInput(body));
      return (path) => isKept(bodyField === undefined ? path : [bodyField, ...path]);
    },
  };
}

interface Delivery extends Pick<HttpRequest, "fields"> {
  readonly signedId: string | undefined;
  readonly body: Buffer;
  readonly event: unknown;
}

/** What is the same in every delivery of an event, and in no other event. Undefined if the provider sent nothing of the kind. */
function eventIdOf({ scheme, identifyBy }: RouteVerification, { signedId, fields, body, event }: Delivery) {
  if (scheme !== "github") {
    const id = scheme === "stripe" ? (event as { readonly id?: unknown } | null)?.id : signedId;
    return typeof id === "number" || (typeof id === "string" && id !== "") ? `id ${id}` : undefined;
  }
  // GitHub does not sign its ID. The body counts too, so that a replay under a forged ID cannot displace another event.
  const digest = `body ${createHash("sha256").update(body).digest("hex")}`;
  if (identifyBy === "body") return digest;
  return fields.githubDelivery ? `${digest} ${fields.githubDelivery}` : undefined;
}

export class IncomingWebhooks {
  readonly refusals = new WebhookRefusals();
  readonly #current: () => ServedContract;
  /** Only in memory. The manager sends them to each new process. */
  #secrets: WebhookSecretsMessage | undefined;

  constructor(current: () => ServedContract) {
    this.#current = current;
  }

  take(secrets: WebhookSecretsMessage): void {
    for (const { name, secret } of secrets.secrets)
      if (!this.#secrets?.secrets.some((known) => known.name === name && known.secret === secret))
        this.refusals.secretChanged(name);
    this.#secrets = secrets;
  }

  get secretsVersion(): number {
    return this.#secrets?.version ?? 0;
  }

  /** The request for the core, or the answer that refuses the webhook. */
  receive(
    route: OwnRoute,
    verify: RouteVerification,
    { fields, body }: HttpRequest,
    publicUrl: string,
  ): Receipt | Answer {
    const { scheme, secret: name, toleranceSeconds = EFFECT_LIMITS.toleranceSeconds } = verify;
    const { contract, routes, validateValue } = this.#current();
    const queue = contract.effects?.[name];
    const now = Date.now();
    const refuse = (answer: Answer, cause: string): Answer => {
      this.refusals.refused(name, answer.status, cause, now);
      return answer;
    };
    const known = this.#secrets?.secrets.filter((each) => each.name === name && now < (each.until ?? Infinity)) ?? [];
    if (!queue || known.length === 0) {
      const detail = "The signing secret of this webhook is not set, or has not been loaded yet.";
      return refuse(problemResponse("not-ready", { detail, retryAfterSeconds: 5 }), detail);
    }
    if (body === "too-large") return refuse(problemOf(tooLarge(WEBHOOK_BYTES_MAX)), "The body is too large.");
    const secrets = known.map(({ secret }) => secret);
    const signed = verifyWebhook({ scheme, secrets, toleranceSeconds, now }, fields, body);
    if (!signed.ok) return refuse(problemResponse("unauthenticated", { detail: signed.error }), signed.error);
    const toInput = (value: unknown): unknown => {
      const sent = route.bodyField === undefined ? value : { [route.bodyField]: value };
      return withPublicUrl(sent, routes.publicUrlFieldsOf(route.operation), publicUrl);
    };
    const parsed = mediaTypeProblem(fields) ?? parseBody(body, selectionOf(queue, route, toInput));
    if (!parsed.ok)
      return refuse(problemOf(parsed), parsed.problem.status === 413 ? TOO_LARGE : "The body cannot be read as JSON.");
    const event = toInput(parsed.value);
    const problems = validateValue(route.operation, event);
    if (problems.length > 0)
      return refuse(problemOf(invalidInput(problems)), "The event does not match the operation's input schema.");
    const eventId = eventIdOf(verify, { signedId: signed.value, fields, body, event: parsed.value });
    if (eventId === undefined) {
      const detail = `${scheme === "github" ? "The header X-GitHub-Delivery" : "The field id"} is required, to tell a new event from a repeated one.`;
      return refuse(problemResponse("malformed-request", { detail }), detail);
    }
    const receipt = receiptOf(contract, queue, eventId, event);
    if (!receipt.ok) {
      const detail = `The event cannot be stored: ${receipt.error}.`;
      return refuse(problemResponse("too-large", { detail }), TOO_LARGE);
    }
    this.refusals.accepted(name, now);
    const inputText = canonicalJson({ ...receipt.value, nonce: String(Math.floor(now / COPIES_MS)) });
    const key = createHash("sha256").update(inputText).digest("hex");
    return { clientId: OUTBOX_PRINCIPAL, operation: RECEIVE_OPERATION, key, inputText };
  }
}
