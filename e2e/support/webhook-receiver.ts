/** A receiver of webhooks as somebody outside would run it: keeps what arrives and checks each signature by itself. */
import { createHmac, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";

export interface Received {
  deliveryId: string;
  purpose: string;
  subject: string;
  text: string;
  code?: string;
  signingKey?: string;
  event?: { kind: string };
  incident?: { id: string; stage: "opened" | "worse" | "over" };
  /** by the key that came with the verification code */
  isSigned: boolean;
}
export interface WebhookReceiver {
  url: string;
  received: readonly Received[];
  /** true: what arrives from now on is kept, and its sender gets no answer */
  isSilent: boolean;
  close: () => Promise<void>;
}

export async function openWebhookReceiver(port: number = 0): Promise<WebhookReceiver> {
  const received: Received[] = [];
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
  const address = server.address() as AddressInfo;
  const close = async () => {
    server.closeAllConnections();
    server.close();
    await once(server, "close");
  };
  const receiver: WebhookReceiver = {
    url: `http://127.0.0.1:${address.port}/alerts`,
    received,
    isSilent: false,
    close,
  };
  return receiver;
}

/** `redoubt-signature: t=<seconds>,v1=<hex>`, HMAC-SHA-256 over `<seconds>.<body>`. */
function isSigned({ headers }: IncomingMessage, body: string, key: string) {
  const [, seconds, digest = ""] = /^t=(\d+),v1=([0-9a-f]{64})$/.exec(String(headers["redoubt-signature"])) ?? [];
  if (seconds === undefined) return false;
  const expected = createHmac("sha256", key).update(`${seconds}.${body}`).digest();
  return timingSafeEqual(expected, Buffer.from(digest, "hex"));
}
