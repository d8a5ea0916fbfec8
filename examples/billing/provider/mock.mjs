/**
 * A card provider for trying the example. It charges each idempotency key once, declines the card `tok_declined`, and confirms
 * other payments with a webhook that is signed as Stripe signs them.
 */
import { createHmac, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";

const RETRY_MS = 1_000;

/** @typedef {{ invoice: string, amount: number, card: string }} Charge */

/** @param {string} secret @param {string} body @param {number} [now] */
export function stripeSignature(secret, body, now = Date.now()) {
  const seconds = Math.floor(now / 1_000);
  return `t=${seconds},v1=${createHmac("sha256", secret).update(`${seconds}.${body}`).digest("hex")}`;
}

export class MockProvider {
  /** By idempotency key. @type {Map<string, { charge: Charge, status: number, body: object }>} */
  payments = new Map();
  /** Runs before each response. A status that it returns is sent instead. @type {(charge: Charge) => Promise<number | undefined>} */
  beforeResponse = async () => undefined;
  #server = createServer((request, response) => {
    this.#answer(request).then(
      ([status, body]) => response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body)),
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
    return `http://127.0.0.1:${address.port}/payments`;
  }

  async close() {
    if (!this.#server.listening) return;
    const closed = once(this.#server.close(), "close");
    this.#server.closeAllConnections();
    await closed;
  }

  /** @param {import("node:http").IncomingMessage} request @returns {Promise<[number, object]>} */
  async #answer(request) {
    const { authorization, "idempotency-key": key } = request.headers;
    if (authorization !== `Bearer ${this.settings.apiKey}`) return [401, { error: "unknown API key" }];
    if (typeof key !== "string") return [400, { error: "Idempotency-Key is required" }];
    const charge = JSON.parse(Buffer.concat(await request.toArray()).toString());
    const payment = this.payments.get(key) ?? this.#charge(charge);
    this.payments.set(key, payment);
    const status = await this.beforeResponse(charge);
    return status === undefined ? [payment.status, payment.body] : [status, { error: "try again" }];
  }

  /** @param {Charge} charge */
  #charge(charge) {
    if (charge.card === "tok_declined") return { charge, status: 402, body: { error: "card_declined" } };
    const data = { id: `pay_${randomUUID()}`, invoice: charge.invoice, amount: charge.amount };
    void this.#notify(JSON.stringify({ id: `evt_${randomUUID()}`, type: "payment.succeeded", data }));
    return { charge, status: 201, body: data };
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
