/**
 * Turns a provider's webhook into the request that adds it to the outbox (ADR 0047). The signature is the only credential, so a
 * forgery is refused before the core sees it, and no block or sanction concerns these routes.
 */
import { createHash } from "node:crypto";
import { EFFECT_LIMITS, type OutboxOperation, type RouteVerification, receiptOf } from "@redoubt/application";
import { type AdmitRequest, problemResponse } from "@redoubt/protocol";
import { canonicalJson, LIMITS, OUTBOX_PRINCIPAL, type WebhookSecretsMessage } from "@redoubt/shared";
import type { Answer } from "../../../adapters/http/http-problems.ts";
import type { HttpRequest } from "../../../adapters/http/request-parser.ts";
import { eventIdOf, verifyWebhook } from "../../../adapters/webhook/signatures.ts";
import type { OwnRoute } from "../../../applications/routes/route-table.ts";
import type { ServedContract } from "../../../applications/served-contract.ts";
import { invalidInput, mediaTypeProblem, type ParsedInput, parseBody, tooLarge } from "../request-input.ts";
import { withPublicUrl } from "./route-input.ts";
import { WebhookRefusals } from "./webhook-refusals.ts";

export const RECEIVE_OPERATION: OutboxOperation = "$outbox-receive";
/** Copies of a webhook within this time are one request, so that replaying it costs the cluster nothing. */
const COPIES_MS = 10_000;
const PROBLEMS = { 400: "malformed-request", 413: "too-large", 415: "unsupported-media-type" } as const;

export type Receipt = Pick<AdmitRequest, "clientId" | "operation" | "key" | "inputText">;

const problemOf = ({ problem }: Extract<ParsedInput, { ok: false }>): Answer =>
  problemResponse(PROBLEMS[problem.status], problem);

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
    if (body === "too-large") return refuse(problemOf(tooLarge(LIMITS.inputBytesMax)), "The body is too large.");
    const secrets = known.map(({ secret }) => secret);
    const signed = verifyWebhook({ scheme, secrets, toleranceSeconds, now }, fields, body);
    if (!signed.ok) return refuse(problemResponse("unauthenticated", { detail: signed.error }), signed.error);
    const parsed = mediaTypeProblem(fields) ?? parseBody(body);
    if (!parsed.ok) return refuse(problemOf(parsed), "The body cannot be read as JSON.");
    const sent = route.bodyField === undefined ? parsed.value : { [route.bodyField]: parsed.value };
    const event = withPublicUrl(sent, routes.publicUrlFieldsOf(route.operation), publicUrl);
    const problems = validateValue(route.operation, event);
    if (problems.length > 0)
      return refuse(problemOf(invalidInput(problems)), "The event does not match the operation's input schema.");
    const receipt = receiptOf(contract, queue, eventIdOf(scheme, signed.value, body, parsed.value), event);
    if (!receipt.ok) {
      const detail = `The event cannot be stored: ${receipt.error}.`;
      return refuse(problemResponse("too-large", { detail }), "The event is too large to be stored.");
    }
    this.refusals.accepted(name, now);
    const inputText = canonicalJson({ ...receipt.value, nonce: String(Math.floor(now / COPIES_MS)) });
    const key = createHash("sha256").update(inputText).digest("hex");
    return { clientId: OUTBOX_PRINCIPAL, operation: RECEIVE_OPERATION, key, inputText };
  }
}
