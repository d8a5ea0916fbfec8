/** A receiver of webhooks as somebody outside would run it: keeps what arrives and checks each signature by itself. */
import { createHmac, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";

/**
 * @typedef {object} Received
 * @property {string} deliveryId
 * @property {string} purpose
 * @property {string} subject
 * @property {string} text
 * @property {string} [code]
 * @property {string} [signingKey]
 * @property {{ kind: string }} [event]
 * @property {{ id: string, stage: "opened" | "worse" | "over" }} [incident]
 * @property {boolean} isSigned by the key that came with the verification code
 */
/**
 * @typedef {object} WebhookReceiver
 * @property {string} url
 * @property {readonly Received[]} received
 * @property {boolean} isSilent true: what arrives from now on is kept, and its sender gets no answer
 * @property {() => Promise<void>} close
 */

/** @param {number} [port] @returns {Promise<WebhookReceiver>} */
export async function openWebhookReceiver(port = 0) {
  /** @type {Received[]} */
  const received = [];
  let signingKey = "";
  const server = createServer(async (request, response) => {
    const body = (await request.toArray()).join("");
    const content = body === "" ? {} : JSON.parse(body);
    signingKey = content.signingKey ?? signingKey;
    received.push({ ...content, isSigned: isSigned(request, body, signingKey) });
    if (!receiver.isSilent) response.writeHead(204).end();
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  const address = /** @type {import("node:net").AddressInfo} */ (server.address());
  const close = async () => {
    server.closeAllConnections();
    server.close();
    await once(server, "close");
  };
  /** @type {WebhookReceiver} */
  const receiver = { url: `http://127.0.0.1:${address.port}/alerts`, received, isSilent: false, close };
  return receiver;
}

/**
 * `redoubt-signature: t=<seconds>,v1=<hex>`, HMAC-SHA-256 over `<seconds>.<body>`.
 * @param {import("node:http").IncomingMessage} request
 * @param {string} body
 * @param {string} key
 */
function isSigned({ headers }, body, key) {
  const [, seconds, digest = ""] = /^t=(\d+),v1=([0-9a-f]{64})$/.exec(String(headers["redoubt-signature"])) ?? [];
  if (seconds === undefined) return false;
  const expected = createHmac("sha256", key).update(`${seconds}.${body}`).digest();
  return timingSafeEqual(expected, Buffer.from(digest, "hex"));
}
