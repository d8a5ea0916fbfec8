/** Keeps the regulators supplied with the secrets that verify incoming webhooks. Nobody else gets them. */
import { randomInt } from "node:crypto";
import type { ServerHealthMessage, ServerName, WebhookSecretsMessage } from "@redoubt/shared";
import { tryOr } from "../../adapters/try-or.ts";
import type { Destinations } from "./destinations.ts";

/** A regulator that has not reported for this long is not waited for. */
const SILENT_MS = 5_000;
const CONFIRM_MS = 5_000;

export class WebhookSecrets {
  readonly #destinations: Pick<Destinations, "incomingSecrets">;
  readonly #send: (regulator: ServerName, message: WebhookSecretsMessage) => void;
  readonly #reports = new Map<ServerName, { readonly version: number; readonly at: number }>();
  readonly #waiting = new Set<() => void>();
  #message: WebhookSecretsMessage | undefined;

  constructor(
    destinations: Pick<Destinations, "incomingSecrets">,
    send: (regulator: ServerName, message: WebhookSecretsMessage) => void,
  ) {
    this.#destinations = destinations;
    this.#send = send;
  }

  /** A report of any regulator. One without the counter has no verified route. */
  takeHealth({ server, counters: { webhookSecrets: version } }: ServerHealthMessage): void {
    if (version === undefined) return;
    this.#reports.set(server, { version, at: performance.now() });
    // While the file is invalid the regulators keep what they have, and `effects list` names the problem.
    const message = tryOr(() => this.#current(), undefined);
    if (message && message.version !== version) this.#send(server, message);
    for (const check of this.#waiting) check();
  }

  /** Sends the secrets as they are now. Resolves with whether every running regulator has confirmed them. */
  publish(): Promise<boolean> {
    const message = this.#current();
    const running = () => [...this.#reports].filter(([, { at }]) => performance.now() - at < SILENT_MS);
    return new Promise((resolve) => {
      const finish = (isConfirmed: boolean): void => {
        clearTimeout(timer);
        this.#waiting.delete(check);
        resolve(isConfirmed);
      };
      const check = (): void => {
        const versions = running().map(([, { version }]) => version);
        if (versions.length > 0 && versions.every((version) => version === this.#message?.version)) finish(true);
      };
      const timer = setTimeout(() => finish(false), CONFIRM_MS);
      this.#waiting.add(check);
      for (const [server] of running()) this.#send(server, message);
      check();
    });
  }

  /** The version is random, because health reports are shown and a digest would let their readers guess a weak secret. */
  #current(): WebhookSecretsMessage {
    const secrets = this.#destinations.incomingSecrets;
    if (!this.#message || JSON.stringify(secrets) !== JSON.stringify(this.#message.secrets))
      this.#message = { kind: "webhookSecrets", version: randomInt(1, 2 ** 47), secrets };
    return this.#message;
  }
}
