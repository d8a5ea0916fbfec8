/** An SMTP server and a webhook receiver on loopback. They record what arrives, and can withhold their acknowledgements. */
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createRequire } from "node:module";
import type { Readable } from "node:stream";
import type { Json } from "../harness/http.ts";

// It is a dependency of the cluster's own tests.
const { SMTPServer } = createRequire(new URL("../../apps/cluster/package.json", import.meta.url))("smtp-server");

export type Arrival = { order: number; key: string };

export class EffectReceivers {
  mails: (Arrival & { from: string; to: string[]; text: string })[] = [];
  webhooks: (Arrival & { isSigned: boolean })[] = [];
  /** The signing secret, as the operator was given it. */
  secret = "";
  /** While true, what arrives is recorded and never acknowledged. */
  isStalling = false;
  #http = createServer((request, response) => void this.#takeWebhook(request, response).catch(() => undefined));
  #smtp = new SMTPServer({
    authOptional: true,
    disabledCommands: ["STARTTLS"],
    disableReverseLookup: true,
    closeTimeout: 100,
    onData: (stream: Json, { envelope }: Json, acknowledge: Json) =>
      void this.#takeMail(stream, envelope, acknowledge).catch(acknowledge),
  });

  async open() {
    // Killed senders reset their connections.
    this.#smtp.on("error", () => undefined);
    const servers = [this.#http.listen(0, "127.0.0.1"), this.#smtp.listen(0, "127.0.0.1")];
    await Promise.all(servers.map((server) => once(server, "listening")));
    const [http, smtp] = servers.map((server) => server.address().port);
    return { webhookUrl: `http://127.0.0.1:${http}/hooks/token-in-the-path`, smtpPort: smtp };
  }

  close() {
    this.#http.closeAllConnections();
    this.#http.close();
    this.#smtp.close();
  }

  async #takeMail(stream: Readable, { mailFrom, rcptTo }: Json, acknowledge: () => void) {
    const text = Buffer.concat(await stream.toArray()).toString();
    const order = Number(/^Subject: Order (\d+)/m.exec(text)?.[1]);
    const key = /^Message-ID: <(.+)>/m.exec(text)?.[1] ?? "";
    this.mails.push({ order, key, text, from: mailFrom.address, to: rcptTo.map(({ address }: Json) => address) });
    if (!this.isStalling) acknowledge();
  }

  async #takeWebhook(request: IncomingMessage, response: ServerResponse) {
    const body = Buffer.concat(await request.toArray()).toString();
    const { "webhook-id": key, "webhook-timestamp": timestamp, "webhook-signature": signatures } = request.headers;
    const signature = createHmac("sha256", Buffer.from(this.secret.replace("whsec_", ""), "base64"))
      .update(`${key}.${timestamp}.${body}`)
      .digest("base64");
    const isSigned = String(signatures).split(" ").includes(`v1,${signature}`);
    this.webhooks.push({ order: JSON.parse(body).data.order, key: String(key), isSigned });
    if (!this.isStalling) response.writeHead(204).end();
  }
}
