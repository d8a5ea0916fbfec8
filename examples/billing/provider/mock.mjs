/**
 * Stands in for Stripe's `POST /v1/payment_intents`. It charges each idempotency key once, declines cards such as
 * `pm_card_chargeDeclined`, and confirms other payments with a signed `payment_intent.succeeded`.
 */
import { createHmac, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";

const RETRY_MS = 1_000;

/** @typedef {{ invoice: string, amount: number, currency: string, card: string }} Charge */

/** @param {string} type @param {string} message */
const errorOf = (type, message) => ({ error: { type, message } });

/** @param {string} secret @param {string} body @param {number} [now] */
export function stripeSignature(secret, body, now = Date.now()) {
  const seconds = Math.floor(now / 1_000);
  return `t=${seconds},v1=${createHmac("sha256", secret).update(`${seconds}.${body}`).digest("hex")}`;
}

export class MockProvider {
  /** By idempotency key. @type {Map<string, { charge: Charge, status: number, body: object }>} */
  payments = new Map();
  /** The API version and the form of the last request. */
  lastRequest = {};
  /** Runs before each response. A status that it returns is sent instead. @type {(charge: Charge) => Promise<number | undefined>} */
  beforeResponse = async () => undefined;
  #server = createServer((request, response) => {
    this.#answer(request).then(
      ([status, body, headers]) =>
        response.writeHead(status, { "content-type": "application/json", ...headers }).end(JSON.stringify(body)),
      () => response.writeHead(400).end(),
    );
  });

  /** @param {{ apiKey: string, signingSecret: string, webhookUrl: string }} settings */
  constructor(settings) {
    this.settings = settings;
  }

  /** @param {number} port @returns {Promise<string>} the URL for payments */
  async listen(port) {
    await once(this.#server.listen(port, "127.0.0.1"), "listening");
    const address = /** @type {import("node:net").AddressInfo} */ (this.#server.address());
    return `http://127.0.0.1:${address.port}/v1/payment_intents`;
  }

  async close() {
    if (!this.#server.listening) return;
    const closed = once(this.#server.close(), "close");
    this.#server.closeAllConnections();
    await closed;
  }

  /** @param {import("node:http").IncomingMessage} request @returns {Promise<[number, object, object?]>} */
  async #answer(request) {
    const { authorization, "idempotency-key": key } = request.headers;
    if (authorization !== `Bearer ${this.settings.apiKey}`)
      return [401, errorOf("invalid_request_error", "Unknown API key.")];
    const form = new URLSearchParams(Buffer.concat(await request.toArray()).toString());
    this.lastRequest = { version: request.headers["stripe-version"], form: Object.fromEntries(form) };
    const [amount, currency, card] = ["amount", "currency", "payment_method"].map((name) => form.get(name));
    if (typeof key !== "string" || !amount || !currency || !card || form.get("confirm") !== "true")
      return [400, errorOf("invalid_request_error", "Send a key, amount, currency, payment_method and confirm.")];
    const charge = { invoice: form.get("metadata[invoice]") ?? "", amount: Number(amount), currency, card };
    const headers = this.payments.has(key) ? { "idempotent-replayed": "true" } : {};
    const payment = this.payments.get(key) ?? this.#charge(charge);
    this.payments.set(key, payment);
    const status = await this.beforeResponse(charge);
    return status === undefined
      ? [payment.status, payment.body, headers]
      : [status, errorOf("api_error", "It failed.")];
  }

  /** @param {Charge} charge */
  #charge(charge) {
    const { invoice, amount, currency, card } = charge;
    if (/declined/i.test(card)) return { charge, status: 402, body: errorOf("card_error", "Your card was declined.") };
    const paid = { status: "succeeded", amount, amount_received: amount, currency, metadata: { invoice } };
    const object = { id: `pi_${randomUUID()}`, object: "payment_intent", ...paid };
    const event = { id: `evt_${randomUUID()}`, object: "event", type: "payment_intent.succeeded", data: { object } };
    void this.#notify(JSON.stringify(event));
    return { charge, status: 200, body: object };
  }

  /** Retries until the service accepts the event. @param {string} body */
  async #notify(body) {
    const { webhookUrl, signingSecret } = this.settings;
    const headers = { "content-type": "application/json", "stripe-signature": stripeSignature(signingSecret, body) };
    const response = await fetch(webhookUrl, { method: "POST", headers, body }).catch(() => undefined);
    await response?.arrayBuffer().catch(() => undefined);
    if (!response?.ok) setTimeout(() => this.#notify(body), RETRY_MS).unref();
  }
}
