/** The signature schemes of webhooks: Standard Webhooks, Stripe's and GitHub's. All use HMAC-SHA256 over the body's bytes. Pure. */
import { createHmac, timingSafeEqual } from "node:crypto";
import type { WebhookScheme } from "@redoubt/application";
import { fail, ok, type Result } from "@redoubt/shared";
import type { RequestFields } from "../http/request-fields.ts";

export type SignatureFields = Pick<
  RequestFields,
  `${"webhook" | "svix"}${"Id" | "Timestamp" | "Signature"}` | "stripeSignature" | "hubSignature"
>;

/** What the headers of a request claim. */
interface Claim {
  /** Signed together with the body. */
  readonly prefix: string;
  readonly signatures: readonly Buffer[];
  /** Seconds since 1970. */
  readonly timestamp?: string;
  readonly id?: string;
}

const STANDARD_PREFIX = "whsec_";
const STANDARD_SECRET = /^whsec_[A-Za-z0-9+/]{32,}={0,2}$/;
/** Shortest secret of a Stripe or GitHub webhook. @limit Sizes */
const SECRET_LENGTH_MIN = 16;
const TIMESTAMP = /^\d{1,12}$/;

/** What was expected instead, if this cannot be a secret of the scheme. */
export function secretProblem(scheme: WebhookScheme, secret: string): string | undefined {
  if (scheme === "standard-webhooks")
    return STANDARD_SECRET.test(secret) ? undefined : "expected whsec_ and at least 24 bytes in base64";
  if (scheme === "stripe" && !secret.startsWith(STANDARD_PREFIX))
    return "expected the endpoint's signing secret, which begins with whsec_, not an API key";
  return secret.length < SECRET_LENGTH_MIN ? `expected at least ${SECRET_LENGTH_MIN} characters` : undefined;
}

/** Stripe's secrets look like those of Standard Webhooks, but are used as they are written. */
export function signatureOf(scheme: WebhookScheme, secret: string, prefix: string, body: Buffer | string): Buffer {
  const key = scheme === "standard-webhooks" ? Buffer.from(secret.slice(STANDARD_PREFIX.length), "base64") : secret;
  return createHmac("sha256", key).update(prefix, "latin1").update(body).digest();
}

const valuesAfter = (label: string, items: readonly string[]): string[] =>
  items.flatMap((item) => (item.trim().startsWith(label) ? [item.trim().slice(label.length)] : []));

/** A string says which headers are missing. */
const CLAIMS: Readonly<Record<WebhookScheme, (fields: SignatureFields) => Claim | string>> = {
  "standard-webhooks"(fields) {
    const [id, timestamp = "", webhookSignature] =
      fields.webhookSignature === undefined
        ? [fields.svixId, fields.svixTimestamp, fields.svixSignature]
        : [fields.webhookId, fields.webhookTimestamp, fields.webhookSignature];
    if (!id || !TIMESTAMP.test(timestamp) || webhookSignature === undefined)
      return "The headers webhook-id, webhook-timestamp (in seconds) and webhook-signature are required, or the same with svix-.";
    const signatures = valuesAfter("v1,", webhookSignature.split(" ")).map((each) => Buffer.from(each, "base64"));
    return { prefix: `${id}.${timestamp}.`, signatures, timestamp, id };
  },
  stripe({ stripeSignature = "" }) {
    const items = stripeSignature.split(",");
    const [timestamp = ""] = valuesAfter("t=", items);
    if (!TIMESTAMP.test(timestamp)) return "The header Stripe-Signature is required, with t= and v1=.";
    const signatures = valuesAfter("v1=", items).map((each) => Buffer.from(each, "hex"));
    return { prefix: `${timestamp}.`, signatures, timestamp };
  },
  github({ hubSignature }) {
    if (hubSignature === undefined) return "The header X-Hub-Signature-256 is required.";
    return { prefix: "", signatures: valuesAfter("sha256=", [hubSignature]).map((each) => Buffer.from(each, "hex")) };
  },
};

export interface Verification {
  readonly scheme: WebhookScheme;
  /** Any of them may have signed. */
  readonly secrets: readonly string[];
  readonly toleranceSeconds: number;
  /** Milliseconds since 1970. */
  readonly now: number;
}

/** The signed id among the headers, where the scheme has one, or why the request is refused. */
export function verifyWebhook(
  { scheme, secrets, toleranceSeconds, now }: Verification,
  fields: SignatureFields,
  body: Buffer,
): Result<string | undefined, string> {
  const claim = CLAIMS[scheme](fields);
  if (typeof claim === "string") return fail(claim);
  const isSigned = secrets.some((secret) => {
    const expected = signatureOf(scheme, secret, claim.prefix, body);
    return claim.signatures.some((each) => each.length === expected.length && timingSafeEqual(each, expected));
  });
  if (!isSigned) return fail("No signature matches the body and the signing secret.");
  if (claim.timestamp !== undefined && Math.abs(now / 1_000 - Number(claim.timestamp)) > toleranceSeconds)
    return fail(`The timestamp is more than ${toleranceSeconds} seconds from this service's clock.`);
  return ok(claim.id);
}
