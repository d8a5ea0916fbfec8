import { createHmac } from "node:crypto";
import { expect, it } from "vitest";
import { verifyWebhook } from "./signatures.ts";

const SECONDS = 1_614_265_330;
const STRIPE_SECRET = "whsec_0123456789abcdef";
const stripe = createHmac("sha256", STRIPE_SECRET).update(`${SECONDS}.{}`).digest("hex");
/** The first and the last are the test vectors that Standard Webhooks and GitHub publish. */
const CASES = [
  [
    "standard-webhooks",
    "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
    '{"test": 2432232314}',
    {
      webhookId: "msg_p5jXN8AQM9LWM0D4loKWxJek",
      webhookTimestamp: String(SECONDS),
      webhookSignature: "v1a,AAAA v1,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
    },
  ],
  ["stripe", STRIPE_SECRET, "{}", { stripeSignature: `t=${SECONDS},v1=00,v1=${stripe},v0=00` }],
  [
    "github",
    "It's a Secret to Everybody",
    "Hello, World!",
    { hubSignature: "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17" },
  ],
] as const;

it.each(CASES)("verifies the scheme %s", (scheme, secret, text, headers) => {
  const other = `whsec_${"A".repeat(32)}`;
  const passes = ({ secrets = [other, secret], body = text as string, lateSeconds = 0, fields = {} }) =>
    verifyWebhook(
      { scheme, secrets, toleranceSeconds: 300, now: (SECONDS + lateSeconds) * 1_000 },
      { ...headers, ...fields },
      Buffer.from(body),
    ).ok;
  expect([passes({}), passes({ lateSeconds: 300 })]).toEqual([true, true]);
  expect([passes({ secrets: [other] }), passes({ body: `${text} ` })]).toEqual([false, false]);
  for (const lateSeconds of [301, -301]) expect(passes({ lateSeconds })).toBe(scheme === "github");
  for (const name of Object.keys(headers))
    for (const value of [undefined, "", "1614265331"]) expect(passes({ fields: { [name]: value } })).toBe(false);
});
